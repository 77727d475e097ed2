import { describe, expect, it } from 'vitest';
import { selectRollbackEntry } from '../../../../src/controller/jobs/rollback/select-entry.ts';
import { buildHistory, getEntryLabel } from '../../../../src/controller/judge/history/cluster-history.ts';
import { addAppliedEntry, planHistoryUpdate } from '../../../../src/controller/judge/history/history-update.ts';
import { planHosts } from '../../../../src/controller/judge/plan/plan.ts';
import { buildLogSteps, findConfigAuthor, nameApplyRun } from '../../../../src/controller/reach/host-change-log.ts';
import {
  getEntryFileName,
  parseEntryFile,
  renderEntryFile,
} from '../../../../src/controller/reach/records/history-entry.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { digest } from '../../host/operations/host-facts-fixture.ts';

const DR = loadExampleTopology('dr');

const entry = (generation, fields = {}) => ({
  schema: 1,
  generation,
  revision: 0,
  hash: digest(`config ${generation}`),
  sysctlHash: digest('sysctls'),
  appliedBy: 'ann@desk',
  appliedAt: '2026-12-01T10:00:00Z',
  command: 'apply',
  version: '0.3.0',
  reconstructed: false,
  skipped: [],
  standbyOnly: false,
  restores: null,
  finished: true,
  text: `cluster: c${generation}\n`,
  ...fields,
});

const director = (name, generation, entries, { logged = null, unreadable = [] } = {}) => ({
  director: name,
  running: { generation, hash: entry(generation).hash, config: DR, logged },
  hasUnreadableConfig: false,
  entries,
  unreadable,
});

const listLabels = (history) => history.map((item) => getEntryLabel(item, history));
const selectTarget = (...directors) => selectRollbackEntry({ entries: buildHistory(directors), directors });

describe('a history file', () => {
  const [name, file] = [getEntryFileName(entry(3)), renderEntryFile(entry(3), digest)];

  it('is read back unchanged', () => {
    expect(parseEntryFile(name, file, digest)).toEqual(entry(3));
  });

  it.each([
    ['', 'it has no header line'],
    [file.slice(0, 40), 'its header line is damaged'],
    [file.slice(0, -3), 'it was truncated or edited'],
    [file.replace('"schema":1', '"schema":2'), 'a newer lvsctl wrote it'],
    [renderEntryFile(entry(4), digest), 'its name does not match its header line'],
    [renderEntryFile(entry(3, { text: '{' }), digest), 'it is not a YAML document'],
  ])('is unreadable in case %#', (content, problem) => {
    expect(parseEntryFile(name, content, digest)).toEqual({ problem });
  });
});

describe('the history of a cluster', () => {
  it('has the entries of all directors, each in its most complete copy', () => {
    const partial = entry(2, { skipped: ['lb1'], standbyOnly: true, finished: false });
    const history = buildHistory([director('lb2', 2, [partial]), director('lb1', 2, [entry(1), entry(2)])]);
    expect(history).toEqual([entry(1), entry(2)]);
  });

  it('reconstructs a running configuration that has no entry', () => {
    const logged = { who: 'bob@desk', at: '2026-11-01T10:00:00Z', restores: null };
    const history = buildHistory([director('lb1', 4, [], { logged }), director('lb2', 4, [])]);
    expect(history).toMatchObject([{ generation: 4, appliedBy: 'bob@desk', reconstructed: true }]);
    expect(history[0].text).toContain('web2: { rip: 10.77.1.22, weight: 2 }');
  });

  it('tells apart two configurations with the same number', () => {
    const other = entry(1, { hash: 'ab'.repeat(32) });
    expect(listLabels(buildHistory([director('lb1', 1, [entry(1), other])]))).toContain('1-ababab');
  });
});

describe('a run', () => {
  it('that only repairs a host adds no entry and keeps the author', () => {
    expect(addAppliedEntry([entry(1)], entry(1, { appliedBy: 'bob@desk' }), true)).toEqual([entry(1)]);
  });

  it('that completes an earlier run completes its entry', () => {
    const partial = entry(2, { skipped: ['lb1'], standbyOnly: true, finished: false });
    expect(addAppliedEntry([partial], entry(2, { skipped: ['lb2'] }), true)).toEqual([entry(2)]);
  });

  it('that changes only sysctls adds a revision once all hosts have them', () => {
    const applied = entry(1, { sysctlHash: digest('other') });
    expect(listLabels(addAppliedEntry([entry(1)], applied, false))).toEqual(['1']);
    expect(listLabels(addAppliedEntry([entry(1)], applied, true))).toEqual(['1', '1.1']);
  });

  it('that returns to an earlier configuration adds an entry', () => {
    expect(listLabels(addAppliedEntry([entry(1), entry(2)], entry(3, { hash: entry(1).hash }), true))).toHaveLength(3);
  });
});

describe('a director', () => {
  const history = Array.from({ length: 21 }, (_, index) => entry(index + 1));

  it('keeps the last 20 entries', () => {
    const update = planHistoryUpdate(history, director('lb1', 21, history.slice(0, 20)));
    expect(update).toEqual({ write: [entry(21)], remove: [entry(1)] });
  });

  it('gets the entries that it lacks, but keeps an unreadable file', () => {
    const unreadable = [{ file: getEntryFileName(entry(5)), problem: 'damaged' }];
    const { write, remove } = planHistoryUpdate(history, director('lb3', 21, [], { unreadable }));
    expect([write.length, remove]).toEqual([19, []]);
    expect(write).not.toContainEqual(entry(5));
  });
});

describe('the default target of a rollback', () => {
  it('is the entry before the running one', () => {
    expect(selectTarget(director('lb1', 3, [entry(1), entry(2), entry(3)]))).toEqual(entry(2));
  });

  it('is not a configuration that reached only a BACKUP', () => {
    expect(selectTarget(director('lb1', 3, [entry(1), entry(2, { standbyOnly: true }), entry(3)]))).toEqual(entry(1));
  });

  it('is not an earlier generation of the running configuration', () => {
    const entries = [entry(1), entry(2, { hash: entry(4).hash }), entry(3, { standbyOnly: true }), entry(4)];
    expect(selectTarget(director('lb1', 4, entries))).toEqual(entry(1));
  });

  it("is the MASTER's configuration after an apply was killed halfway", () => {
    const entries = [entry(1), entry(2)];
    expect(selectTarget(director('lb1', 2, entries), director('lb2', 3, entries))).toEqual(entry(2));
  });

  it('stays the same after a rollback was killed halfway', async () => {
    const { hosts, shared } = await new SimulatedCluster().runs(DR);
    const snapshots = hosts.map(({ target, connection, facts }) => ({ target, connection, facts }));
    const [{ changes }] = planHosts(snapshots, { ...shared, generation: 3 });
    const [step] = buildLogSteps(`ann@desk: ${nameApplyRun('1')} of shop`, changes);
    const logged = findConfigAuthor(step.text.replaceAll("' '", '\n'), 3);
    expect(logged).toMatchObject({ who: 'ann@desk', restores: '1' });
    const entries = [entry(1), entry(2)];
    expect(selectTarget(director('lb1', 2, entries), director('lb2', 3, entries, { logged }))).toEqual(entry(1));
  });

  it('does not skip an unreadable entry', () => {
    const unreadable = [{ file: getEntryFileName(entry(2)), problem: 'damaged' }];
    const lb1 = director('lb1', 3, [entry(1), entry(3)], { unreadable });
    expect(selectTarget(lb1)).toEqual({ problem: 'the entry of generation 2 is unreadable' });
    expect(selectTarget(lb1, director('lb2', 3, [entry(2)]))).toEqual(entry(2));
  });

  it('does not exist after the first apply', () => {
    expect(selectTarget(director('lb1', 1, [entry(1)]))).toHaveProperty('problem');
  });
});
