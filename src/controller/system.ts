/** What a command uses of the operator's machine. The simulation gives each command a machine of its own. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Address } from '../model/address.ts';
import type { ReleaseBuilder } from './release/build-agent-release.ts';
import type { Connect } from './transport/ssh/connection.ts';

/** The subset of the process.stdout and process.stderr interface that lvsctl uses. */
export interface Sink {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
}

export interface ControllerSystem {
  /** Monotonic time in ms. */
  now(): number;
  /** Milliseconds since the Unix epoch. */
  wall(): number;
  /** @returns a function that cancels the timer */
  setTimer(ms: number, work: () => void): () => void;
  /** Like `AbortSignal.timeout`, it does not keep the process alive. */
  abortAfter(ms: number): AbortSignal;
  readonly out: Sink;
  readonly err: Sink;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly signals: Pick<NodeJS.EventEmitter, 'on' | 'off'>;
  /** Replaces SSH. */
  readonly connect?: Connect;
  /** Replaces the builder that needs the output of `npm run build`. */
  readonly releaseBuilder?: ReleaseBuilder;
  /** Replaces the test connection of `doctor` to a VIP. */
  readonly tryConnect?: (address: Address, port: number) => Promise<{ error: string | null; isRefused: boolean }>;
}

const REAL_SYSTEM: ControllerSystem = {
  now: () => performance.now(),
  wall: () => Date.now(),
  setTimer(ms, work) {
    const timer = setTimeout(work, ms);
    return () => clearTimeout(timer);
  },
  abortAfter: (ms) => AbortSignal.timeout(ms),
  out: process.stdout,
  err: process.stderr,
  env: process.env,
  signals: process,
};

const replacement = new AsyncLocalStorage<ControllerSystem>();

export function getSystem(): ControllerSystem {
  return replacement.getStore() ?? REAL_SYSTEM;
}

/** Runs `work`, and everything that it starts, with these parts in place of the real ones. */
export function withSystem<Result>(parts: Partial<ControllerSystem>, work: () => Result): Result {
  return replacement.run({ ...REAL_SYSTEM, ...parts }, work);
}
