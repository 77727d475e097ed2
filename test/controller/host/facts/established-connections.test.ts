import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  type Endpoint,
  establishedFact,
  findUnsyncedConnections,
} from '../../../../src/controller/host/facts/established-connections.ts';
import { withoutProbes } from '../../../../src/controller/steps/failover/unsynced-connections.ts';
import type { Address } from '../../../../src/model/address.ts';
import { toKernelAddress } from '../../../../src/model/ipvs-connection.ts';

const address = (text: string): Address => text as Address;

const toConnections = (connections: Record<string, string>) => ({
  connections: new Map(Object.entries(connections)),
  isWhole: true,
});

/** Output from Linux 6.1. */
const TABLE = `Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData
TCP 0A4D01FE 8F3C 0A4D0164 0050 0A4D0115 0050 ESTABLISHED     899
TCP 0A4D01FE 8F3E 0A4D0164 01BB 0A4D0116 01BB ESTABLISHED     12
TCP 0A4D01FE 8F3D 0A4D0164 0050 0A4D0115 0050 FIN_WAIT        100
TCP 0A4D01FE 8F3F 0A4D0165 0050 0A4D0115 0050 ESTABLISHED     899
UDP 0A4D01FE 8F40 0A4D0164 0035 0A4D0115 0035 UDP             299
IP  0A4D01FE 0000 4C56FFFF 0000 0A4D010B 0000 ASSURED         47
TCP 2001:0db8:0000:0000:0000:0000:0000:0001 8F3C 2001:0db8:0000:0000:0000:0000:0000:0064 0050 2001:0db8:0000:0000:0000:0000:0000:0015 0050 ESTABLISHED     899
`;

/** Parses `10.77.1.100`, or `10.77.1.100/443` with a port. */
function endpoint(text: string): Endpoint {
  const [host = '', port = '0'] = text.split('/');
  return { address: address(host), port: Number(port) };
}

/** Runs the fact script against the given connection table and returns its output. */
function runFactScript(listeners: readonly Endpoint[], table = TABLE, evenIfClosed = undefined): string {
  const folder = mkdtempSync(join(tmpdir(), 'conns-'));
  try {
    writeFileSync(join(folder, 'table'), table);
    const script = establishedFact
      .script({ listeners, evenIfClosed })
      .replaceAll('/proc/net/ip_vs_conn', join(folder, 'table'));
    return execFileSync('/bin/sh', ['-c', script], { encoding: 'utf8' });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const keys = (vips: readonly string[], table?: string): string[] => [
  ...establishedFact.parse(runFactScript(vips.map(endpoint), table)).connections.keys(),
];

describe('established connections', () => {
  it('are filtered by listener, for IPv4 and IPv6', () => {
    expect(keys(['10.77.1.100'])).toEqual(['0A4D01FE 8F3C 0A4D0164 0050', '0A4D01FE 8F3E 0A4D0164 01BB']);
    expect(keys(['10.77.1.101', '2001:db8::64'])).toEqual([
      '0A4D01FE 8F3F 0A4D0165 0050',
      '2001:0db8:0000:0000:0000:0000:0000:0001 8F3C 2001:0db8:0000:0000:0000:0000:0000:0064 0050',
    ]);
    expect(keys(['10.77.1.99'])).toEqual([]);
    // A VIP may use DR on one port and NAT on another.
    expect(keys(['10.77.1.100/443', '10.77.1.101/81'])).toEqual(['0A4D01FE 8F3E 0A4D0164 01BB']);
    expect(keys(['10.77.1.100'], '')).toEqual([]);
  });

  it('include a named closed entry only if it has the same destination', () => {
    const key = '0A4D01FE 8F3D 0A4D0164 0050';
    const lists = (destination: string, table = TABLE) => {
      const printed = runFactScript([endpoint('10.77.1.100')], table, new Map([[key, destination]]));
      return [...establishedFact.parse(printed).connections.keys()].filter((found) => !/ 8F3[CE] /.test(found));
    };
    expect(lists('0A4D0115')).toEqual([key]);
    expect(lists('0A4D0116')).toEqual([]);
    expect(lists('0A4D0115', TABLE.replace('FIN_WAIT', 'SYN_RECV'))).toEqual([]);
  });

  it('are marked incomplete if the output was truncated', () => {
    const whole = runFactScript([endpoint('10.77.1.100')]);
    expect(establishedFact.parse(whole).isWhole).toBe(true);
    expect(establishedFact.parse(whole.slice(0, -5)).isWhole).toBe(false);
    expect(establishedFact.parse('').isWhole).toBe(false);
  });

  it.each([
    ['incomplete if the table cannot be read', tmpdir(), false],
    ['complete if IPVS is not loaded', '/no/such/table', true],
  ])('are marked %s', (_what, path, isWhole) => {
    const script = establishedFact.script({ listeners: [endpoint('10.77.1.100')] });
    const printed = execFileSync('/bin/sh', ['-c', script.replaceAll('/proc/net/ip_vs_conn', path)], { stdio: 'pipe' });
    expect(establishedFact.parse(String(printed))).toEqual({ connections: new Map(), isWhole });
  });

  it('are matched using the kernel address format', () => {
    expect(toKernelAddress(address('10.77.1.100'))).toBe('0A4D0164');
    expect(toKernelAddress(address('2001:db8::64'))).toBe('2001:0db8:0000:0000:0000:0000:0000:0064');
  });

  it('count as unsynced if the new MASTER lacks them or relays them to the old MASTER', () => {
    const old = toConnections({ a: '0A4D0115', b: '0A4D0115', c: '0A4D0116' });
    const successor = toConnections({ a: '0A4D0115', b: '0A4D010B', d: '0A4D0115' });
    expect(findUnsyncedConnections(successor, old, [address('10.77.1.11'), address('10.77.2.11')])).toEqual(['b', 'c']);
    expect(findUnsyncedConnections(old, old, [address('10.77.1.11')])).toEqual([]);
  });

  it('counts a connection as synced if the old MASTER is its realserver', () => {
    const both = toConnections({ a: '0A4D010B' });
    expect(findUnsyncedConnections(both, both, [address('10.77.1.11')])).toEqual([]);
  });
});

it("does not count the old MASTER's own probes as unsynced", () => {
  const old = { connections: new Map([['0A4D010B F17D 0A4D0164 0050', '0A4D0116']]), isWhole: true };
  const successor = { connections: new Map(), isWhole: true };
  expect(findUnsyncedConnections(successor, old, [address('10.77.1.11')])).toEqual([]);
  expect(findUnsyncedConnections(successor, old, [address('10.77.1.12')])).toHaveLength(1);
});

it("leaves out the copy of another director's probe, but no other connection from that director", () => {
  const keys = ['0A4D010C F2FA 0A4D0164 0050', '0A4D010C 9000 0A4D0164 0050', '0A4D01C9 F2FA 0A4D0164 0050'];
  const listed = { connections: new Map(keys.map((key) => [key, '0A4D0117'])), isWhole: true };
  expect([...withoutProbes(listed, [address('10.77.1.12')]).connections.keys()]).toEqual(keys.slice(1));
});
