/**
 * Checks names that refer to other sections of the topology. The check runs on the unvalidated YAML tree. If one entry
 * has both an invalid value and an unknown name, both errors can therefore be reported.
 */

import { listFirst } from '../../repeated-lines.ts';
import { createNodeError, findClosestNode, listSectionNames, type Raw } from '../parser/yaml-node-tree.ts';
import { PER_DIRECTOR_KEYS } from '../schema/topology.ts';
import { suggestName } from '../suggest-name.ts';
import { type RawProblem, sortFindings } from '../validation-problem.ts';

interface Reference {
  /**
   * The key path at which the names appear. `*` matches any key. List indexes are not part of the path. If a list item
   * is a mapping, its `name` value is checked.
   */
  readonly path: readonly string[];
  readonly sections: readonly string[];
  readonly noun: string;
  /** True if the referenced names are the keys of a mapping instead of the items of a list. */
  readonly keys?: true;
}

const REFERENCES: readonly Reference[] = [
  { path: ['groups', '*'], sections: ['realservers'], noun: 'realserver' },
  { path: ['vrrp', '*', 'prefer'], sections: ['directors'], noun: 'director' },
  { path: ['vrrp', '*', 'priority'], sections: ['directors'], noun: 'director', keys: true },
  { path: ['vrrp', '*', 'track', 'scripts'], sections: ['scripts'], noun: 'script' },
  { path: ['vrrp', '*', 'track', 'services'], sections: ['services'], noun: 'service' },
  ...Object.keys(PER_DIRECTOR_KEYS).map(
    (section): Reference => ({
      path: [section, '*', 'per_director'],
      sections: ['directors'],
      noun: 'director',
      keys: true,
    }),
  ),
  { path: ['sync_groups', '*'], sections: ['vrrp'], noun: 'instance' },
  { path: ['sync_groups', '*', 'members'], sections: ['vrrp'], noun: 'instance' },
  { path: ['sync_groups', '*', 'track', 'scripts'], sections: ['scripts'], noun: 'script' },
  { path: ['sync_groups', '*', 'track', 'services'], sections: ['services'], noun: 'service' },
  { path: ['bgp', 'announce', '*', 'track', 'scripts'], sections: ['scripts'], noun: 'script' },
  { path: ['services', '*', 'shares'], sections: ['realservers', 'groups'], noun: 'realserver or group', keys: true },
  { path: ['services', '*', 'realservers'], sections: ['realservers', 'groups'], noun: 'realserver or group' },
];

/** Reports undefined names, and groups that have the same name as a realserver. */
export function findNameErrors(root: Raw): RawProblem[] {
  const unknown = REFERENCES.filter(({ sections }) => !sections.some((section) => isMisspelt(section, root))).flatMap(
    (reference) => {
      const known = new Set(reference.sections.flatMap((section) => listSectionNames(root, section)));
      const report = createNameReporter(reference.noun, known);
      return findNodesAt(root, reference.path).flatMap((raw) => checkReference(raw, reference, known, report));
    },
  );
  return sortFindings([...unknown, ...findGroupNameConflicts(root)]);
}

/**
 * Whether a topology section is missing, but a top-level key with a similar name exists. Such a typing error has
 * already been reported, so references to names in the missing section are not reported as additional errors.
 */
function isMisspelt(section: string, root: Raw): boolean {
  return root.kind === 'map' && !root.entries.has(section) && suggestName(section, root.entries.keys()) !== null;
}

function findNodesAt(raw: Raw, path: readonly string[]): Raw[] {
  const [step, ...rest] = path;
  if (step === undefined) return [raw];
  if (raw.kind !== 'map') return [];
  const children =
    step === '*' ? [...raw.entries.values()] : [raw.entries.get(step)].filter((candidate) => candidate !== undefined);
  return children.flatMap((child) => findNodesAt(child, rest));
}

function checkReference(raw: Raw, { keys }: Reference, known: ReadonlySet<string>, report: NameReporter): RawProblem[] {
  if (keys !== undefined) {
    const entries = raw.kind === 'map' ? [...raw.entries] : [];
    return entries
      .filter(([name]) => !known.has(name))
      .map(([name, child]) => report({ ...child, position: child.keyPosition ?? child.position }, name));
  }
  const items = raw.kind === 'list' ? raw.items : [raw];
  return items.flatMap((item) => {
    const named = item.kind === 'map' ? item.entries.get('name') : item;
    if (named?.kind !== 'scalar' || named.value === null || known.has(named.source)) return [];
    return [report(named, named.source)];
  });
}

type NameReporter = (raw: Raw, name: string) => RawProblem;

const MAX_LISTED_NAMES = 30;
/** A suggestion compares the name with every known name, which takes minutes for thousands of both. */
const MAX_COMPARISONS = 200_000;

function createNameReporter(noun: string, known: ReadonlySet<string>): NameReporter {
  const listed = listFirst([...known], MAX_LISTED_NAMES);
  const expected = known.size === 0 ? `a defined ${noun}, but the topology defines none` : `one of ${listed}`;
  let comparisons = 0;
  return (raw, name) => {
    comparisons += known.size;
    const suggestion = comparisons > MAX_COMPARISONS ? null : suggestName(name, known);
    return createNodeError(raw, `unknown ${noun} '${name}'`, expected, suggestion);
  };
}

function findGroupNameConflicts(root: Raw): RawProblem[] {
  const realservers = new Set(listSectionNames(root, 'realservers'));
  return listSectionNames(root, 'groups')
    .filter((group) => realservers.has(group))
    .map((group) => {
      const raw = findClosestNode(root, ['groups', group]);
      const at = { ...raw, position: raw.keyPosition ?? raw.position };
      return createNodeError(
        at,
        `the group name '${group}' is already used by a realserver`,
        'a group name that no realserver has',
      );
    });
}
