/** The stories that the manual lists as limits of the promises. The search counts them, but does not fail. */

const LIMITS = {
  'a sync group without services keeps a MASTER with a faulty port': ({ settings, faults }, { promise }) =>
    promise === 2 &&
    settings.kind === 'sync-group' &&
    settings.hasServices === false &&
    faults.some(({ type, traffic }) => type === 'cut' && ['eth1', 'eth2', 'everything'].includes(traffic)),
};

export function findLimit(story, broken) {
  return Object.keys(LIMITS).find((name) => LIMITS[name](story, broken));
}
