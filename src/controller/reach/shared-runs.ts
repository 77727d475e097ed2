/**
 * Stores the progress of a run on the directors, so that `lvsctl top` shows it on any machine. The agent is not
 * involved, because a run can restart it, and an older one would not know the request.
 */
import type { Duplex } from 'node:stream';
import { type RunSummary, runSummary, type SharedRun } from '../../model/status/run-summary.ts';
import type { Connection } from '../transport/ssh/connection.ts';

const FOLDER = '/run/lvs-agent/runs';
const KEPT_RUNS = 10;
/** A run repeats its summary this often. One that has missed several times has died or lost its connections. */
export const HEARTBEAT_MS = 5_000;
const SILENT_SECONDS = 20;
const END_TIMEOUT_MS = 2_000;

/** Replaces the file of run $1 with each line of the input. The uptime in front gives its age, whatever the clocks do. */
const WRITE_SCRIPT = `umask 077
mkdir ${FOLDER} 2>/dev/null
cd ${FOLDER} || exit 1
ls -t | tail -n +${KEPT_RUNS} | while read -r f; do rm -f "./$f"; done
while IFS= read -r line; do
  read -r t v </proc/uptime
  printf '%s %s\\n' "$t" "$line" >"$1.new" && mv "$1.new" "$1.json"
done`;

const READ_SCRIPT = `cat /proc/uptime ${FOLDER}/*.json 2>/dev/null; :`;

/** Nothing here throws or waits for long, because a run must not fail for the sake of its display. */
export class RunPublisher {
  /** null while a stream is being opened, and after it has failed. */
  readonly #streams = new Map<Connection, Duplex | null>();
  readonly #ended = new AbortController();
  #line = '';

  publish(connections: Iterable<Connection>, summary: RunSummary): void {
    this.#line = `${JSON.stringify(summary)}\n`;
    for (const connection of connections) {
      if (!this.#streams.has(connection)) void this.#open(connection, summary.id);
      const stream = this.#streams.get(connection);
      if (stream && !stream.writableNeedDrain) stream.write(this.#line);
    }
  }

  async end(summary: RunSummary): Promise<void> {
    this.#ended.abort();
    const streams = [...this.#streams.values()].filter((stream) => stream !== null);
    const timer = setTimeout(() => {
      for (const stream of streams) stream.destroy();
    }, END_TIMEOUT_MS);
    const last = `${JSON.stringify(summary)}\n`;
    await Promise.all(streams.map((stream) => new Promise((done) => stream.once('close', done).end(last))));
    clearTimeout(timer);
  }

  async #open(connection: Connection, id: string): Promise<void> {
    this.#streams.set(connection, null);
    const { signal } = this.#ended;
    const stream = await connection.open(['/bin/sh', '-c', WRITE_SCRIPT, 'sh', id], { signal }).catch(() => null);
    if (stream === null) return;
    stream
      .on('error', () => {})
      .on('close', () => this.#streams.set(connection, null))
      .resume();
    if (signal.aborted) return void stream.destroy();
    this.#streams.set(connection, stream);
    stream.write(this.#line);
  }
}

/** @throws ConnectionFailure */
export async function readSharedRuns(connection: Connection): Promise<SharedRun[]> {
  const { steps } = await connection.runScript([{ name: 'runs', text: READ_SCRIPT }], { timeoutMs: 30_000 });
  const [uptime = '', ...lines] = (steps[0]?.stdout ?? '').split('\n');
  return lines.flatMap((line) => {
    const isSilent = Number.parseFloat(uptime) - Number.parseFloat(line) > SILENT_SECONDS;
    try {
      return [{ ...runSummary.parse(JSON.parse(line.slice(line.indexOf(' ')))), isSilent }];
    } catch {
      return [];
    }
  });
}
