/** An import from a running director uses the facts that keepalived.conf does not contain. */
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { importKeepalived } from '../../../../src/controller/convert/keepalived/import/import-keepalived.ts';

const CONF = `vrrp_instance front {
  virtual_router_id 1
  virtual_ipaddress {
    10.0.0.100/24
    10.0.1.1
    10.0.1.2 dev eth1
  }
  interface eth0
  notify /bin/true
}
virtual_server 10.0.0.100 80 {
  protocol TCP
  lb_kind DR
  retry 0
  real_server 10.0.1.12 80 {
    TCP_CHECK
  }
}`;

const ADDRESSES = [
  ['lo', '127.0.0.1'],
  ['admin', '10.9.9.9'],
  ['eth0', '10.0.0.100'],
  ['eth0', '10.0.0.11'],
  ['eth0', '10.0.0.12'],
  ['eth1', '10.0.1.11'],
  ['eth1', '10.0.1.12'],
];

function importHost(options = {}) {
  const host = {
    keepalived: { configId: 'lb1', hasScriptUser: true },
    addresses: ADDRESSES.map(([device, address]) => ({ device, address, prefixLength: 24 })),
    ipvs: { text: '', isComplete: true },
    markRules: [],
    scriptLines: [],
  };
  const files = [{ director: 'lb1', file: { name: 'conf', text: CONF }, host }];
  return parse(importKeepalived({ files, addresses: [], names: new Map(), cluster: 'c', ...options }).topology.text);
}

it("takes the director's primary addresses, but no VIP and no unrelated interface", () => {
  const { directors, realservers } = importHost();
  expect(directors.lb1).toEqual({ dip: { eth0: '10.0.0.11', eth1: ['10.0.1.11', '10.0.1.12'] } });
  expect(realservers).toEqual({ lb1: { rip: '10.0.1.12' } });
});

it('prefers the addresses and SSH settings that the user gave', () => {
  const addresses = [{ director: 'lb1', interface: 'eth0', address: '10.0.0.12' }];
  const { directors } = importHost({ addresses, logins: new Map([['lb1', { host: '10.9.9.9', user: 'ops' }]]) });
  expect(directors.lb1).toMatchObject({ dip: { eth0: '10.0.0.12' }, ssh: { host: '10.9.9.9', user: 'ops' } });
});

it("keeps a VIP without `dev` on the instance's interface, even if it is in the subnet of another", () => {
  expect(importHost().vrrp.front.vips).toEqual([
    '10.0.0.100/24',
    { address: '10.0.1.1', interface: 'eth0' },
    { address: '10.0.1.2', interface: 'eth1' },
  ]);
});

it('runs commands as keepalived_script if that user exists', () => {
  expect(importHost().vrrp.front.notify.user).toBe('keepalived_script');
});

it('ignores `retry 0` outside a checker, as keepalived does', () => {
  expect(importHost().check_defaults.retries).toBe(1);
});
