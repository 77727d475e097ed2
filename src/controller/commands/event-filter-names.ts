/** Checks the names that `lvsctl events` filters by, because a typo would otherwise look like a quiet cluster. */
import type { Config } from '../../model/config/config.ts';
import { suggestName } from '../../model/config/suggest-name.ts';
import type { AgentEvent } from '../../model/status/event.ts';
import type { EventFilter } from '../../model/status/filter-and-sort-events.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';

const KINDS = ['instance', 'service', 'realserver'] as const;

/**
 * Accepts a name that is in the topology or in a stored event, so that the events of a removed host can still be shown.
 * @param readEvents - called only if the topology lacks a name
 * @throws Failure (bad input) that lists all unknown names
 */
export async function requireKnownNames(
  config: Config,
  filter: Pick<EventFilter, (typeof KINDS)[number]>,
  readEvents: () => Promise<readonly Pick<AgentEvent, 'fields'>[]>,
): Promise<void> {
  const items = { instance: config.instances, service: config.services, realserver: config.realservers };
  const missing = KINDS.flatMap((kind) => {
    const [name, known] = [filter[kind], items[kind].map((item) => item.name)];
    return name === null || known.includes(name) ? [] : [{ kind, name, known }];
  });
  const events = missing.length === 0 ? [] : await readEvents();
  const unknown = missing.filter(({ kind, name }) => !events.some(({ fields }) => fields[kind] === name));
  if (unknown.length === 0) return;
  const problems = unknown.map(({ kind, name, known }) => {
    const suggestion = suggestName(name, known);
    return `--${kind}: unknown ${kind} '${name}'${suggestion === null ? '' : `; did you mean ${suggestion}?`}`;
  });
  const hints = unknown.map(({ kind, known }) => `known ${kind}s: ${known.join(', ') || 'none'}`);
  throw new Failure(EXIT.badInput, problems.join('\n  '), hints);
}
