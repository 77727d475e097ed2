import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { parseConnectionTable } from '../../../../src/controller/host/facts/ipvs-connection-table-size.ts';
import {
  chooseConnectionTableBits,
  listConnectionTableWarnings,
} from '../../../../src/controller/host/operations/connection-table-size.ts';
import { buildDesiredFiles } from '../../../../src/controller/host/operations/managed-files.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { freshFacts } from './host-facts-fixture.ts';

function lb1(connectionTableBits: number | null, name = 'dr') {
  const config = loadExampleTopology(name);
  return buildDesiredHosts({ ...config, ipvs: { ...config.ipvs, connectionTableBits } }).find(
    ({ host }) => host === 'lb1',
  )!;
}

function options(desired: ReturnType<typeof lb1>): string | undefined {
  const files = buildDesiredFiles(desired, freshFacts(), { digest: () => 'x' });
  return files.find(({ path }) => path === '/etc/modprobe.d/lvsctl.conf')?.content;
}

describe('connection table size', () => {
  it('is written to modprobe.d only if the director has services', () => {
    expect(options(lb1(20))).toContain('\noptions ip_vs conn_tab_bits=20\n');
    expect(options(lb1(null))).toContain('conn_tab_bits=18\n');
    expect(options(lb1(20, 'vrrp-only'))).toBeUndefined();
  });

  it.each([
    [{ bits: 12, builtIn: false }, /2\^12 buckets.*2\^20.*cannot change while ip_vs is loaded.*reboot this one/],
    [{ bits: 12, builtIn: true }, /add ip_vs\.conn_tab_bits=20 to the kernel command line.*reboot this one/],
  ])('causes a warning if the running size differs: %j', (connectionTable, expected) => {
    expect(messagesOf(listConnectionTableWarnings(lb1(20), freshFacts({ connectionTable })))).toEqual([
      expect.stringMatching(expected),
    ]);
    expect(messagesOf(listConnectionTableWarnings(lb1(null), freshFacts({ connectionTable })))).toEqual([]);
  });

  it.each([
    { bits: 20, builtIn: false },
    { bits: 20, builtIn: true },
    { bits: null, builtIn: false },
  ])('causes no warning if the size matches or the module is not loaded: %j', (connectionTable) => {
    expect(messagesOf(listConnectionTableWarnings(lb1(20), freshFacts({ connectionTable })))).toEqual([]);
  });

  it.each([
    [null, 12, '6.1.0', 18, []],
    [null, 22, '6.12.0', null, []],
    [24, 24, '6.12.0', 24, []],
    [24, 20, '6.1.0', 20, [expect.stringContaining('Linux 6.1.0 allows only 2^20')]],
  ])('with %s in the topology and %s on Linux %s, is %s', (wanted, bits, kernel, expected, warnings) => {
    const facts = freshFacts({ connectionTable: { bits, builtIn: false }, system: { ...freshFacts().system, kernel } });
    expect(chooseConnectionTableBits(lb1(wanted), facts)).toBe(expected);
    expect(messagesOf(listConnectionTableWarnings(lb1(wanted), facts))).toEqual(warnings);
  });

  it('is parsed from the module parameter, and initstate identifies a loadable module', () => {
    const parameter = { '/sys/module/ip_vs/parameters/conn_tab_bits': '12\n' };
    expect(parseConnectionTable({ ...parameter, '/sys/module/ip_vs/initstate': 'live\n' })).toEqual({
      bits: 12,
      builtIn: false,
    });
    expect(parseConnectionTable(parameter)).toEqual({ bits: 12, builtIn: true });
    expect(parseConnectionTable({})).toEqual({ bits: null, builtIn: false });
    expect(parseConnectionTable({ '/sys/module/ip_vs/parameters/conn_tab_bits': 'many\n' }).bits).toBeNull();
  });
});
