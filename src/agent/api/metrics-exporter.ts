/** Metrics for those who do not come through the control socket: a file for node_exporter, and a port, each only if configured. */
import { chmod, rename, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Config } from '../../model/config/config.ts';
import { type MetricsPlace, metricsPlace } from '../../model/config/metrics-endpoint.ts';
import { EXPOSITION_TYPE } from '../../model/status/prometheus-format.ts';
import type { Journal } from '../runtime/journal.ts';

/** As often as most scrape. */
const INTERVAL_MS = 15_000;

interface Stored {
  readonly self: string;
  readonly config: Config;
}

export interface MetricsOutputOptions {
  readonly journal: Journal;
  readonly stored: () => Stored | null;
  readonly text: () => string;
}

export class MetricsOutput {
  readonly #options: MetricsOutputOptions;
  readonly #timer: NodeJS.Timeout;
  #server: Server | undefined;
  #listens = '';
  #written: string | null = null;
  #settled = Promise.resolve();
  #complaints = new Set<string>();

  constructor(options: MetricsOutputOptions) {
    this.#options = options;
    this.#timer = setInterval(() => void this.settle(), INTERVAL_MS).unref();
  }

  /** Makes it as it is configured now. Never throws: what does not work is told once. */
  settle(): Promise<void> {
    return this.#inTurn(this.#options.stored());
  }

  stop(): Promise<void> {
    clearInterval(this.#timer);
    return this.#inTurn(null);
  }

  #inTurn(stored: Stored | null): Promise<void> {
    this.#settled = this.#settled.then(() => this.#settle(stored));
    return this.#settled;
  }

  async #settle(stored: Stored | null): Promise<void> {
    const wanted = stored?.config.metrics ?? null;
    const failed = new Set<string>();
    const note = (what: string) => (error: unknown) => void failed.add(`${what}: ${(error as Error).message}`);
    await this.#listen(stored === null ? null : metricsPlace(stored.config, stored.self)).catch(
      note('metrics have no port'),
    );
    if (wanted?.textfile !== this.#written) await this.#withdraw().catch(note('old metrics stay'));
    if (wanted?.textfile != null) await this.#write(wanted.textfile).catch(note('metrics have no file'));
    for (const why of failed) if (!this.#complaints.has(why)) this.#options.journal.note('error', 'agent', why);
    this.#complaints = failed;
  }

  /** node_exporter would go on telling what a file says that nobody writes any more. */
  async #withdraw(): Promise<void> {
    if (this.#written !== null) await rm(this.#written, { force: true });
    this.#written = null;
  }

  async #listen(place: MetricsPlace | null): Promise<void> {
    const text = JSON.stringify(place);
    if (text === this.#listens) return;
    const before = this.#server;
    this.#server = undefined;
    this.#listens = '';
    if (before !== undefined) {
      before.closeAllConnections();
      await new Promise((resolve) => before.close(resolve));
    }
    if (place !== null) this.#server = await serverAt(place, (...both) => this.#answer(...both));
    this.#listens = text;
  }

  #answer({ method, url }: IncomingMessage, response: ServerResponse): void {
    const isRight = method === 'GET' && url?.split('?')[0] === '/metrics';
    const body = isRight ? this.#options.text() : 'GET /metrics\n';
    response.writeHead(isRight ? 200 : 404, { 'Content-Type': isRight ? EXPOSITION_TYPE : 'text/plain' }).end(body);
  }

  /** Whole or not at all, and for others to read. */
  async #write(path: string): Promise<void> {
    const beside = `${path}.new`;
    try {
      await writeFile(beside, this.#options.text());
      await chmod(beside, 0o644);
      await rename(beside, path);
      this.#written = path;
    } catch (error) {
      await rm(beside, { force: true }).catch(() => undefined);
      throw error;
    }
  }
}

async function serverAt(
  { address, port }: MetricsPlace,
  answer: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<Server> {
  const server = createServer({ headersTimeout: 5_000, requestTimeout: 10_000, keepAlive: false }, answer);
  server.maxConnections = 16;
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, () => resolve());
  });
  server.unref();
  return server;
}
