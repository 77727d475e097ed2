import { describe, expect, it } from 'vitest';
import { drainsOf, markedDrains, markedReason } from '../../../../src/controller/cluster/drain/ownership.ts';
import { batchSize, parseSerial } from '../../../../src/controller/cluster/maintenance/batch-size.ts';
import { foresee, hostsToMaintain } from '../../../../src/controller/cluster/maintenance/batches.ts';
import { topology } from '../../host/desired/example-topologies.ts';
import { drainState } from '../drain/drain-state.ts';

describe('--serial', () => {
  it.each([
    ['1', [1, 1, 1]],
    ['25%', [2, 2, 2]],
    ['1,2,50%', [1, 2, 5]],
    ['5%', [1, 1, 1]],
  ])('%s of ten hosts', (written, sizes) => {
    const parsed = parseSerial(written) ?? [];
    expect([0, 1, 2].map((index) => batchSize(parsed, index, 10))).toEqual(sizes);
  });

  it.each(['', '0', '-1', '101%', '1,,2', 'one'])('refuses %j', (written) => expect(parseSerial(written)).toBeNull());
});

describe('hosts', () => {
  const config = topology('dr');
  const names = (...patterns: string[]) => hostsToMaintain(config, patterns, null).map(({ name }) => name);

  it('are found by patterns, directors last', () => {
    expect([names('lb1', 'web*'), names('all', '!lb2'), names('directors')]).toEqual([
      ['web1', 'web2', 'lb1'],
      ['web1', 'web2', 'lb1'],
      ['lb1', 'lb2'],
    ]);
    expect(() => names('web9')).toThrow(/web9/);
  });

  it('go out in batches that leave every service its quorum', () => {
    const states = ['lb1', 'lb2'].map((director) => drainState(director, { http: { web1: {}, web2: {} } }));
    const all = hostsToMaintain(config, ['all'], null);
    expect(foresee(config, states, all, [{ count: 9 }])).toEqual({
      batches: [['web1'], ['web2'], ['lb1'], ['lb2']],
      objections: [],
    });
  });
});

describe('the mark of a maintenance', () => {
  it('tells its drains from those of others', () => {
    const said = { realserver: 'web1', service: null, weight: 0, owner: 'ann@ops', since: 1, until: null };
    const reason = markedReason(`apt-get -y upgrade ${'x'.repeat(300)}\nreboot`);
    expect(reason).toHaveLength(200);
    const other = { ...said, service: 'http', reason: 'disk' };
    const states = [
      drainState('lb1', {}, { overrides: [{ ...said, reason }] }),
      drainState('lb2', {}, { overrides: [other] }),
    ];
    expect(drainsOf(states, 'web1')).toEqual({ ours: null, others: [other] });
    expect(markedDrains(states).map(({ realserver }) => realserver)).toEqual(['web1']);
  });
});
