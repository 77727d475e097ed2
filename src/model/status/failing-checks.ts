/** Checks that fail, as `status` shows them: why a realserver has no weight. Pure. */

import type { AgentState } from './agent-state.ts';
import { timeText } from './drain.ts';

interface View {
  readonly director: string;
  readonly state: AgentState | null;
}

/** Rows of cells, the head first: each check that fails somewhere, where it does, and since when. */
export function failingRows(views: readonly View[]): string[][] {
  const heard = views.flatMap(({ director, state }) => (state === null ? [] : [{ director, checks: state.checks }]));
  const failing = heard.flatMap(({ director, checks }) =>
    checks.filter(({ verdict }) => verdict === 'down').map((check) => ({ director, check })),
  );
  const subjects = Map.groupBy(failing, ({ check: { realserver, service, check } }) =>
    JSON.stringify([realserver, service, check]),
  );
  const rows = [...subjects.values()].map((told) => {
    const { check } = told.reduce((first, one) => (one.check.since < first.check.since ? one : first));
    const at = told.length === heard.length ? 'all directors' : told.map(({ director }) => director).join(', ');
    return [check.realserver, check.service, at, timeText(check.since), check.check, check.lastError ?? ''];
  });
  return [['Realserver', 'Service', 'Down at', 'Since (UTC)', 'Check', 'Last error'], ...rows];
}
