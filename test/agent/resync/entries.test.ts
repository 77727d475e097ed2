/** Tests which entries a director offers, and what the receiver makes of them. */
import { describe, expect, it } from 'vitest';
import { EntryResolver } from '../../../src/agent/resync/entry-resolver.ts';
import { KeySet } from '../../../src/agent/resync/key-set.ts';
import { selectEntries } from '../../../src/agent/resync/offered-entries.ts';
import { decodeSyncMessage, encodeSyncMessages } from '../../../src/agent/wire/ipvs-sync.ts';
import { parseConnectionLine } from '../../../src/model/ipvs-connection.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { config, TIMEOUTS, tableLine } from './fixtures.ts';

const parse = (more) => parseConnectionLine(tableLine(more));
const TEMPLATE = { client: ['10.9.0.1', 0], state: 'ASSURED', expires: 3 };
const IPV6 = { client: ['fd09::1', 40_000], virtual: ['fd77:1::100', 80], destination: ['fd77:1::21', 80] };
const MARK_TEMPLATE = { ...TEMPLATE, protocol: 'IP', virtual: ['0.0.0.7', 0], destination: ['10.77.1.21', 0] };

describe('the receiver', () => {
  const resolve = (more) => new EntryResolver(config, TIMEOUTS).resolve(parse(more));

  it.each([
    ['a connection', {}, { flags: 0x83, state: 1, mark: 0, timeoutSeconds: 601 }],
    ['an entry that is about to expire', { expires: 0 }, { timeoutSeconds: 1 }],
    ['a template', TEMPLATE, { flags: 0x1083, state: 1, timeoutSeconds: 300 }],
    ['a UDP flow', { protocol: 'UDP', virtual: ['10.77.1.100', 53], state: 'UDP' }, { flags: 0x182, state: 0 }],
    ['a port in a range', { virtual: ['10.77.1.101', 5_042] }, { mark: 7 }],
    ['the template of a mark', MARK_TEMPLATE, { protocol: 'ip', mark: 7, timeoutSeconds: 60 }],
    ['IPv6', IPV6, { mark: 65_544 }],
    [
      'the template of an IPv6 mark',
      { ...MARK_TEMPLATE, client: ['fd09::1', 0], virtual: ['1:8::', 0], destination: ['fd77:1::21', 0] },
      { mark: 65_544 },
    ],
    ['a removed realserver that still drains', { destination: ['10.77.1.29', 80] }, { flags: 0x83 }],
  ])('loads %s', (_name, line, expected) => {
    const { entry } = resolve(line);
    expect(entry).toMatchObject(expected);
    expect(encodeSyncMessages(51, [entry]).flatMap((message) => decodeSyncMessage(51, message))).toEqual([entry]);
  });

  it.each([
    ['a closed connection', { state: 'FIN_WAIT' }, 'ignored'],
    ['a probe', { client: ['10.77.1.11', 61_823] }, 'ignored'],
    ['a relayed connection', { destination: ['10.77.1.12', 80] }, 'ignored'],
    ['a disabled template', { ...TEMPLATE, virtual: ['10.77.1.100', 65_535] }, 'ignored'],
    ['another port', { virtual: ['10.77.1.101', 5_100] }, 'unknown'],
    ['another protocol', { protocol: 'constructor' }, 'unknown'],
    ['a tunnel between address families', { destination: ['fd77:1::21', 80] }, 'unknown'],
  ])('leaves out %s', (_name, line, expected) => expect(resolve(line)).toBe(expected));
});

describe('the peer', () => {
  const lines = { own: {}, copy: { origin: 'SYNC' }, closed: { state: 'TIME_WAIT' }, mark: MARK_TEMPLATE, ipv6: IPV6 };
  function offer(report, { claimed = [], relayedVips = [], hasStarted = false } = {}) {
    const roles = { reports: [instanceReport(report)], peerMasters: new Set(['fd77:1::100', ...claimed]), relayedVips };
    const { entries, includes } = selectEntries(config, roles, hasStarted);
    return [entries, ...Object.keys(lines).filter((name) => includes(parse(lines[name])))].join(' ');
  }
  const vip = ['10.77.1.100'];

  it('offers the open entries of the VIPs for which it is MASTER', () => {
    expect(offer({ state: 'MASTER' })).toBe('current own copy mark');
  });

  it('calls them older in a split brain, and while it relays connections', () => {
    expect(offer({ state: 'MASTER' }, { claimed: vip })).toBe('older own copy mark');
    expect(offer({ state: 'MASTER' }, { relayedVips: vip })).toBe('older own copy mark');
  });

  it('offers nothing as BACKUP, and also its inherited entries as a lame duck', () => {
    expect(offer({}, { claimed: vip, hasStarted: true })).toBe('none');
    expect(offer({ lameDuckUntil: 5 }, { claimed: vip })).toBe('older own copy mark');
  });

  it('offers its copies without a MASTER only to a director that has just started', () => {
    expect(offer({})).toBe('older own mark');
    expect(offer({}, { hasStarted: true })).toBe('older own copy mark');
  });
});

it('a set of keys tells 100,000 similar keys apart', () => {
  const [set, keys] = [new KeySet(), Array.from({ length: 100_000 }, (_, index) => `tcp 0A09000${index % 7} ${index}`)];
  expect(keys.filter((key) => set.add(key))).toHaveLength(keys.length);
  expect(keys.filter((key) => set.add(key))).toEqual([]);
});

it('a sync message yields nothing beyond its last whole entry, or for another sync ID', () => {
  const entries = [1, 2].map(
    (port) => new EntryResolver(config, TIMEOUTS).resolve(parse({ client: ['10.9.0.1', port] })).entry,
  );
  const [message] = encodeSyncMessages(51, entries);
  for (let length = 0; length < message.length; length++)
    expect(decodeSyncMessage(51, message.subarray(0, length))).toEqual(entries.slice(0, length < 44 ? 0 : 1));
  expect(decodeSyncMessage(52, message)).toEqual([]);
});
