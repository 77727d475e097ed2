/** Parses a topology and the files that it includes into one YAML tree. The caller supplies the access to files. */

import { describeLimit, formatByteLimit, INPUT_LIMITS } from '../../input-limits.ts';
import { getParentFolder, resolveFilePath } from '../file-path.ts';
import { parseYamlDocument } from '../parser/yaml-document.ts';
import { createNodeError, type Raw, type RawMap } from '../parser/yaml-node-tree.ts';
import { YamlSizeGuard } from '../parser/yaml-size.ts';
import { includePattern } from '../schema/include.ts';
import { warnOfPastedCharacters } from '../text/pasted-characters.ts';
import { TopologyOutline } from '../topology-outline.ts';
import { createErrorAt, findPosition, type Position, type RawProblem } from '../validation-problem.ts';
import { mergeTopologyFiles, omitExtensionKeys } from './merge-files.ts';

export interface FileProblem {
  readonly message: string;
  /** The place in the file, if the problem has one. */
  readonly position?: Position;
}

/** Paths are absolute, start with `~`, or are relative to the folder of the main file. */
export interface IncludedFiles {
  /** Returns the files that a path or glob matches. `pattern` is relative to `folder`. */
  find(pattern: string, folder: string): readonly string[] | FileProblem;
  /** Returns the same text for all paths of one file. The empty path is the main file. */
  identify(path: string): string;
  read(path: string): string | FileProblem;
}

export interface TopologyTree {
  /** The merged tree without `include` and `x-` keys, or null if the files have errors. */
  readonly root: Raw | null;
  readonly findings: readonly RawProblem[];
  readonly hasIncludes: boolean;
}

interface TopologyFile {
  /** The path as {@link IncludedFiles} takes it. */
  readonly path: string;
  /** The name in messages. The positions of the main file have none. */
  readonly name: string | undefined;
  readonly text: string;
}

/** @param name - the name of the main file in messages */
export function readTopologyTree(text: string, name: string, files: IncludedFiles | undefined): TopologyTree {
  return new TreeReader(name, files).read(text);
}

class TreeReader {
  readonly #name: string;
  readonly #files: IncludedFiles | undefined;
  readonly #guard = new YamlSizeGuard();
  readonly #outline = new TopologyOutline();
  readonly #findings: RawProblem[] = [];
  readonly #roots: RawMap[] = [];
  /** The identities of the files that were read. A file that two patterns match is included once. */
  readonly #seen = new Set<string>();
  #length = 0;
  #isPastLimit = false;

  constructor(name: string, files: IncludedFiles | undefined) {
    this.#name = name;
    this.#files = files;
  }

  read(text: string): TopologyTree {
    const main = { path: '', name: undefined, text };
    const root = this.#measure(main) ? this.#parse(main) : null;
    const hasIncludes = root?.kind === 'map' && root.entries.has('include');
    if (root?.kind === 'map') this.#add(root, main, []);
    const merged = root?.kind === 'map' ? mergeTopologyFiles(root, this.#roots, this.#name, this.#findings) : root;
    const hasErrors = this.#findings.some(({ severity }) => severity === 'error');
    return { root: hasErrors ? null : merged, findings: this.#findings, hasIncludes };
  }

  /** Returns whether the files so far are within the limits. */
  #measure({ name, text }: TopologyFile): boolean {
    this.#length += text.length;
    const message = `the topology is larger than ${formatByteLimit(INPUT_LIMITS.fileBytes)}, which is the limit`;
    const exceeded =
      this.#length > INPUT_LIMITS.fileBytes
        ? { offset: 0, message }
        : this.#guard.measure(text, this.#outline.addFile(text));
    if (exceeded === null) return true;
    this.#report(createErrorAt(findPosition(text, exceeded.offset), exceeded.message), name);
    this.#isPastLimit = true;
    return false;
  }

  #parse({ name, text }: TopologyFile): Raw | null {
    const { root, findings, isEmpty } = parseYamlDocument(text, 'core', { file: name, guard: this.#guard });
    // A site that is commented out leaves an empty file.
    if (name !== undefined && (isEmpty || (root?.kind === 'scalar' && root.value === null))) return null;
    for (const finding of findings.length > 0 ? findings : warnOfPastedCharacters(text)) this.#report(finding, name);
    this.#isPastLimit ||= this.#guard.hasTooManyValues;
    return findings.length > 0 ? null : root;
  }

  #report(finding: RawProblem, file: string | undefined): void {
    this.#findings.push(file === undefined ? finding : { ...finding, file });
  }

  /** @param parents - the files that lead to this one, starting with the main file */
  #add(root: RawMap, file: TopologyFile, parents: readonly TopologyFile[]): void {
    this.#roots.push(rebasePaths(omitExtensionKeys(root), getParentFolder(file.path)));
    const include = root.entries.get('include');
    if (include === undefined) return;
    const chain = [...parents, file];
    // All files are measured before any is parsed, so that a topology past a limit is refused quickly.
    const found = (include.kind === 'list' ? include.items : [include]).flatMap((item) => this.#load(item, chain));
    for (const child of found) {
      const childRoot = this.#isPastLimit ? null : this.#parse(child);
      if (childRoot?.kind === 'map') this.#add(childRoot, child, chain);
      else if (childRoot !== null)
        this.#findings.push(
          createNodeError(childRoot, 'an included file must be a mapping', 'sections such as `services`'),
        );
    }
  }

  #load(item: Raw, chain: readonly TopologyFile[]): TopologyFile[] {
    const pattern = includePattern.parse(item, this.#findings);
    if (pattern === undefined || this.#isPastLimit) return [];
    const refuse = (reason: string): [] => {
      this.#findings.push(createNodeError(item, `cannot include ${pattern}: ${reason}`, null));
      return [];
    };
    const files = this.#files;
    if (files === undefined) return refuse('only a topology file can include other files');
    if (chain.length > INPUT_LIMITS.nesting) return refuse(describeLimit(INPUT_LIMITS.nesting, 'levels of includes'));
    const matches = files.find(pattern, getParentFolder(chain.at(-1)?.path ?? ''));
    if ('message' in matches) return refuse(matches.message);
    if (this.#seen.size + matches.length > INPUT_LIMITS.includedFiles)
      return refuse(`the topology includes ${describeLimit(INPUT_LIMITS.includedFiles, 'files')}`);
    const open = chain.map(({ path }) => files.identify(path));
    // A glob such as *.yaml also matches the file that contains it.
    const paths = matches.filter((path) => !isGlob(pattern) || files.identify(path) !== open.at(-1)).sort();
    if (paths.length === 0) return refuse('no file matches');
    return paths.flatMap((path) => {
      if (!open.includes(files.identify(path))) return this.#readOnce(path, files, refuse);
      const names = [...chain.map(({ name }) => name ?? this.#name), this.#getName(path)];
      return refuse(`the files include each other: ${names.join(' -> ')}`);
    });
  }

  #readOnce(path: string, files: IncludedFiles, refuse: (reason: string) => []): TopologyFile[] {
    const identity = files.identify(path);
    if (this.#isPastLimit || this.#seen.has(identity)) return [];
    this.#seen.add(identity);
    const name = this.#getName(path);
    const text = files.read(path);
    if (typeof text === 'string') return [{ path, name, text }].filter((file) => this.#measure(file));
    if (text.position === undefined) return refuse(`${name}: ${text.message}`);
    this.#report(createErrorAt(text.position, text.message), name);
    return [];
  }

  #getName(path: string): string {
    return resolveFilePath(getParentFolder(this.#name), path);
  }
}

export function isGlob(pattern: string): boolean {
  return /[*?[{]/.test(pattern);
}

/** The keys that name a file on the operator's machine. Paths on the hosts are always absolute. */
const PATH_KEY = /^inventory(?:\[\d+\])?$|^(?:(?:directors|realservers)\..+\.)?ssh\.identity$/;

/** @param folder - the folder of the included file, relative to that of the main file */
function rebasePaths(root: RawMap, folder: string): RawMap {
  if (folder === '.') return root;
  return { ...root, entries: new Map([...root.entries].map(([key, child]) => [key, rebaseNode(child, folder)])) };
}

function rebaseNode(raw: Raw, folder: string): Raw {
  if (raw.kind === 'map') return rebasePaths(raw, folder);
  if (raw.kind === 'list') return { ...raw, items: raw.items.map((item) => rebaseNode(item, folder)) };
  if (raw.value === null || raw.value === '' || typeof raw.value === 'boolean') return raw;
  const secretFile = /^\$\{file:([^}]+)\}$/.exec(raw.source)?.[1];
  if (secretFile === undefined && !PATH_KEY.test(raw.path)) return raw;
  const path = resolveFilePath(folder, secretFile ?? raw.source);
  const value = secretFile === undefined ? path : `\${file:${path}}`;
  return { ...raw, value, source: value };
}
