/** Parses a topology, with the files that it extends and includes, into one YAML tree. The caller reads the files. */

import { describeLimit, formatByteLimit, INPUT_LIMITS } from '../../input-limits.ts';
import { getParentFolder, resolveFilePath } from '../file-path.ts';
import { findOversizedGlob, isGlob } from '../glob-pattern.ts';
import { parseYamlDocument } from '../parser/yaml-document.ts';
import { createNodeError, type Raw, type RawMap } from '../parser/yaml-node-tree.ts';
import { YamlSizeGuard } from '../parser/yaml-size.ts';
import { extendedPath, includePattern } from '../schema/include.ts';
import { warnOfPastedCharacters } from '../text/pasted-characters.ts';
import { TopologyOutline } from '../topology-outline.ts';
import {
  createErrorAt,
  findPosition,
  hasTooManyErrors,
  type Position,
  type RawProblem,
} from '../validation-problem.ts';
import { mergeTopologyFiles, omitExtensionKeys, overrideValues } from './merge-files.ts';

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
  /** The merged tree without `extends`, `include` and `x-` keys, or null if the files have errors. */
  readonly root: Raw | null;
  readonly findings: readonly RawProblem[];
  readonly hasOtherFiles: boolean;
  /** The names of the files that the main file extends, directly or through others. */
  readonly extendedFiles: readonly string[];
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
  readonly #extendedFiles: string[] = [];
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
    const hasOtherFiles = root?.kind === 'map' && (root.entries.has('include') || root.entries.has('extends'));
    const merged = root?.kind === 'map' ? this.#combine(root, [main]) : root;
    const findings = this.#findings;
    const hasErrors = findings.some(({ severity }) => severity === 'error');
    return { root: hasErrors ? null : merged, findings, hasOtherFiles, extendedFiles: this.#extendedFiles };
  }

  /** @param chain - the files that lead to `root`, from the main file to its own */
  #combine(root: RawMap, chain: readonly TopologyFile[]): RawMap {
    // The extended file is read first, so that a glob of this file does not include it too.
    const base = this.#readBase(root.entries.get('extends'), chain);
    const own = mergeTopologyFiles(root, this.#listRoots(root, chain), this.#name, this.#findings);
    if (base === undefined) return own;
    this.#findings.push(...warnOfSharedName(base, own));
    return { ...own, entries: overrideValues(base, own, this.#findings).entries };
  }

  #readBase(item: Raw | undefined, chain: readonly TopologyFile[]): RawMap | undefined {
    const [file] = item === undefined ? [] : this.#load(item, chain, 'extend');
    if (item === undefined || file === undefined) return undefined;
    const before = this.#findings.length;
    const root = this.#parseMapping(file, 'an extended file');
    if (root === undefined && this.#findings.length === before)
      this.#findings.push(createNodeError(item, `cannot extend ${file.name}: the file is empty`, null));
    if (root === undefined) return undefined;
    this.#extendedFiles.push(this.#getName(file.path));
    return this.#combine(root, [...chain, file]);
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

  #parseMapping(file: TopologyFile, kind: string): RawMap | undefined {
    const root = this.#isPastLimit ? null : this.#parse(file);
    if (root === null || root.kind === 'map') return root ?? undefined;
    this.#findings.push(createNodeError(root, `${kind} must be a mapping`, 'sections such as `services`'));
    return undefined;
  }

  /** Returns the tree of the last file of `chain`, followed by those of the files that it includes. */
  #listRoots(root: RawMap, chain: readonly TopologyFile[]): RawMap[] {
    const include = root.entries.get('include');
    const items = include?.kind === 'list' ? include.items : [include ?? []].flat();
    // All files are measured before any is parsed, so that a topology past a limit is refused quickly.
    const found = items.flatMap((item) => this.#load(item, chain, 'include'));
    const included = found.flatMap((file) => {
      const child = this.#parseMapping(file, 'an included file');
      const extension = child?.entries.get('extends');
      if (extension !== undefined)
        this.#findings.push(createNodeError(extension, 'an included file cannot extend a file', '`include`'));
      return child === undefined ? [] : this.#listRoots(child, [...chain, file]);
    });
    return [rebasePaths(omitExtensionKeys(root), getParentFolder(chain.at(-1)?.path ?? '')), ...included];
  }

  #load(item: Raw, chain: readonly TopologyFile[], verb: 'include' | 'extend'): TopologyFile[] {
    if (this.#isPastLimit || hasTooManyErrors(this.#findings)) return [];
    const pattern = (verb === 'include' ? includePattern : extendedPath).parse(item, this.#findings);
    if (pattern === undefined) return [];
    const refuse = (reason: string): [] => {
      this.#findings.push(createNodeError(item, `cannot ${verb} ${pattern}: ${reason}`, null));
      return [];
    };
    const files = this.#files;
    if (files === undefined) return refuse(`only a topology file can ${verb} other files`);
    const obstacle = findPatternProblem(pattern, verb, chain.length);
    if (obstacle !== undefined) return refuse(obstacle);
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
      return refuse(`the files ${verb} each other: ${names.join(' -> ')}`);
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

function findPatternProblem(pattern: string, verb: 'include' | 'extend', depth: number): string | undefined {
  if (depth > INPUT_LIMITS.nesting) return describeLimit(INPUT_LIMITS.nesting, 'levels of includes');
  return verb === 'extend' && isGlob(pattern) ? 'name one file, without a glob' : findOversizedGlob(pattern);
}

/** The name is how lvsctl tells whose hosts it changes, so each environment needs its own. */
function warnOfSharedName(base: RawMap, own: RawMap): RawProblem[] {
  const directors = own.entries.get('directors');
  if (directors === undefined || own.entries.has('cluster') || !base.entries.has('cluster')) return [];
  const message = 'this file changes the directors, but keeps the cluster name of the topology that it extends';
  const at = { ...directors, position: directors.keyPosition ?? directors.position };
  return [{ ...createNodeError(at, message, 'a `cluster` key in this file'), severity: 'warning' }];
}

/** The keys that name a file on the operator's machine. Paths on the hosts are always absolute. */
const PATH_KEY = /^inventory(?:\[\d+\])?$|^(?:(?:directors|realservers|groups)\..+\.)?ssh\.identity$/;

/** @param folder - the folder of the file, relative to that of the main file */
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
