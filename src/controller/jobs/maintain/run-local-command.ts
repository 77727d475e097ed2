/** Runs a shell command on the controller, once for each drained batch, as the maintenance work. */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { StringDecoder } from 'node:string_decoder';
import { createHostFailure, HostError } from '../../reach/host-failure.ts';
import { pollUntil } from '../../reach/poll-clock.ts';
import { LineBuffer } from './line-buffer.ts';
import { getOutputPath, type JobState, type LocalJob, type LocalJobs, readJobState, stopJob } from './local-jobs.ts';
import type { MaintenanceWork, WorkContext, WorkResult } from './maintenance-task.ts';

const POLL_MS = 200;
/** How long a resumed run accepts an earlier success. The limit is the same as for a command on the host. */
const RESULT_LIFETIME_MS = 86_400_000;
const CHUNK_BYTES = 65_536;

export interface LocalCommand {
  readonly command: string;
  /** The environment of the command, without LVS_HOSTS. */
  readonly environment: NodeJS.ProcessEnv;
  readonly onOutput: (line: string) => void;
}

export function createLocalWork(local: LocalCommand, jobs: LocalJobs): MaintenanceWork {
  const { command, onOutput } = local;
  const work = identifyWork(local);
  return {
    what: command,
    async finished(hosts) {
      prepareFolder(jobs);
      return new Map(
        jobs.find(hosts).flatMap((job) => {
          const atMs = job.work === work ? findRecentSuccess(job) : null;
          return atMs === null ? [] : job.hosts.map((host) => [host, atMs] as const);
        }),
      );
    },
    begun: async (hosts) => hosts.filter((host) => jobs.find([host]).some((job) => job.work === work && isRecent(job))),
    forget: async (hosts) => jobs.forget(hosts),
    async perform(hosts, context) {
      const follow = (job: LocalJob): Promise<BatchResult> => {
        for (const host of hosts.filter((name) => job.hosts.includes(name)))
          context.doing(host, 'waiting for the command that an earlier run started');
        return followJob(job, onOutput, context);
      };
      const results = new Map<string, WorkResult>();
      const record = (names: readonly string[], toResult: BatchResult): void => {
        for (const host of names) if (hosts.includes(host)) results.set(host, toResult(host));
      };
      for (const job of jobs.find(hosts).filter((candidate) => candidate.work === work)) {
        if (readJobState(job).kind === 'running') record(job.hosts, await follow(job));
        else if (findRecentSuccess(job) !== null)
          record(job.hosts, () => ({ outcome: 'done', note: 'the command already succeeded in an earlier run' }));
      }
      const rest = hosts.filter((host) => !results.has(host));
      if (rest.length > 0) record(rest, await runJob(local, jobs, rest, rest, context));
      return results;
    },
  };
}

/**
 * Runs a command whose result is never reused.
 * @param option - takes the place of a host name in the record of the job
 */
export async function askLocally(
  local: LocalCommand,
  jobs: LocalJobs,
  option: `--${string}`,
  hosts: readonly string[],
  context: WorkContext,
): Promise<WorkResult> {
  prepareFolder(jobs);
  const doing = (_option: string, what: string): void => hosts.forEach((host) => void context.doing(host, what));
  return (await runJob(local, jobs, [option], hosts, { ...context, doing }))(hosts.join(', '));
}

/**
 * @param owners - the names under which the job is recorded; it waits for their earlier jobs
 * @param hosts - the value of LVS_HOSTS
 */
async function runJob(
  local: LocalCommand,
  jobs: LocalJobs,
  owners: readonly string[],
  hosts: readonly string[],
  context: WorkContext,
): Promise<BatchResult> {
  try {
    const blocked = await waitForEarlierJobs(jobs, owners, context);
    if (blocked !== null) return blocked;
    const environment = { ...local.environment, LVS_HOSTS: hosts.join(',') };
    const job = await jobs.start({ work: identifyWork(local), command: local.command, hosts: owners, environment });
    for (const owner of owners) context.doing(owner, 'running the command on the controller');
    return await followJob(job, local.onOutput, context);
  } catch (error) {
    return fail(`cannot run the command: ${(error as Error).message}`);
  }
}

/** Makes other maintenance work wait for a local command that a killed run left running for the same hosts. */
export function afterLocalJobs(work: MaintenanceWork, jobs: LocalJobs): MaintenanceWork {
  return {
    ...work,
    async perform(hosts, context) {
      const blocked = await waitForEarlierJobs(jobs, hosts, context);
      return blocked === null ? work.perform(hosts, context) : new Map(hosts.map((host) => [host, blocked(host)]));
    },
  };
}

/**
 * Identifies the work by the command, its working directory and the variables that it names. A run of
 * `deploy $VERSION` must not skip the hosts that an earlier run finished with another version.
 */
function identifyWork({ command, environment }: LocalCommand): string {
  const values = [...command.matchAll(/\$\{?([A-Za-z_]\w*)/g)].map(([, name = '']) => environment[name]);
  return createHash('sha256')
    .update(JSON.stringify([command, process.cwd(), values]))
    .digest('hex');
}

function prepareFolder(jobs: LocalJobs): void {
  try {
    jobs.prepare();
  } catch (error) {
    const cause = (error as NodeJS.ErrnoException).code;
    throw new HostError('controller', `cannot keep the records of the command in ${jobs.folder}: ${cause}`, [
      'set XDG_STATE_HOME to a folder that you can write to',
    ]);
  }
}

/** @returns the time of the success in epoch ms, or null */
function findRecentSuccess(job: LocalJob): number | null {
  const state = readJobState(job);
  if (state.kind !== 'ended' || state.status !== 0) return null;
  return Date.now() - state.endedAtMs < RESULT_LIFETIME_MS ? state.endedAtMs : null;
}

function isRecent({ folder }: LocalJob): boolean {
  return Date.now() - statSync(folder).mtimeMs < RESULT_LIFETIME_MS;
}

type BatchResult = (host: string) => WorkResult;

function fail(why: string, ...hints: readonly string[]): BatchResult {
  return (host) => ({ outcome: 'failed', failure: createHostFailure(host, why, hints) });
}

/** @returns null once no job runs for the hosts, or their result after a timeout or abort */
async function waitForEarlierJobs(
  jobs: LocalJobs,
  hosts: readonly string[],
  { time, timeoutMs, signal, doing }: WorkContext,
): Promise<BatchResult | null> {
  const job = await pollUntil({
    time,
    signal,
    intervalMs: POLL_MS,
    timeoutMs,
    read: () => jobs.find(hosts).find((candidate) => readJobState(candidate).kind === 'running'),
    isDone: (running) => running === undefined,
    onWait: (_, isFirst) => {
      if (isFirst) for (const host of hosts) doing(host, 'waiting for an earlier command on the controller to finish');
    },
  });
  if (signal.aborted) return () => ({ outcome: 'left', note: 'interrupted before the work started' });
  if (job === undefined) return null;
  const hint = `its output is in ${getOutputPath(job)}; to end it, run: kill -- -${job.pid}`;
  return fail('an earlier maintenance command is still running on the controller', hint);
}

/** Passes on the output of a job until the job ends. After a timeout or abort, the job is stopped. */
async function followJob(
  job: LocalJob,
  onOutput: (line: string) => void,
  { time, timeoutMs, signal }: WorkContext,
): Promise<BatchResult> {
  const deadline = time.now() + timeoutMs;
  const lines = new LineBuffer(onOutput);
  const hint = `the command's output is in ${getOutputPath(job)}`;
  const decoder = new StringDecoder();
  const file = await open(getOutputPath(job));
  const buffer = Buffer.alloc(CHUNK_BYTES);
  const isOver = (): boolean => signal.aborted || time.now() > deadline;
  let position = 0;
  const readOutput = async (): Promise<void> => {
    for (const { size } = await file.stat(); position < size && !isOver();) {
      const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, position);
      if (bytesRead === 0) return;
      position += bytesRead;
      lines.append(decoder.write(buffer.subarray(0, bytesRead)));
    }
  };
  try {
    const read = async () => {
      const current = readJobState(job);
      await readOutput();
      return current;
    };
    const state = await pollUntil({
      time,
      signal,
      intervalMs: POLL_MS,
      timeoutMs,
      read,
      isDone: ({ kind }) => kind !== 'running',
    });
    lines.flush();
    if (state.kind !== 'running') return toBatchResult(state, lines.last, hint);
    if (signal.aborted) return () => ({ outcome: 'left', note: 'the command was stopped before it finished' });
    return fail(`the command did not finish within ${Math.round(timeoutMs / 1000)} s`, hint);
  } finally {
    await stopJob(job, time);
    await file.close();
  }
}

function toBatchResult(state: JobState, lastLine: string | null, hint: string): BatchResult {
  if (state.kind === 'ended' && state.status === 0) return () => ({ outcome: 'done', note: null });
  const why = state.kind === 'ended' ? `the command exited with code ${state.status}` : 'the command was killed';
  const toResult = fail(lastLine === null ? why : `${why}: ${lastLine.trim()}`, hint);
  return (host) => ({ ...toResult(host), ...(state.kind === 'ended' && { status: state.status }) });
}
