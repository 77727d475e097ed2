/**
 * Starts and finds the *jobs* of `maintain --local`. A job is one run of the command for one batch. It has its own
 * session, and writes its output and exit status to a folder on the controller. It therefore outlives a killed lvsctl,
 * and the next run can wait for its result. The cluster lock keeps two runs from using the folder at the same time.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { type PollClock, pollUntil } from '../../reach/poll-clock.ts';

const storedJob = z.object({
  /** Identifies the command, so that a resumed run accepts only results of the same command. */
  work: z.string(),
  hosts: z.array(z.string()),
  /** The process that runs the command. It leads the process group of the job. */
  pid: z.int().min(2),
  /** Tells the process from a later one with the same ID. */
  identity: z.string(),
});

export interface LocalJob extends z.infer<typeof storedJob> {
  readonly folder: string;
}

export type JobState =
  | { readonly kind: 'running' }
  | { readonly kind: 'ended'; readonly status: number; readonly endedAtMs: number }
  | { readonly kind: 'killed' };

export interface JobRequest {
  readonly work: string;
  readonly command: string;
  readonly hosts: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
}

/**
 * Runs the command `$2` and stores its exit status in the folder `$1`. The script first waits for a line, which lvsctl
 * sends after it has recorded the job. No command can therefore run without a record.
 */
const JOB_SCRIPT = `read -r go || exit 1
/bin/sh -c "$2" </dev/null
printf '%s %s\\n' "$?" "$(date +%s)" >"$1/status.new" && mv "$1/status.new" "$1/status"`;

const STOP_GRACE_MS = 5_000;
const STOP_POLL_MS = 100;

/** The jobs of one cluster. A host belongs to at most one job. */
export class LocalJobs {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  /** Creates the folder. Only the user can read it, because the output may be sensitive. */
  prepare(): void {
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    accessSync(this.folder, constants.W_OK);
  }

  find(hosts: readonly string[]): LocalJob[] {
    return (attempt(() => readdirSync(this.folder)) ?? [])
      .flatMap((name) => readJob(join(this.folder, name)) ?? [])
      .filter((job) => job.hosts.some((host) => hosts.includes(host)));
  }

  /** Removes the hosts from the jobs that have ended, and deletes each job that has no host left. */
  forget(hosts: readonly string[]): void {
    for (const job of this.find(hosts)) {
      if (readJobState(job).kind === 'running') continue;
      const others = job.hosts.filter((host) => !hosts.includes(host));
      if (others.length === 0) rmSync(job.folder, { recursive: true, force: true });
      else writeJob({ ...job, hosts: others });
    }
  }

  async start({ work, command, hosts, environment }: JobRequest): Promise<LocalJob> {
    this.forget(hosts);
    const folder = mkdtempSync(join(this.folder, 'batch-'));
    const output = openSync(getOutputPath({ folder }), 'a', 0o600);
    const child = spawn('/bin/sh', ['-c', JOB_SCRIPT, 'sh', folder, command], {
      detached: true,
      env: environment,
      stdio: ['pipe', output, output],
    });
    closeSync(output);
    child.unref();
    // If the process is already gone, its state reports that.
    child.stdin?.on('error', () => undefined);
    try {
      await once(child, 'spawn');
      const pid = child.pid ?? 0;
      const job = { folder, work, hosts: [...hosts], pid, identity: readProcessIdentity(pid) ?? '' };
      writeJob(job);
      child.stdin?.write('\n');
      return job;
    } finally {
      child.stdin?.end();
    }
  }
}

/** Lets the controller's shell read a command without running it. */
export function findSyntaxError(command: string): string | null {
  const { status, stderr } = spawnSync('/bin/sh', ['-n'], { input: command, encoding: 'utf8', timeout: 5_000 });
  return status ? stderr.replace(/^\/bin\/sh: /, '').replace(/\n.*/s, '') : null;
}

export function getOutputPath({ folder }: Pick<LocalJob, 'folder'>): string {
  return join(folder, 'output');
}

export function readJobState(job: LocalJob): JobState {
  // The process writes the status before it exits, so the status is read second.
  const isRunning = readProcessIdentity(job.pid) === job.identity;
  const text = attempt(() => readFileSync(join(job.folder, 'status'), 'utf8')) ?? '';
  const [, status, seconds] = /^(\d+) (\d+)\n$/.exec(text) ?? [];
  if (status !== undefined) return { kind: 'ended', status: Number(status), endedAtMs: Number(seconds) * 1000 };
  return { kind: isRunning ? 'running' : 'killed' };
}

/** Ends all processes of a running job: first with SIGTERM, and after a grace period with SIGKILL. */
export async function stopJob(job: LocalJob, time: PollClock): Promise<void> {
  if (readJobState(job).kind !== 'running') return;
  const send = (signal: NodeJS.Signals | 0): boolean => attempt(() => process.kill(-job.pid, signal)) ?? false;
  send('SIGTERM');
  const wait = { intervalMs: STOP_POLL_MS, timeoutMs: STOP_GRACE_MS, read: () => !send(0), isDone: Boolean };
  if (!(await pollUntil({ time, ...wait }))) send('SIGKILL');
}

function readJob(folder: string): LocalJob | null {
  return attempt(() => ({ ...storedJob.parse(JSON.parse(readFileSync(join(folder, 'job.json'), 'utf8'))), folder }));
}

function writeJob({ folder, ...stored }: LocalJob): void {
  writeFileSync(join(folder, 'job.json.new'), JSON.stringify(stored), { flush: true });
  renameSync(join(folder, 'job.json.new'), join(folder, 'job.json'));
}

/** Returns the boot ID and the start time (field 22 of proc_pid_stat(5)) of a process, or null if it has exited. */
function readProcessIdentity(pid: number): string | null {
  return attempt(() => {
    if (!existsSync('/proc/self/stat')) return readStartTimeWithPs(pid);
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    return fields[0] === 'Z' ? null : `${bootId} ${fields[19]}`;
  });
}

/** macOS has no /proc. */
function readStartTimeWithPs(pid: number): string | null {
  const options = { encoding: 'utf8', env: { LC_ALL: 'C', TZ: 'UTC' }, timeout: 5_000 } as const;
  const [state = 'Z', ...start] = execFileSync('/bin/ps', ['-o', 'stat=', '-o', 'lstart=', '-p', String(pid)], options)
    .trim()
    .split(/\s+/);
  return state.startsWith('Z') ? null : start.join(' ');
}

function attempt<Result>(read: () => Result): Result | null {
  try {
    return read();
  } catch {
    return null;
  }
}
