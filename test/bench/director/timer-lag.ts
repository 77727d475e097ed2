/**
 * How late the VRRP process's loop is, by its own measure: every new connection is greeted with a report, and with adverts
 * every 100 ms a look every 50 ms sees each of its deadlines.
 */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { FromVrrp } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { median } from '../statistics.ts';

const POLL_INTERVAL_MS = 50;

export interface TimerLag {
  readonly samples: number;
  readonly medianMs: number;
  readonly worstMs: number;
}

type Report = Extract<FromVrrp, { type: 'report' }>;

/** What it says of itself now. Rejects when it does not listen, or says nothing in 5 s. */
export function fetchVrrpReport(socketPath: string): Promise<Report> {
  return new Promise((resolve, reject) => {
    const socket = connect(socketPath).setEncoding('utf8').setTimeout(5_000);
    let text = '';
    socket.on('data', (part: string) => {
      text += part;
      const line = text.slice(0, text.indexOf('\n') + 1);
      if (line === '') return;
      socket.destroy();
      resolve(JSON.parse(line) as Report);
    });
    socket.on('timeout', () => socket.destroy(new Error('the VRRP process says nothing')));
    socket.on('error', reject);
  });
}

export class TimerLagMonitor {
  readonly #path: string;
  #samples: number[] = [];
  #isStopped = false;
  #worstBefore = Number.NaN;
  #worst = 0;
  readonly #polling: Promise<void>;

  /** Looks until {@link end}. */
  constructor(socketPath: string) {
    this.#path = socketPath;
    this.#polling = this.#poll();
  }

  async end(): Promise<TimerLag> {
    this.#isStopped = true;
    await this.#polling;
    return summarizeTimerLag(this.#samples, this.#worstBefore, this.#worst);
  }

  async #poll(): Promise<void> {
    while (!this.#isStopped) {
      const { last, worst } = (await fetchVrrpReport(this.#path)).latenessMs;
      if (Number.isNaN(this.#worstBefore)) this.#worstBefore = worst;
      this.#worst = worst;
      this.#samples.push(last);
      await sleep(POLL_INTERVAL_MS);
    }
  }
}

/** A look may miss a deadline, the worst since the start of the process misses none: it counts when it has grown. */
export function summarizeTimerLag(last: readonly number[], worstBeforeMs: number, worstMs: number): TimerLag {
  const worstSample = Math.max(...last);
  return {
    samples: last.length,
    medianMs: median(last),
    worstMs: worstMs > worstBeforeMs ? Math.max(worstMs, worstSample) : worstSample,
  };
}
