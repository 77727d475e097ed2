/**
 * Exports metrics in two optional ways besides the control socket: as a textfile for node_exporter, and on an HTTP
 * port. Each way is used only if it is configured.
 */
import { chmod, rename, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Config } from '../../model/config/config.ts';
import { getMetricsEndpoint, type MetricsEndpoint } from '../../model/config/metrics-endpoint.ts';
import { EXPOSITION_TYPE } from '../../model/status/prometheus-format.ts';
import type { Journal } from '../runtime/journal.ts';

/** How often the exported metrics are refreshed. The value is a common Prometheus scrape interval. */
const REFRESH_INTERVAL_MS = 15_000;

interface Stored {
  readonly self: string;
  readonly config: Config;
}

export interface MetricsExporterOptions {
  readonly journal: Journal;
  readonly stored: () => Stored | null;
  readonly text: () => string;
}

export class MetricsExporter {
  readonly #options: MetricsExporterOptions;
  readonly #timer: NodeJS.Timeout;
  #server: Server | undefined;
  #listenKey = '';
  #writtenPath: string | null = null;
  #queue = Promise.resolve();
  #loggedErrors = new Set<string>();

  constructor(options: MetricsExporterOptions) {
    this.#options = options;
    this.#timer = setInterval(() => void this.refresh(), REFRESH_INTERVAL_MS).unref();
  }

  /**
   * Applies the current metrics configuration and rewrites the textfile for node_exporter. The promise never rejects.
   * Instead, each error is logged once.
   */
  refresh(): Promise<void> {
    return this.#enqueue(this.#options.stored());
  }

  stop(): Promise<void> {
    clearInterval(this.#timer);
    return this.#enqueue(null);
  }

  #enqueue(stored: Stored | null): Promise<void> {
    this.#queue = this.#queue.then(() => this.#refresh(stored));
    return this.#queue;
  }

  async #refresh(stored: Stored | null): Promise<void> {
    const wanted = stored?.config.metrics ?? null;
    const failed = new Set<string>();
    const collectError = (prefix: string) => (error: unknown) =>
      void failed.add(`${prefix}: ${(error as Error).message}`);
    await this.#listen(stored === null ? null : getMetricsEndpoint(stored.config, stored.self)).catch(
      collectError('cannot listen on the metrics port'),
    );
    if (wanted?.textfile !== this.#writtenPath)
      await this.#removeTextfile().catch(collectError('cannot remove the old metrics textfile'));
    if (wanted?.textfile != null)
      await this.#writeTextfile(wanted.textfile).catch(collectError('cannot write the metrics textfile'));
    for (const message of failed)
      if (!this.#loggedErrors.has(message)) this.#options.journal.log('error', 'agent.metrics_export_failed', message);
    this.#loggedErrors = failed;
  }

  /** Removes the textfile, because node_exporter would otherwise keep exporting its stale values. */
  async #removeTextfile(): Promise<void> {
    if (this.#writtenPath !== null) await rm(this.#writtenPath, { force: true });
    this.#writtenPath = null;
  }

  async #listen(endpoint: MetricsEndpoint | null): Promise<void> {
    const text = JSON.stringify(endpoint);
    if (text === this.#listenKey) return;
    const before = this.#server;
    this.#server = undefined;
    this.#listenKey = '';
    if (before !== undefined) {
      before.closeAllConnections();
      await new Promise((resolve) => before.close(resolve));
    }
    if (endpoint !== null) this.#server = await startServer(endpoint, (...args) => this.#handleRequest(...args));
    this.#listenKey = text;
  }

  #handleRequest({ method, url }: IncomingMessage, response: ServerResponse): void {
    const isMetricsRequest = method === 'GET' && url?.split('?')[0] === '/metrics';
    const body = isMetricsRequest ? this.#options.text() : 'GET /metrics\n';
    response
      .writeHead(isMetricsRequest ? 200 : 404, { 'Content-Type': isMetricsRequest ? EXPOSITION_TYPE : 'text/plain' })
      .end(body);
  }

  /** Writes the file atomically and makes it world-readable. */
  async #writeTextfile(path: string): Promise<void> {
    const temporaryPath = `${path}.new`;
    try {
      await writeFile(temporaryPath, this.#options.text());
      await chmod(temporaryPath, 0o644);
      await rename(temporaryPath, path);
      this.#writtenPath = path;
    } catch (error) {
      await rm(temporaryPath, { force: true }).catch(() => undefined);
      throw error;
    }
  }
}

async function startServer(
  { address, port }: MetricsEndpoint,
  handler: (request: IncomingMessage, response: ServerResponse) => void,
): Promise<Server> {
  const server = createServer({ headersTimeout: 5_000, requestTimeout: 10_000, keepAlive: false }, handler);
  server.maxConnections = 16;
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, () => resolve());
  });
  server.unref();
  return server;
}
