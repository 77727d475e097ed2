/** What is measured inside the virtual machine. */
import type { TimerLag } from '../director/timer-lag.ts';

/** Of this process: wall time, and processor time with what the kernel does in its name. */
export interface Timing {
  readonly wallMs: number;
  readonly cpuMs: number;
}

export interface IpvsRound {
  /** The whole table, by netlink alone. */
  readonly program: Timing;
  /** The same as the agent does it: read, compared, remembered, sent, read again. */
  readonly reconcile: Timing;
  /** Read and compared; there is nothing to send. */
  readonly unchanged: readonly Timing[];
  /** `ipvsadm -R` of the same table. */
  readonly restoreMs: number;
  /** Whether ipvsadm made the table that we made, as ipvsadm sees it. */
  readonly isEqual: boolean;
  /** Services and destinations. */
  readonly lines: number;
}

/** One service of very many realservers. */
export interface BigService {
  readonly realservers: number;
  readonly program: Timing;
  readonly read: Timing;
  readonly unchanged: Timing;
  readonly oneWeight: Timing;
  readonly restoreMs: number;
  readonly isRight: boolean;
}

/** Both processes on the table of the rounds. */
export interface AgentResults {
  /** From the supervisor's start to the whole table. */
  readonly startMs: number;
  /** From the moment that something else has emptied the table. */
  readonly repairMs: number;
  /** Of the supervisor, which compares once a second and finds nothing. */
  readonly cpuMsASecond: number;
  readonly memoryMb: number;
  /** The VRRP process without a supervisor beside it. */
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
