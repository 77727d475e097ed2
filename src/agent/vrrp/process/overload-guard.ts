/**
 * Detects that the VRRP process cannot keep up, and gives up real-time priority for that time. A real-time process that
 * is always busy keeps sshd and the supervisor off its CPU, and gains nothing, because it is late anyway.
 */
import type { Log } from './journal-log.ts';

/**
 * The process is overloaded when it reaches both shares in several checks in a row. It is also busy while it sleeps in
 * the kernel, for example to bring interfaces down, but that ends by itself and leaves the CPU to others.
 */
const OVERLOAD = { busyShare: 0.75, cpuShare: 0.5, checks: 3 };
const RECOVERY = { busyShare: 0.5, checks: 10 };

export interface Load {
  /** The share of the time in which the event loop was not waiting for input. */
  readonly busyShare: number;
  /** CPU time as a share of one core. */
  readonly cpuShare: number;
}

export interface OverloadGuardOptions {
  readonly log: Log;
  /** Returns the load since the last call. */
  readonly measureLoad: () => Load;
  /**
   * Switches between the priority that the process started with and normal priority.
   * @returns the error, if any
   */
  readonly setRealtime: (isOn: boolean) => string | undefined;
}

export class OverloadGuard {
  readonly #options: OverloadGuardOptions;
  #isOverloaded = false;
  /** The number of checks in a row that contradict `#isOverloaded`. */
  #streak = 0;

  constructor(options: OverloadGuardOptions) {
    this.#options = options;
  }

  get isOverloaded(): boolean {
    return this.#isOverloaded;
  }

  /** Call this once a second. */
  check(): void {
    const { log, measureLoad, setRealtime } = this.#options;
    const { busyShare, cpuShare } = measureLoad();
    const isHigh = busyShare >= OVERLOAD.busyShare && cpuShare >= OVERLOAD.cpuShare;
    const contradicts = this.#isOverloaded ? busyShare < RECOVERY.busyShare : isHigh;
    this.#streak = contradicts ? this.#streak + 1 : 0;
    if (this.#streak < (this.#isOverloaded ? RECOVERY : OVERLOAD).checks) return;
    this.#streak = 0;
    this.#isOverloaded = !this.#isOverloaded;
    const fields = { busyPercent: Math.round(busyShare * 100), cpuPercent: Math.round(cpuShare * 100) };
    if (this.#isOverloaded) log('error', 'the VRRP process is overloaded; running at normal priority', fields);
    else log('notice', 'the VRRP process is no longer overloaded', fields);
    const error = setRealtime(!this.#isOverloaded);
    if (error !== undefined) log('error', 'cannot change the priority of the VRRP process', { error });
  }
}

export function createLoadMeter(): () => Load {
  let [loop, cpu] = [performance.eventLoopUtilization(), process.cpuUsage()];
  return () => {
    const [{ active, idle, utilization }, { user, system }] = [
      performance.eventLoopUtilization(loop),
      process.cpuUsage(cpu),
    ];
    [loop, cpu] = [performance.eventLoopUtilization(), process.cpuUsage()];
    return { busyShare: utilization, cpuShare: (user + system) / 1000 / (active + idle) };
  };
}
