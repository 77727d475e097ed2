import { expect, it } from 'vitest';
import { parseFacts } from '../../../../src/controller/playbook/run/gather-facts.ts';

it('gives the facts in the forms that Ansible uses', () => {
  const output = `Linux web1 6.1.0 x86_64
web1.example.com
2
2048000
2026-01-31T14:05:09+0100 1769864709
apt-get
systemd
==os
ID=debian
VERSION_ID="12"
DEBIAN_VERSION=12.11
==route
==addresses
2: eth0@if9: <BROADCAST,UP> mtu 1500
3: dummy0: <BROADCAST> mtu 1500
2: eth0    inet 192.0.2.2/24 scope global eth0
==user
ops
`;
  expect(parseFacts(output)).toMatchObject({
    ansible_distribution_version: '12.11',
    ansible_distribution_major_version: '12',
    ansible_date_time: { iso8601: '2026-01-31T13:05:09Z', hour: '14' },
    ansible_interfaces: ['eth0', 'dummy0'],
    ansible_user_id: 'ops',
  });
});

const parseHead = (names, services) => parseFacts(`Linux web1 6.1.0 x86_64\n${names}\n2\n2048\n\nnone\n${services}\n`);

it.each([
  ['web1 web1.example.com', 'web1.example.com'],
  ['localhost web1', 'localhost'],
  ['', 'web1'],
])('takes the FQDN from the names "%s" of the address', (names, fqdn) => {
  expect(parseHead(names, 'systemd systemd').ansible_fqdn).toBe(fqdn);
});

it.each([
  ['openrc init', 'openrc'],
  ['sysvinit bash', 'sysvinit'],
  ['service ', 'service'],
  ['sysvinit runit-init', 'runit'],
  ['service tini', 'tini'],
])('names the service manager for "%s"', (services, name) => {
  expect(parseHead('web1', services).ansible_service_mgr).toBe(name);
});
