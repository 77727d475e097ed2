/** Captures the advertisements of a real keepalived with vrrp-capture, and compares them with imported topologies. */
// @module-tag root
// @module-tag keepalived

import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { importKeepalived } from '../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { parseCapture } from '../../src/controller/jobs/migrate/captured-advertisements.ts';
import { compareAdvertisements } from '../../src/controller/jobs/migrate/compare-advertisements.ts';
import type { Address } from '../../src/model/address.ts';
import { waitUntil } from '../wait.ts';
import { VrrpLan } from './vrrp/lan.ts';

const PROGRAM = resolve(import.meta.dirname, '../../dist/native', process.arch, 'vrrp-capture');
const ADDRESS = { lb1: '10.77.1.11', lb2: '10.77.1.12' } as const;
const DIRECTORS = ['lb1', 'lb2'] as const;
type Name = (typeof DIRECTORS)[number];

const password = (text: string, type = 'PASS') => `authentication {\nauth_type ${type}\nauth_pass ${text}\n}`;
const vips = (...addresses: string[]) => `virtual_ipaddress {\n${addresses.join('\n')}\n}`;
const UNICAST = 'unicast_src_ip OWN\nunicast_peer {\nPEER\n}';
const VIP = vips('10.77.1.100');

type Dips = Readonly<Record<Name, string>>;

function renderConf(name: Name, settings: string, dips: Dips = ADDRESS): string {
  const body = settings.replace('OWN', dips[name]).replace('PEER', dips[name === 'lb1' ? 'lb2' : 'lb1']);
  const defaults = `interface eth1\nvirtual_router_id 51\npriority ${name === 'lb1' ? 200 : 100}`;
  const lines = defaults.split('\n').filter((line) => !body.includes(line.split(' ')[0]!));
  return `vrrp_instance shop {\n${lines.join('\n')}\n${body}\n${body.includes('virtual_ipaddress') ? '' : VIP}\n}\n`;
}

/** Runs keepalived with `settings` as the MASTER on lb1, and returns a function that judges both captures. */
async function capture(settings: string) {
  const lan = new VrrpLan();
  try {
    for (const name of DIRECTORS) lan.addHost(name, { eth1: [ADDRESS[name], `fd77:1::${ADDRESS[name].slice(-2)}`] });
    const file = (name: string): string => join(lan.dir, name);
    writeFileSync(file('conf'), renderConf('lb1', settings), { mode: 0o600 });
    const options = ['-n', '-l', '-P', '-f', file('conf'), '-p', file('pid'), '-r', file('vrrp.pid')];
    let log = '';
    lan.spawn('lb1', ['keepalived', ...options]).stderr?.on('data', (text) => {
      log += text;
    });
    await waitUntil('keepalived is the MASTER', () => log.includes('Entering MASTER'), 20_000);
    const run = (name: Name) => execa('ip', ['netns', 'exec', lan.namespace(name), PROGRAM, '2500']);
    const printed = (await Promise.all(DIRECTORS.map(run))).map(({ stdout }) => stdout);
    return (imported: string, dips: Dips = ADDRESS) =>
      DIRECTORS.map((name, index) => judge(name, imported, dips, printed[index]!));
  } finally {
    lan.close();
  }
}

function judge(director: Name, settings: string, dips: Dips, printed: string): string[] {
  const { topology } = importKeepalived({
    files: DIRECTORS.map((name) => ({ director: name, file: { name, text: renderConf(name, settings, dips) } })),
    include: () => [],
    addresses: DIRECTORS.map((name) => ({ director: name, interface: 'eth1', address: dips[name] as Address })),
    names: new Map(),
    cluster: 'shop',
    secrets: 'text',
  });
  const seen = { director, ownAddresses: [ADDRESS[director] as Address], packets: parseCapture(printed) };
  const { problems, losses, warnings } = compareAdvertisements(topology!.config!, seen);
  return [
    ...problems.map((text) => text.replace(/^shop: the advertisements from \S+ have /, '')),
    ...losses.map(({ name }) => `[${name}]`),
    ...warnings.map((text) => text.replace(/.* have /, 'warning: ')),
  ];
}

const onBoth = (...messages: string[]) => [messages, messages];

describe.concurrent('the advertisements of keepalived, on the MASTER and on the BACKUP', () => {
  it('are compared field by field', async () => {
    const own = password('s3cret');
    const compare = await capture(own);
    expect(compare(own)).toEqual(onBoth());
    expect(compare(password('other'))).toEqual(onBoth('a different password than the topology'));
    expect(compare('')).toEqual(onBoth('authentication PASS, but the topology has none'));
    expect(compare(`${own}\nvirtual_router_id 52`)).toEqual(onBoth('VRID 51, but the topology has 52'));
    expect(compare(`${own}\nadvert_int 2`)).toEqual(onBoth('interval 1000 ms, but the topology has 2000 ms'));
    expect(compare('version 3')[0]).toContain('version 2, but the topology has 3');
    expect(compare(`${own}\n${UNICAST}`)).toEqual(onBoth('transport multicast, but the topology has unicast'));
    expect(compare(`${own}\n${vips('10.77.1.100', '10.77.1.101')}`)).toEqual(
      onBoth('addresses 10.77.1.100, but the topology has 10.77.1.100 10.77.1.101'),
    );
    expect(compare(`virtual_router_id 52\n${vips('10.77.1.101')}`)).toEqual([
      ['[advertisements]', '[vrrp_instance]'],
      ['[advertisements]'],
    ]);
  });

  it('show the checksum and the interval of version 3 with unicast', async () => {
    const own = `version 3\n${UNICAST}`;
    const compare = await capture(`${own}\nadvert_int 0.05`);
    expect(compare(`${own}\nadvert_int 0.05`)).toEqual(onBoth());
    expect(compare(own)).toEqual(onBoth('warning: interval 50 ms, but the topology has 1000 ms'));
    expect(compare(`${own}\nadvert_int 0.05\nv3_checksum_as_v2`)).toEqual(
      onBoth('checksum pseudo-header, but the topology has plain'),
    );
  });

  it('show unicast addresses that the topology does not have', async () => {
    const compare = await capture(UNICAST);
    expect(compare(UNICAST, { ...ADDRESS, lb1: '10.77.1.13' })).toEqual([
      ['source 10.77.1.11, but the topology has 10.77.1.13'],
      ['source 10.77.1.11, which is not a peer in the topology'],
    ]);
    expect(compare(UNICAST, { ...ADDRESS, lb2: '10.77.1.14' })).toEqual([
      ['destination 10.77.1.12, which is not a peer in the topology'],
      ['destination 10.77.1.12, but the topology has 10.77.1.14'],
    ]);
  });

  it('are read over IPv6', async () => {
    const own = `version 3\n${vips('fd77:1::100')}`;
    const compare = await capture(own);
    expect(compare(own)).toEqual(onBoth());
    expect(compare(`${own}\nvirtual_router_id 52`)).toEqual(onBoth('VRID 51, but the topology has 52'));
  });

  it('may have no address', async () => {
    expect((await capture(vips()))(vips())).toEqual(onBoth());
  });

  it('are read from a virtual MAC', async () => {
    expect((await capture('use_vmac'))('use_vmac')).toEqual(onBoth());
  });

  it.each(['', UNICAST])('show AH, and whether it has the right password: %j', async (transport) => {
    const compare = await capture(`${password('s3cret', 'AH')}\n${transport}`);
    expect(compare(`${password('s3cret', 'AH')}\n${transport}`)).toEqual(onBoth());
    expect(compare(`${password('other', 'AH')}\n${transport}`)).toEqual(
      onBoth('a different password than the topology'),
    );
    expect(compare(`${password('s3cret')}\n${transport}`)).toEqual(
      onBoth('authentication AH, but the topology has PASS'),
    );
  });
});
