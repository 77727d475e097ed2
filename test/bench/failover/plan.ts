/**
 * The parameters of the failover benchmark: programs, advertisement intervals, forwarding modes, request rates and
 * faults.
 */

export const PEERS = ['lvsctl', 'keepalived'] as const;
export type PeerName = (typeof PEERS)[number];

export const MODES = ['dr', 'nat', 'tun'] as const;
export type Mode = (typeof MODES)[number];

/** `none` is the baseline: it measures the losses caused by system noise alone. */
export const FAULTS = ['none', 'crash', 'stall', 'cut', 'clean-stop', 'hand-over', 'hand-over-off'] as const;
export type FaultName = (typeof FAULTS)[number];

/** The legend printed above the results table. */
export const FAULT_DESCRIPTIONS: Readonly<Record<FaultName, string>> = {
  none: 'no fault; shows the baseline noise of this machine',
  crash: 'the MASTER loses power right after an advertisement (the worst case)',
  stall: 'the MASTER freezes for master_down + 2 s, then resumes',
  cut: 'the MASTER is disconnected from the clients, the realservers and the BACKUP for master_down + 2 s',
  'clean-stop': 'lvs-agent or keepalived is stopped on the MASTER with systemctl stop',
  'hand-over':
    'planned failover: lvsctl failover --to, or a reload of keepalived on the BACKUP with a higher priority and preemption',
  'hand-over-off': 'planned failover, then the old MASTER loses power 5 s after the takeover',
};

/** The cluster parameters, which are the same for both programs. */
export interface Setting {
  readonly mode: Mode;
  readonly advertMs: number;
  /** Whether keepalived keeps its own, larger sync messages, and so sends fewer. */
  readonly hasDefaultSync?: boolean;
}

export interface BenchPlan {
  readonly peers: readonly PeerName[];
  readonly modes: readonly Mode[];
  readonly advertsMs: readonly number[];
  /** New connections per second. */
  readonly rates: readonly number[];
  readonly faults: readonly FaultName[];
  /** Number of rounds per fault. */
  readonly runs: number;
  /** Duration of the CPU stress test for each program. 0 skips it. */
  readonly busySeconds: number;
  /** Time limit, after which no new round starts. */
  readonly withinMs: number;
  readonly json: boolean;
}

/** Takes about twelve minutes. */
export const QUICK: BenchPlan = {
  peers: PEERS,
  modes: ['dr'],
  advertsMs: [100],
  rates: [500],
  faults: FAULTS.filter((fault) => fault !== 'hand-over-off'),
  runs: 3,
  busySeconds: 60,
  withinMs: Number.POSITIVE_INFINITY,
  json: false,
};

/** All combinations for DR and NAT. Takes about three hours. */
export const FULL: BenchPlan = {
  ...QUICK,
  modes: ['dr', 'nat'],
  advertsMs: [1000, 100],
  rates: [5, 500],
  faults: FAULTS,
  runs: 3,
  busySeconds: 600,
};

/** The priorities that result from `prefer: [lb1, lb2]`. */
export const PRIORITIES = { lb1: 110, lb2: 100 } as const;
export type Director = keyof typeof PRIORITIES;

/** Returns the longer of the two directors' master_down intervals (RFC 9568 section 6.1). */
export function computeMasterDownMs(advertMs: number): number {
  return 3 * advertMs + ((256 - Math.min(...Object.values(PRIORITIES))) / 256) * advertMs;
}
