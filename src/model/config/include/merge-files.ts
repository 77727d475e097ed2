/** Merges the YAML trees of a topology's files. Only `extends` lets a file change the entries of another one. */

import { createNodeError, type Raw, type RawMap } from '../parser/yaml-node-tree.ts';
import { EXTENSION_KEY } from '../schema/include.ts';
import { suggestName } from '../suggest-name.ts';
import { hasTooManyErrors, type RawProblem } from '../validation-problem.ts';

/** The sections whose keys are names that the user chooses. Each file may add entries to them. */
const NAMED_SECTIONS = ['directors', 'realservers', 'groups', 'scripts', 'vrrp', 'sync_groups', 'dns', 'services'];

/** Removes the top-level `x-` keys, which only hold anchors. */
export function omitExtensionKeys(root: RawMap): RawMap {
  return { ...root, entries: new Map([...root.entries].filter(([key]) => !EXTENSION_KEY.test(key))) };
}

/**
 * Returns one tree with the entries of all files, in the order of the files.
 * @param roots - the trees of all files, starting with that of the main file
 * @param mainName - the name of the main file in messages
 */
export function mergeTopologyFiles(
  main: RawMap,
  roots: readonly RawMap[],
  mainName: string,
  findings: RawProblem[],
): RawMap {
  const reportDuplicate = (first: Raw, second: Raw): void => {
    const { file = mainName, line, column } = first.keyPosition ?? first.position;
    const at = { ...second, position: second.keyPosition ?? second.position };
    findings.push(createNodeError(at, `already defined at ${file}:${line}:${column}`, 'a definition in only one file'));
  };
  const mergeSection = (key: string, first: Raw, others: readonly Raw[]): Raw => {
    const parts = [first, ...others];
    if (others.length === 0) return first;
    if (key === 'external_vips')
      return { ...first, kind: 'list', items: parts.flatMap((part) => (part.kind === 'list' ? part.items : [part])) };
    if (NAMED_SECTIONS.includes(key))
      return parts.find(({ kind }) => kind !== 'map') ?? mergeEntries(first, parts, reportDuplicate);
    for (const other of others) reportDuplicate(first, other);
    return first;
  };
  const sections = Map.groupBy(
    roots.flatMap(({ entries }) => [...entries].filter(([key]) => key !== 'include' && key !== 'extends')),
    ([key]) => key,
  );
  const entries = new Map<string, Raw>();
  for (const [key, found] of sections) {
    const [first, ...others] = found.map(([, section]) => section);
    if (first !== undefined) entries.set(key, mergeSection(key, first, others));
  }
  return { ...main, entries };
}

function mergeEntries(first: Raw, parts: readonly Raw[], reportDuplicate: (first: Raw, second: Raw) => void): Raw {
  const entries = new Map<string, Raw>();
  for (const [name, entry] of parts.flatMap((part) => (part.kind === 'map' ? [...part.entries] : []))) {
    const earlier = entries.get(name);
    if (earlier === undefined) entries.set(name, entry);
    else reportDuplicate(earlier, entry);
  }
  return { ...first, kind: 'map', entries };
}

/**
 * Returns `base` with the values of `own`, as in a JSON merge patch (RFC 7396). A merged mapping keeps its position in
 * `base`. A key without a value removes nothing, because that is what remains if its entries are commented out.
 */
export function overrideValues(base: RawMap, own: RawMap, findings: RawProblem[]): RawMap {
  const entries = new Map(base.entries);
  for (const [key, value] of own.entries) {
    const before = base.entries.get(key);
    if (value.kind === 'map' && before?.kind === 'map') entries.set(key, overrideValues(before, value, findings));
    else if (value.kind !== 'scalar' || value.value !== null || value.source === '') entries.set(key, value);
    else if (!entries.delete(key) && !hasTooManyErrors(findings)) {
      const at = { ...value, position: value.keyPosition ?? value.position };
      const message = `cannot remove '${key}', because the extended topology does not have it`;
      findings.push(createNodeError(at, message, null, suggestName(key, base.entries.keys())));
    }
  }
  return { ...base, entries };
}
