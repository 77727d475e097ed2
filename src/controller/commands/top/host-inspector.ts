/** Fills the output pane of `lvsctl top`, for as long as it is open: with a host's log, or with what doctor finds. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { listUnmanagedRealservers } from '../../../model/config/unmanaged-realservers.ts';
import type { LoadedCluster } from '../../load/load-cluster.ts';
import type { LiveDirector } from '../../reach/director-state-stream.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import type { Store } from '../../tui/state/store.ts';
import type { Inspection } from '../../tui/state/ui-state.ts';
import { buildLogScript, isLoginNoise } from './log-script.ts';
import { findHostConnection } from './open-shell.ts';
import type { OwnCommand } from './own-command.ts';

const MAX_LINES = 1_000;
const MAX_LINE_LENGTH = 1_000;
const DOCTOR_TIMEOUT_MS = 300_000;

export interface InspectorOptions {
  readonly cluster: LoadedCluster;
  readonly directors: readonly LiveDirector[];
  readonly lvsctl: OwnCommand;
}

interface Pane {
  readonly signal: AbortSignal;
  setStatus(status: string): void;
  add(lines: readonly string[]): void;
}

/** @returns the function that ends the current inspection, and starts no more */
export function startHostInspector(store: Store, options: InspectorOptions): () => void {
  let current: { readonly inspection: Inspection; readonly aborter: AbortController } | null = null;
  const unsubscribe = store.subscribe(() => {
    const { pane, inspection } = store.model().ui;
    const wanted = pane === 'output' ? inspection : null;
    if (wanted === (current?.inspection ?? null)) return;
    current?.aborter.abort();
    current = wanted && { inspection: wanted, aborter: new AbortController() };
    if (current !== null) void inspect(store, options, current.inspection, current.aborter.signal);
  });
  return () => {
    unsubscribe();
    current?.aborter.abort();
  };
}

async function inspect(
  store: Store,
  options: InspectorOptions,
  inspection: Inspection,
  signal: AbortSignal,
): Promise<void> {
  let [status, lines] = ['', [] as readonly string[]];
  const show = (): void => void (signal.aborted || store.set({ output: { inspection, status, lines } }));
  const pane: Pane = {
    signal,
    setStatus(text) {
      status = text;
      show();
    },
    add(added) {
      lines = [...lines, ...added.slice(-MAX_LINES)].slice(-MAX_LINES);
      show();
    },
  };
  try {
    await (inspection.kind === 'log' ? followLog : runDoctor)(options, inspection, pane);
  } catch (error) {
    const { message, hints } = toHostFailure(inspection.host, error);
    pane.add([message, ...hints]);
    pane.setStatus(`failed; press ${inspection.kind === 'log' ? 'l' : 'x'} to try again`);
  }
}

async function followLog({ cluster, directors }: InspectorOptions, inspection: Inspection, pane: Pane): Promise<void> {
  const { signal } = pane;
  pane.setStatus('connecting');
  const shared = directors.find(({ name }) => name === inspection.host)?.connection;
  const connection = shared ?? (await cluster.connect(findHostConnection(cluster, inspection.host), { signal }));
  try {
    const stream = await connection.open(['/bin/sh', '-c', buildLogScript(cluster.config, inspection)], { signal });
    const end = (): void => void stream.destroy();
    signal.addEventListener('abort', end);
    if (signal.aborted) end();
    let title: string | undefined;
    for await (const lines of readLines(stream)) {
      title ??= lines.shift();
      if (title !== undefined) pane.setStatus(title.replaceAll(/ +/g, ' '));
      pane.add(lines.filter((line) => !isLoginNoise(line)));
    }
    pane.setStatus('ended; press l to follow it again');
  } finally {
    if (connection !== shared) await connection.close();
  }
}

async function runDoctor(
  { cluster, lvsctl }: InspectorOptions,
  { host, service }: Inspection,
  pane: Pane,
): Promise<void> {
  const { config } = cluster;
  // The directors send the probes, also to a realserver that lvsctl may not log in to.
  const isManaged = !listUnmanagedRealservers(config).includes(host);
  const hosts = new Set([...config.directors.map(({ name }) => name), host]);
  const scope = [
    ...(isManaged ? ['--limit', [...hosts].join(',')] : []),
    ...(service === null ? [] : ['--service', service]),
  ];
  pane.setStatus('running');
  const child = spawn(process.execPath, [...lvsctl.args, 'doctor', ...scope], {
    signal: pane.signal,
    timeout: DOCTOR_TIMEOUT_MS,
    detached: true,
  });
  child.stdin.on('error', () => {}).end(lvsctl.input);
  const copy = async (stream: Readable): Promise<void> => {
    for await (const lines of readLines(stream)) pane.add(lines);
  };
  const [[code]] = await Promise.all([once(child, 'close'), copy(child.stdout), copy(child.stderr)]);
  pane.setStatus(
    code === 0 || code === 2 ? 'finished' : `failed (${code === null ? 'no result in time' : `exit code ${code}`})`,
  );
}

/** Yields the complete lines of each chunk. A host can send a line without an end. */
async function* readLines(stream: Readable): AsyncGenerator<string[]> {
  let rest = '';
  for await (const text of stream.setEncoding('utf8')) {
    const lines = `${rest}${text}`.split('\n').map((line) => line.slice(0, MAX_LINE_LENGTH));
    rest = lines.pop() ?? '';
    yield lines;
  }
  if (rest !== '') yield [rest];
}
