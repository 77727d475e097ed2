export const WELL = { quorum: 'confirmed', isWell: true, isFailOpen: false, isEmpty: false, windowMs: 11_000 };
export const POOR = { ...WELL, isWell: false };
export const NO_QUORUM = { ...POOR, quorum: 'lost', isEmpty: true };

/** Builds the view of a director that can serve. Each part of `changes` is merged into that part of the view. */
export function createView({ checks, table, vrrp, peers, nowMs = 0, stored = null, ...changes } = {}) {
  const wallMs = nowMs + 1_700_000_000_000;
  return {
    nowMs,
    wallMs,
    stored,
    isOnTrial: false,
    checks: {
      awaitsFirstResults: false,
      failsAll: false,
      overdueMs: 0,
      getRating: () => WELL,
      ...checks,
    },
    table: {
      entries: [],
      reconciledMs: nowMs,
      errorsSinceMs: null,
      programmedSinceMs: 0,
      hasMarks: true,
      hearsSync: true,
      ...table,
    },
    blocks: { isPending: false },
    stoppedServices: new Map(),
    vrrp: {
      isConnected: true,
      isAlive: true,
      reported: { atMs: nowMs, wallMs },
      instances: [],
      unproven: new Set(),
      doubts: new Map(),
      severed: new Set(),
      unreached: new Map(),
      ...vrrp,
    },
    peers: {
      activated: stored,
      toldGeneration: stored?.generation ?? 0,
      all: [],
      withOtherLists: [],
      startedMs: null,
      outdated: null,
      ...peers,
    },
    resync: { isUnderWay: undefined },
    ...changes,
  };
}

/** Like the supervisor's view, this one is up to date at each read. */
export function createLiveView(readChanges) {
  const view = {};
  for (const part of Object.keys(createView()))
    Object.defineProperty(view, part, { enumerable: true, get: () => createView(readChanges())[part] });
  return view;
}

/** The facts of a director that nothing holds back. */
export const FREE = { isHeld: () => false, isIgnored: () => false, hasConnections: () => false };
