/** Builds the view of a director that can serve. Each part of `changes` is merged into that part of the view. */
export function createView({ checks, table, vrrp, peers, nowMs = 0, stored = null, ...changes } = {}) {
  return {
    nowMs,
    wallMs: nowMs + 1_700_000_000_000,
    stored,
    checks: {
      awaitsFirstResults: false,
      failsAll: false,
      overdueMs: 0,
      getReachability: () => 'well',
      hasLostQuorum: () => false,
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
    vrrp: { isConnected: true, isAlive: true, hasReported: true, instances: [], unproven: new Set(), ...vrrp },
    peers: { confirmed: stored, all: [], withOtherLists: [], startedMs: null, outdated: null, ...peers },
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
