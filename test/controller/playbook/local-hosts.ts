/** Runs whole playbooks without SSH. Every host is simulated by a local sh process, with a state folder of its own. */
import { spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLocalFileFinder, DISK_FILES } from '../../../src/controller/playbook/local-files.ts';
import { parsePlaybook } from '../../../src/controller/playbook/parse/parse-playbook.ts';
import type { FileReader } from '../../../src/controller/playbook/parse/source-file.ts';
import type { PlayHost } from '../../../src/controller/playbook/run/host-state.ts';
import type { PlayEvent } from '../../../src/controller/playbook/run/play-events.ts';
import type { PlayOptions } from '../../../src/controller/playbook/run/playbook-run-state.ts';
import { type PlaybookOutcome, runPlaybook } from '../../../src/controller/playbook/run/run-playbook.ts';
import { PRELUDE } from '../../../src/controller/transport/shell/prelude.ts';
import { renderScript } from '../../../src/controller/transport/shell/render-script.ts';
import { Transcript } from '../../../src/controller/transport/shell/script-output-collector.ts';
import type { Step } from '../../../src/controller/transport/shell/script-step-types.ts';
import type { Connection, HostConnection } from '../../../src/controller/transport/ssh/connection.ts';
import { formatProblem } from '../../../src/model/config/validation-problem.ts';

const NONCE = '0'.repeat(32);
const STATE = join(tmpdir(), `lvsctl-hosts-${process.pid}`);

/** @param roundTrips receives one entry for each round trip */
export function localConnection(host: HostConnection, roundTrips: string[]): Connection {
  const functions: Step[] = [];
  return {
    host,
    async runScript(steps, options = {}) {
      roundTrips.push(`${host.name}: ${steps.map(({ name }) => name).join(', ')}`);
      const all = [...functions, ...steps];
      functions.push(...steps.filter(({ name }) => name === 'functions'));
      const child = spawn('sh', [], { cwd: tmpdir(), env: { ...process.env, HOME: tmpdir() } });
      const transcript = new Transcript(all, NONCE);
      let index = 0;
      const take = (stream: 'stdout' | 'stderr') => (chunk: Buffer) => {
        for (const result of transcript.push(stream, chunk)) {
          const at = index++ - (all.length - steps.length);
          if (at >= 0) options.onStep?.(result, at);
        }
      };
      child.stdout.on('data', take('stdout'));
      child.stderr.on('data', take('stderr'));
      child.stdin.end(PRELUDE + renderScript(all, NONCE).replaceAll('/var/lib/lvsctl', join(STATE, host.name)));
      await new Promise((resolve) => child.once('close', resolve));
      const results = transcript.result().steps.slice(all.length - steps.length);
      return { steps: results, failed: results.find(({ exitCode }) => exitCode !== 0) ?? null };
    },
    upload: () => Promise.reject(new Error('not supported by this fake connection')),
    open: () => Promise.reject(new Error('not supported by this fake connection')),
    close: async () => {},
  };
}

export interface PlayedResult extends PlaybookOutcome {
  readonly events: readonly PlayEvent[];
  /** One entry per round trip, formatted as `host: step, step`. */
  readonly roundTrips: readonly string[];
  /** One entry per result event, formatted as `task host status[ item]`. */
  readonly results: readonly string[];
}

export function host(
  name: string,
  groups: readonly string[] = ['web'],
  vars: Readonly<Record<string, unknown>> = {},
): PlayHost {
  return { name, groups: ['all', ...groups], vars, connection: { name, user: 'root' } as HostConnection };
}

/** `files` holds the contents of additional files next to the playbook, keyed by name. */
export interface TestPlayOptions extends Partial<PlayOptions> {
  readonly hosts?: readonly PlayHost[];
  readonly here?: PlayHost;
  readonly files?: Readonly<Record<string, string>>;
  readonly limit?: readonly string[];
  /** Hosts whose connection attempts fail. */
  readonly unreachable?: readonly string[];
}

/** @throws if the playbook is invalid; the message lists all errors */
export function play(text: string, { files = {}, ...overrides }: TestPlayOptions = {}): Promise<PlayedResult> {
  const all: Readonly<Record<string, string>> = { 'play.yml': text, ...files };
  const inMemory: FileReader = {
    read: (path) => all[path.slice('/books/'.length)] ?? null,
    list: (folder) => DISK_FILES.list(folder).concat(Object.keys(all).map((name) => name.split('/').at(-1) ?? '')),
  };
  return playFile('/books/play.yml', inMemory, overrides);
}

/** Like {@link play}, for a playbook that `reader` has. */
export async function playFile(file: string, reader: FileReader, overrides: TestPlayOptions): Promise<PlayedResult> {
  const { hosts = [host('web1')], here = null, limit = null, unreachable = [], ...options } = overrides;
  const read = parsePlaybook(file, reader);
  if ('problems' in read) throw new Error(read.problems.map(formatProblem).join('\n'));
  const events: PlayEvent[] = [];
  const roundTrips: string[] = [];
  const end = await runPlaybook(
    read.playbook,
    { hosts, here, limit },
    {
      connect: async (connection) => {
        if (unreachable.includes(connection.name))
          throw Object.assign(new Error(`${connection.name}: no route to host`), { code: 4, hints: [] });
        return localConnection(connection, roundTrips);
      },
      extraVars: {},
      check: false,
      diff: false,
      verbosity: 0,
      tags: null,
      skipTags: [],
      cluster: null,
      environment: {},
      emit: (event) => events.push(event),
      signal: new AbortController().signal,
      stopping: () => false,
      localFile: createLocalFileFinder(file),
      promptOperator: async () => null,
      ...options,
    },
  );
  const results = events.flatMap((event) =>
    event.type === 'result'
      ? [[event.task, event.host, event.status, event.item].filter((candidate) => candidate !== undefined).join(' ')]
      : [],
  );
  return { ...end, events, roundTrips, results };
}
