/**
 * Builds the table of failing checks for `lvsctl status`. The table explains why a realserver receives no traffic. Does
 * no I/O.
 */

import { formatDestinationLabel } from '../destination-label.ts';
import { formatCount } from '../input-limits.ts';
import { mergeRepeats } from '../repeated-lines.ts';
import { type DirectorView, isRead } from './director-view.ts';
import { formatUtcTime } from './drain.ts';

/**
 * Builds the rows of the table, starting with the header row. Each row shows a failing health check, the directors on
 * which it fails, and when the failure began.
 */
export function buildFailingCheckRows(views: readonly DirectorView[]): string[][] {
  const responding = views.filter(isRead).map(({ director, state }) => ({ director, checks: state.checks }));
  const failing = responding.flatMap(({ director, checks }) =>
    checks.filter(({ verdict }) => verdict === 'down').map((check) => ({ director, check })),
  );
  const groups = Map.groupBy(failing, ({ check: { realserver, port, service, check } }) =>
    JSON.stringify([realserver, port, service, check]),
  );
  const rows = [...groups.values()].map((entries) => {
    const { check } = entries.reduce((first, item) => (item.check.since < first.check.since ? item : first));
    const at =
      entries.length === responding.length ? 'all directors' : entries.map(({ director }) => director).join(', ');
    return [
      formatDestinationLabel(check),
      check.service,
      at,
      formatUtcTime(check.since),
      check.check,
      check.lastError ?? '',
    ];
  });
  const merged = mergeRepeats(
    rows,
    ([realserver, , at, , check]) => JSON.stringify([realserver, at, check?.replace(/:\d+\b/, '')]),
    (first, all) => first.with(1, `${first[1]} and ${formatCount(all.length - 1)} more`),
  );
  return [['Realserver', 'Service', 'Down on', 'Since (UTC)', 'Check', 'Last error'], ...merged];
}
