/** Result types of the IPVS benchmark, which runs inside a virtual machine. */
import type { TimerLag } from '../director/timer-lag.ts';

/** Wall time, and the user and system CPU time of this process. */
export interface Timing {
  readonly wallMs: number;
  readonly cpuMs: number;
}

export interface IpvsRound {
  /** Programming the whole table with plain netlink requests. */
  readonly program: Timing;
  /** Programming it with the agent's reconciler: read, compare, save ownership, send, and read again. */
  readonly reconcile: Timing;
  /** Reconciliations that find nothing to change. */
  readonly unchanged: readonly Timing[];
  /** `ipvsadm -R` of the same table. */
  readonly restoreMs: number;
  /** The reconciler and `ipvsadm -R` with a newly loaded module. The other figures are from after a flush. */
  readonly fresh: { readonly reconcileMs: number; readonly restoreMs: number };
  /** Whether `ipvsadm -R` produced the same table, according to `ipvsadm -S`. */
  readonly isEqual: boolean;
  /** Number of services plus destinations. */
  readonly lines: number;
}

/** Results for one service with thousands of realservers. */
export interface BigService {
  readonly realservers: number;
  readonly program: Timing;
  readonly read: Timing;
  readonly unchanged: Timing;
  readonly oneWeight: Timing;
  readonly restoreMs: number;
  readonly isRight: boolean;
}

/** Results for the supervisor and the VRRP process running with the same table. */
export interface AgentResults {
  /** Time from the start of the supervisor until the table is complete. */
  readonly startMs: number;
  /** Time to restore the table after an external flush. */
  readonly repairMs: number;
  /** CPU time per second of the supervisor, which reconciles once per second with nothing to change. */
  readonly cpuMsASecond: number;
  readonly memoryMb: number;
  /** Baseline timer lag of the VRRP process, without a supervisor. */
  readonly lateQuiet: TimerLag;
  readonly lateProgramming: TimerLag;
  readonly lateSteady: TimerLag;
  readonly lateRepairing: TimerLag;
}

export interface IpvsResults {
  readonly rounds: readonly IpvsRound[];
  readonly big: BigService | null;
  readonly served: AgentResults | null;
}
