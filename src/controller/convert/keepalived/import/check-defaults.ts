/** Moves the most common timing of the imported health checks to `check_defaults`, so that the topology stays short. */
import {
  areDraftsEqual,
  type Draft,
  type Entry,
  entry,
  map,
  replaceEntries,
  toPlainValue,
} from '../../editable-yaml-tree.ts';

/** The timing keys that every imported check has. */
const TIMING_KEYS = ['interval', 'timeout', 'retries', 'retry_delay', 'rise', 'flap_damping'];

const COMMENT = "The timing that keepalived uses. lvsctl's own defaults differ.";

/** Returns the `check_defaults` section, or null if there are no checks, and the services without those values. */
export function extractCheckDefaults(services: Draft): { readonly defaults: Entry | null; readonly services: Draft } {
  const settings = listCheckSettings(services);
  const common = TIMING_KEYS.flatMap((key) => findMostCommon(settings.filter((setting) => setting.key === key)) ?? []);
  if (common.length === 0) return { defaults: null, services };
  const isDefault = (setting: Entry): boolean =>
    common.some(({ key, draft }) => key === setting.key && areDraftsEqual(draft, setting.draft));
  const redundant = new Set(settings.filter(isDefault));
  return {
    defaults: entry('check_defaults', map(...common), null, COMMENT),
    services: replaceEntries(services, (found) => (redundant.has(found) ? null : found)),
  };
}

/** Lists the entries of all checks below a node. */
function listCheckSettings(node: Draft): Entry[] {
  if (node.kind === 'value') return [];
  if (node.kind === 'list') return node.items.flatMap(({ draft }) => listCheckSettings(draft));
  return node.entries.flatMap(({ key, draft }) =>
    key === 'checks' && draft.kind === 'list'
      ? draft.items.flatMap((check) => (check.draft.kind === 'map' ? check.draft.entries : []))
      : listCheckSettings(draft),
  );
}

function findMostCommon(settings: readonly Entry[]): Entry | undefined {
  const groups = [...Map.groupBy(settings, ({ draft }) => toPlainValue(draft)).values()];
  return groups.toSorted((a, b) => b.length - a.length)[0]?.[0];
}
