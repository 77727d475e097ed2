import { expect, it, vi } from 'vitest';
import { TrackedScripts } from '../../../src/agent/failover/tracked-scripts.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import type { RunScript } from '../../../src/agent/runtime/script-runner.ts';
import type { TrackScriptConfig } from '../../../src/model/config/vrrp-instance.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';

const script = (more: Partial<TrackScriptConfig> = {}): TrackScriptConfig => ({
  name: 'nginx',
  run: ['/usr/bin/pgrep', 'nginx'],
  intervalMs: 1_000,
  timeoutMs: 500,
  weight: 0,
  reverse: false,
  rise: 2,
  fall: 2,
  user: 'lvs-script',
  start: 'unknown',
  ...more,
});

function createTracker() {
  const clock = new FakeClock();
  const runs: { readonly name: string; readonly signal: AbortSignal; end: (problem?: string) => Promise<void> }[] = [];
  const run: RunScript = ({ run: argv }, signal) =>
    new Promise((resolve) => {
      const end = async (problem?: string): Promise<void> => {
        resolve(problem);
        await new Promise(setImmediate);
      };
      runs.push({ name: argv[0] ?? '', signal, end });
    });
  const onChange = vi.fn();
  const lines: string[] = [];
  const journal = new Journal(
    (line) => lines.push(line),
    () => 0,
  );
  return { clock, runs, lines, onChange, scripts: new TrackedScripts({ clock, journal, run, onChange }) };
}

it('runs a script immediately and then at its interval, without overlapping runs', async () => {
  const { clock, runs, scripts } = createTracker();
  scripts.configure([script()]);
  expect(runs).toHaveLength(1);
  clock.advance(5_000);
  expect(runs).toHaveLength(1);
  await runs[0]!.end();
  clock.advance(0);
  expect(runs).toHaveLength(2);
  await runs[1]!.end();
  clock.advance(999);
  expect(runs).toHaveLength(2);
  clock.advance(1);
  expect(runs).toHaveLength(3);
});

it('logs each state change once, with its cause', async () => {
  const { clock, runs, scripts, onChange, lines } = createTracker();
  scripts.configure([script()]);
  for (const problem of [undefined, undefined, 'exited with code 1', 'exited with code 1', 'exited with code 1']) {
    await runs.at(-1)!.end(problem);
    clock.advance(1_000);
  }
  expect(onChange).toHaveBeenCalledTimes(2);
  expect(scripts.states()).toEqual({ nginx: 'down' });
  expect(lines).toEqual([
    '<5>script nginx is up kind=tracker code=tracker.script_up script=nginx\n',
    '<4>script nginx is down: exited with code 1 kind=tracker code=tracker.script_down script=nginx\n',
  ]);
});

it('keeps unchanged scripts running, stops removed ones and restarts changed ones', async () => {
  const { clock, runs, scripts } = createTracker();
  scripts.configure([script(), script({ name: 'other' })]);
  await runs[0]!.end();
  scripts.configure([script()]);
  expect(runs[1]!.signal.aborted).toBe(true);
  expect(scripts.states()).toEqual({ nginx: 'up' });
  await runs[1]!.end('was stopped');
  clock.advance(1_000);
  expect(runs).toHaveLength(3);
  scripts.configure([script({ intervalMs: 2_000 })]);
  expect(runs[2]!.signal.aborted).toBe(true);
  expect([runs.length, scripts.states()]).toEqual([4, { nginx: 'unknown' }]);
  scripts.configure([script({ run: ['/usr/bin/pgrep', 'httpd'], start: 'down' })]);
  expect(runs[3]!.signal.aborted).toBe(true);
  expect(runs).toHaveLength(5);
  expect(scripts.states()).toEqual({ nginx: 'unknown' });
  scripts.configure([]);
  expect(runs[4]!.signal.aborted).toBe(true);
});

it.each<[TrackScriptConfig['start'], string, string]>([
  ['unknown', '-', 'd'],
  ['up', '---', '?dd'],
  ['up', '-+-', '?uu'],
  ['down', '-+', 'dd'],
  ['down', '+-+', '?dd'],
])(
  'with start %s and results %s, reports unknown until the state is confirmed: %s',
  async (start, results, expected) => {
    const { clock, runs, scripts } = createTracker();
    scripts.configure([script({ start, rise: 3 })]);
    expect(scripts.states()).toEqual({ nginx: 'unknown' });
    let seen = '';
    for (const result of results) {
      await runs.at(-1)!.end(result === '+' ? undefined : 'exited with code 1');
      clock.advance(1_000);
      const { nginx } = scripts.states();
      seen += nginx === 'unknown' ? '?' : nginx?.[0];
    }
    expect(seen).toBe(expected);
  },
);

it('logs the first failure of a script that starts down, and reports the error until it recovers', async () => {
  const { clock, runs, scripts, lines } = createTracker();
  scripts.configure([script({ start: 'down', rise: 1 })]);
  await runs[0]!.end('refusing to run x as root');
  expect(lines).toEqual([
    '<4>script nginx is down: refusing to run x as root kind=tracker code=tracker.script_down script=nginx\n',
  ]);
  expect(scripts.getProblem('nginx')).toBe('refusing to run x as root');
  clock.advance(1_000);
  await runs[1]!.end();
  expect(scripts.getProblem('nginx')).toBeNull();
});
