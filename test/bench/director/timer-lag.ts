/**
 * Samples the timer lag that the VRRP process measures for itself. The process sends a report to every new connection.
 * With advertisements every 100 ms, polling every 50 ms covers each timer deadline.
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

/** Fetches the current report. Rejects if the process is not listening or sends nothing within 5 s. */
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
    socket.on('timeout', () => socket.destroy(new Error('the VRRP process sent no report within 5 s')));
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

  /** Starts polling, which continues until {@link end} is called. */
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

/** Polling can miss a deadline, so the maximum since process start is also used if it grew during the measurement. */
export function summarizeTimerLag(last: readonly number[], worstBeforeMs: number, worstMs: number): TimerLag {
  const worstSample = Math.max(...last);
  return {
    samples: last.length,
    medianMs: median(last),
    worstMs: worstMs > worstBeforeMs ? Math.max(worstMs, worstSample) : worstSample,
  };
}
