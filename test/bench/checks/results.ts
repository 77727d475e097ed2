/** Result types of the health check benchmark. */
import type { TimerLag } from '../director/timer-lag.ts';

export const KINDS = ['tcp', 'http'] as const;
export type Kind = (typeof KINDS)[number];
export const PEERS = ['lvs-agent', 'keepalived'] as const;
export type Peer = (typeof PEERS)[number];

/** One measurement of lvs-agent or keepalived. */
export interface CheckRound {
  readonly peer: Peer;
  readonly kind: Kind;
  /** Number of checks, as counted by the server. */
  readonly checks: number;
  readonly elapsedMs: number;
  /** User and system CPU time of all of the program's processes. */
  readonly cpuMs: number;
  readonly memoryMb: number;
  readonly late: TimerLag | null;
}

/** One measurement of the prober at a high check rate, on one core shared with the VRRP process. */
export interface RateRound {
  readonly wanted: number;
  readonly checks: number;
  readonly failed: number;
  readonly elapsedMs: number;
  readonly cpuMs: number;
  readonly lateQuiet: TimerLag;
  readonly late: TimerLag;
}
