/** Polls the runs of this machine, and those that other machines have stored on the directors. */
import type { SharedRun } from '../../../model/status/run-summary.ts';
import { readRuns } from '../../output/command-progress-log.ts';
import type { LiveDirector } from '../../reach/director-state-stream.ts';
import { readSharedRuns } from '../../reach/shared-runs.ts';
import { mergeRuns } from '../../tui/data/command-progress-per-host.ts';
import type { Store } from '../../tui/state/store.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';

const POLL_INTERVAL_MS = 1_000;
/** The other views only name a running command in their header. */
const POLLS_PER_HEADER_UPDATE = 5;

/** @returns the function that ends the polling */
export function startRunPoller(store: Store, directors: readonly LiveDirector[]): () => void {
  const shared = new Map<LiveDirector, readonly SharedRun[]>();
  const busy = new Set<LiveDirector>();
  const operator = getOperatorId();
  const isOpen = (): boolean => store.model().ui.place.view === 'runs';
  const show = (): void => {
    const runs = mergeRuns(isOpen() ? readRuns() : [], operator, [...shared.values()].flat());
    if (JSON.stringify(runs) !== JSON.stringify(store.model().runs)) store.set({ runs });
  };
  const poll = async (director: LiveDirector): Promise<void> => {
    if (busy.has(director)) return;
    busy.add(director);
    const runs = director.connection && (await readSharedRuns(director.connection).catch(() => null));
    busy.delete(director);
    shared.set(director, runs ?? (shared.get(director) ?? []).map((run) => ({ ...run, isSilent: true })));
  };
  let count = 0;
  const timer = setInterval(() => {
    if (isOpen() || ++count % POLLS_PER_HEADER_UPDATE === 2) for (const director of directors) void poll(director);
    show();
  }, POLL_INTERVAL_MS);
  return () => clearInterval(timer);
}
