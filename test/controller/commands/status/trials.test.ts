/** Tests how `status`, `top` and `history` show a trial and its end. */
import { expect, it } from 'vitest';
import { formatUndoneTrials, listUndoneTrials } from '../../../../src/controller/commands/history/render.ts';
import { formatStatus } from '../../../../src/controller/commands/status/render.ts';
import { findProblems } from '../../../../src/controller/commands/top/cluster-verifier.ts';
import { verifyState } from '../../../../src/controller/judge/verify/state-verification.ts';
import { toReport } from '../../../../src/controller/judge/verify/verdict.ts';
import { readFullRecords } from '../../../../src/controller/reach/records/director-records.ts';
import { SimulatedHost } from '../../cluster/simulated-host.ts';
import { digest } from '../../host/operations/host-facts-fixture.ts';
import { loadConfig, view } from '../../judge/verify/director-views.ts';

const { at, config } = view('lb2').state;
const confirmed = { generation: config.generation, hash: config.hash };
const UNDONE = { generation: 9, hash: 'b', restored: confirmed, at, cause: 'worse', reason: 'web1: \u001b[2J404' };
const withLb2 = (change) => [view('lb1'), { ...view('lb2'), state: { ...view('lb2').state, ...change } }];
const style = { bold: String, bad: String };
const showStatus = (views) => formatStatus(views, new Map(), toReport(verifyState(loadConfig(), views)), { style });

it('warns of a running trial, and calls no other director outdated', () => {
  const views = withLb2({ config: { ...config, generation: 9 }, trial: { confirmed, since: at, until: at } });
  const text = expect.stringMatching(/^lb2: generation 9 is on trial/);
  expect(findProblems(loadConfig(), views)).toEqual([{ severity: 'degraded', text }]);
  expect(showStatus(views)).toContain('! lb2: generation 9 is on trial');
});

it('mentions an undone trial for an hour, without an alarm', () => {
  const text = showStatus(withLb2({ undoneTrial: UNDONE }));
  expect(text).toMatch(/^at .* UTC, the trial of generation 9 was undone.*404$/m);
  expect([text.includes('\u001b'), text.includes('! ')]).toEqual([false, false]);
  expect(showStatus(withLb2({ undoneTrial: { ...UNDONE, at: at - 3_600_000 } }))).not.toContain('trial');
});

it('says in one line why a director does not serve many instances', () => {
  const decisions = [
    { names: [...'abcde'], action: 'abstain', reason: 'does not serve, because \u001b[2Jit is on trial' },
  ];
  const text = showStatus(withLb2({ decisions }));
  expect(text).toMatch(/^a, b, c and 2 more: lb2 does not serve, because .*it is on trial$/m);
  expect(text).not.toContain('\u001b');
});

function readRecords(printed) {
  const host = new SimulatedHost('lb2');
  host.prints.set('trials', printed);
  return readFullRecords('lb2', host.connection(), digest);
}

it('lists the undone trials in the history', async () => {
  const records = await readRecords(`trial\n${JSON.stringify([UNDONE])}\n`);
  const text = formatUndoneTrials(listUndoneTrials({ entries: [], directors: [records] }));
  expect([records.isOnTrial, text.includes('\u001b')]).toEqual([true, false]);
  expect(text).toMatch(/^9 .* lb2 +\d+ +web1: .*404$/m);
});

it.each(['[{"generation":', JSON.stringify([{ ...UNDONE, at: 1e99 }])])('reports the damaged list %s', async (text) => {
  expect((await readRecords(text)).unreadable).toMatchObject([{ problem: 'it is damaged' }]);
});
