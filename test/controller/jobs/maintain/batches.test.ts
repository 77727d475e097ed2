import { describe, expect, it } from 'vitest';
import { previewBatches, selectMaintenanceHosts } from '../../../../src/controller/jobs/maintain/batches.ts';
import {
  findMaintenanceDrains,
  formatMaintenanceReason,
  getDrainOwnership,
} from '../../../../src/controller/steps/drain/maintenance-drains.ts';
import { getBatchSize, parseSerial } from '../../../../src/controller/steps/run/batch-size.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { buildDrainState } from '../../steps/drain/drain-state.ts';

describe('--serial', () => {
  it.each([
    ['1', [1, 1, 1]],
    ['25%', [2, 2, 2]],
    ['1,2,50%', [1, 2, 5]],
    ['5%', [1, 1, 1]],
  ])('gives the batch sizes for %s of ten hosts', (written, sizes) => {
    const parsed = parseSerial(written) ?? [];
    expect([0, 1, 2].map((index) => getBatchSize(parsed, index, 10))).toEqual(sizes);
  });

  it.each(['', '0', '-1', '101%', '1,,2', 'one'])('rejects %j', (written) => expect(parseSerial(written)).toBeNull());
});

describe('hosts', () => {
  const config = loadExampleTopology('dr');
  const names = (...patterns: string[]) => selectMaintenanceHosts(config, patterns, null).map(({ name }) => name);

  it('are selected by pattern, with directors last', () => {
    expect([names('lb1', 'web*'), names('all', '!lb2'), names('directors')]).toEqual([
      ['web1', 'web2', 'lb1'],
      ['web1', 'web2', 'lb1'],
      ['lb1', 'lb2'],
    ]);
    expect(() => names('web9')).toThrow(/web9/);
  });

  it("are split into batches that preserve every service's quorum", () => {
    const states = ['lb1', 'lb2'].map((director) => buildDrainState(director, { http: { web1: {}, web2: {} } }));
    const all = selectMaintenanceHosts(config, ['all'], null);
    expect(previewBatches(config, states, all, [{ count: 9 }])).toEqual({
      batches: [['web1'], ['web2'], ['lb1'], ['lb2']],
      objections: [],
    });
  });
});

describe('the maintenance drain reason', () => {
  it('distinguishes maintenance drains from others', () => {
    const fields = { realserver: 'web1', service: null, weight: 0, owner: 'ann@ops', since: 1, until: null };
    const reason = formatMaintenanceReason(`apt-get -y upgrade ${'x'.repeat(300)}\nreboot`);
    expect(reason).toHaveLength(200);
    const other = { ...fields, service: 'http', reason: 'disk' };
    const states = [
      buildDrainState('lb1', {}, { overrides: [{ ...fields, reason }] }),
      buildDrainState('lb2', {}, { overrides: [other] }),
    ];
    expect(getDrainOwnership(states, 'web1')).toEqual({ ours: null, others: [other] });
    expect(findMaintenanceDrains(states).map(({ realserver }) => realserver)).toEqual(['web1']);
  });
});
