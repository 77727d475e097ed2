/** Runs real shell commands as the work of `maintain --local`. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, describe, expect, it } from 'vitest';
import { checkLocalCommand } from '../../../../src/controller/commands/maintain/local-task.ts';
import { LocalJobs } from '../../../../src/controller/jobs/maintain/local-jobs.ts';
import type { WorkContext } from '../../../../src/controller/jobs/maintain/maintenance-task.ts';
import { afterLocalJobs, createLocalWork } from '../../../../src/controller/jobs/maintain/run-local-command.ts';
import { createOutput } from '../../../../src/controller/output/output.ts';
import { signalGroup } from '../../../signal-process.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'lvsctl-local-'));
const allEnded = Promise.withResolvers<void>();
const abandoned: Promise<unknown>[] = [];
afterAll(async () => {
  rmSync(ROOT, { recursive: true, force: true });
  allEnded.resolve();
  await Promise.all(abandoned);
});

/** Records its hosts, and then blocks until the test lets it finish or removes its folder. */
const BLOCKING = 'echo "$LVS_HOSTS" >>"$D/log"; until [ -e "$D/go" ] || [ ! -d "$D" ]; do sleep 0.02; done';
const TIME = { now: () => performance.now(), pause: () => pause(10) };

function setUp() {
  const folder = mkdtempSync(join(ROOT, 'run-'));
  const jobs = new LocalJobs(join(folder, 'jobs'));
  jobs.prepare();
  const lines: string[] = [];
  const activity: string[] = [];
  const read = (name: string): string =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : '';
  const createWork = (command: string, env = {}) =>
    createLocalWork(
      { command, environment: { ...process.env, D: folder, ...env }, onOutput: (line) => lines.push(line) },
      jobs,
    );
  const context = (changes: Partial<WorkContext> = {}): WorkContext => ({
    timeoutMs: 20_000,
    doing: (_host, what) => activity.push(what),
    onOutput: () => {},
    signal: new AbortController().signal,
    time: TIME,
    ...changes,
  });
  /** Starts the command like an lvsctl that is then killed: nothing waits for the result. */
  const abandon = async (command: string, hosts: readonly string[]): Promise<void> => {
    abandoned.push(createWork(command).perform(hosts, context({ time: { ...TIME, pause: () => allEnded.promise } })));
    await expect.poll(() => read('log')).not.toBe('');
  };
  return {
    jobs,
    lines,
    activity,
    read,
    createWork,
    context,
    abandon,
    finish: () => writeFileSync(join(folder, 'go'), ''),
  };
}

describe('a local command', () => {
  it('runs once for the batch, and gets the host names only through the environment', async () => {
    const { createWork, context, lines } = setUp();
    const hosts = ['web1', '$(exit 1);"x'];
    const results = await createWork('echo "$LVS_HOSTS"; cat; printf é >&2').perform(hosts, context());
    expect([...results.values()]).toEqual(hosts.map(() => ({ outcome: 'done', note: null })));
    expect(lines).toEqual([hosts.join(','), 'é']);
  });

  it('fails every host of the batch, and runs again in a resumed run', async () => {
    const { createWork, context, read } = setUp();
    const work = createWork('echo "$LVS_HOSTS" >>"$D/log"; echo no space; exit 4');
    expect((await work.perform(['a', 'b'], context())).get('b')).toMatchObject({
      outcome: 'failed',
      failure: { message: 'b: the command exited with code 4: no space' },
    });
    expect(await work.finished(['a', 'b'])).toEqual(new Map());
    await work.perform(['a'], context());
    expect(read('log')).toBe('a,b\na\n');
  });

  it('remembers a success for the same command and variables, until the hosts are forgotten', async () => {
    const { createWork, context, jobs } = setUp();
    const work = createWork(': $VERSION', { VERSION: '1' });
    await work.perform(['a', 'b'], context());
    expect(await createWork(': $VERSION', { VERSION: '2' }).finished(['a'])).toEqual(new Map());
    expect(await createWork('true').finished(['a'])).toEqual(new Map());
    await work.forget(['a']);
    expect(await work.finished(['a', 'b'])).toEqual(new Map([['b', expect.closeTo(Date.now(), -6)]]));
    await work.forget(['b']);
    expect(readdirSync(jobs.folder)).toEqual([]);
  });

  it.each([
    ['a timeout', 'failed'],
    ['an abort', 'left'],
  ])('is ended after %s, with a child that ignores SIGTERM', async (event, outcome) => {
    const { createWork, context, read } = setUp();
    const abort = new AbortController();
    let isLate = false;
    let skipped = 0;
    const time = { ...TIME, now: () => (isLate ? ++skipped * 60_000 : 0) };
    const work = createWork(`sh -c 'trap "" TERM; echo $$ >"$D/pid"; ${BLOCKING}' & wait`);
    const results = work.perform(['a'], context({ time, signal: abort.signal }));
    await expect.poll(() => read('log')).toBe('a\n');
    if (event === 'an abort') abort.abort();
    isLate = true;
    expect((await results).get('a')?.outcome).toBe(outcome);
    const stat = `/proc/${read('pid').trim()}/stat`;
    await expect.poll(() => !existsSync(stat) || readFileSync(stat, 'utf8').includes(') Z')).toBe(true);
    expect(await work.finished(['a'])).toEqual(new Map());
  });

  it('is awaited by a resumed run, which starts it only for the other hosts', async () => {
    const { createWork, context, read, abandon, finish, activity } = setUp();
    await abandon(BLOCKING, ['a']);
    const results = createWork(BLOCKING).perform(['a', 'b'], context());
    await expect.poll(() => activity).toContain('waiting for the command that an earlier run started');
    finish();
    expect([...(await results).values()].map(({ outcome }) => outcome)).toEqual(['done', 'done']);
    expect(read('log')).toBe('a\nb\n');
  });

  it('keeps other work away from its hosts while it runs', async () => {
    const { createWork, context, abandon, finish, jobs } = setUp();
    await abandon(BLOCKING, ['a']);
    const onHosts = afterLocalJobs(setUp().createWork('true'), jobs);
    for (const work of [createWork('true'), onHosts])
      expect((await work.perform(['a'], context({ timeoutMs: 30 }))).get('a')).toMatchObject({
        failure: { message: 'a: an earlier maintenance command is still running on the controller' },
      });
    finish();
    expect((await onHosts.perform(['a'], context())).get('a')?.outcome).toBe('done');
  });

  it('runs again if it was killed together with lvsctl', async () => {
    const { createWork, context, read, abandon, finish, jobs } = setUp();
    await abandon(BLOCKING, ['a']);
    const [job] = jobs.find(['a']);
    if (job === undefined) throw new Error('no job');
    signalGroup(job.pid, 'SIGKILL');
    await expect.poll(() => existsSync(`/proc/${job.pid}`)).toBe(false);
    finish();
    expect((await createWork(BLOCKING).perform(['a'], context())).get('a')?.outcome).toBe('done');
    expect(read('log')).toBe('a\na\n');
  });
});

describe('checkLocalCommand', () => {
  function check(command: string): string {
    let text = '';
    const sink = { write: (part: string) => (text += part), on: () => {} };
    checkLocalCommand(command, createOutput({}, { out: sink, err: sink, env: {} }));
    return text;
  }

  it.each(['--limit ""', "-l '' -v", '--limit ', '--limit= -v'])('refuses ansible-playbook p.yml %s', (limit) => {
    expect(() => check(`ansible-playbook p.yml ${limit}`)).toThrow('the limit is empty');
  });

  it('warns only about an Ansible command that does not use the batch', () => {
    expect(check('ansible-playbook p.yml')).toContain('does not use $LVS_HOSTS');
    expect(check('ansible-playbook p.yml --limit "$LVS_HOSTS"') + check('./patch.sh')).toBe('');
  });
});
