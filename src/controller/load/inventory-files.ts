/** Finds and reads the files of inventories, and the group_vars and host_vars next to them, by Ansible's rules. */
import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { formatByteLimit, INPUT_LIMITS } from '../../model/input-limits.ts';
import { InventoryError } from '../inventory/inventory-error.ts';
import { enforceLimit, InventoryLimitError } from '../inventory/inventory-limits.ts';
import type { InventoryFile, VarsFolder } from '../inventory/vars-files.ts';
import { describeFileError, readTextFile } from '../read-text-file.ts';
import { isHostList } from './inventory-options.ts';

export interface InventoryFiles {
  /** The files in the order in which they are merged. */
  readonly files: readonly InventoryFile[];
  /** The folders in which group_vars and host_vars may be, in the same order. */
  readonly folders: readonly string[];
}

const IGNORED_FILES =
  /^\.|^(?:group_vars|host_vars|vars_plugins)$|~$|\.(?:pyc|pyo|swp|bak|rpm|md|txt|rst|orig|cfg|retry)$/;
const NO_FILES =
  'the folder contains no inventory file (as in Ansible, .cfg, .txt and .md files in a folder are ignored)';

/**
 * Reads the sources: files, folders and host lists.
 * @throws InventoryError or InventoryLimitError
 */
export function readInventoryFiles(sources: readonly string[]): InventoryFiles {
  const files: InventoryFile[] = [];
  const folders: string[] = [];
  let characters = 0;
  const add = (path: string): void => {
    const text = isCompiledProgram(path) ? '#!' : readText(path, /\.(?:ya?ml|json)$/.test(path) ? 'yaml' : 'ini');
    characters += text.length;
    enforceLimit('files', files.push({ path, text }));
    if (characters > INPUT_LIMITS.fileBytes)
      throw new InventoryLimitError(`the files are larger than ${formatByteLimit(INPUT_LIMITS.fileBytes)} in total`);
  };
  for (const source of sources) {
    if (isHostList(source)) {
      if (source.split(',').every((part) => /\.(?:ini|ya?ml|json)$/.test(part) && existsSync(part)))
        throw new InventoryError(`${source}: a list with commas names hosts; for several files, repeat -i`);
      files.push({ path: `-i ${source}`, text: source.split(',').join('\n'), isHostList: true });
      continue;
    }
    for (const path of listInventoryPaths(source)) add(path);
    folders.push(statPath(source).isDirectory() ? source : dirname(source));
  }
  // A folder with only group_vars is useful next to another source.
  if (files.length === 0) throw new InventoryError(`${sources.join(', ')}: ${NO_FILES}`);
  return { files, folders };
}

function* listInventoryPaths(path: string): Generator<string> {
  if (!statPath(path).isDirectory()) return yield path;
  for (const name of listFolder(path)) if (!IGNORED_FILES.test(name)) yield* listInventoryPaths(join(path, name));
}

/** Whether the file is an executable in the ELF or Mach-O format, which Ansible runs like a script. */
function isCompiledProgram(path: string): boolean {
  const stats = statPath(path);
  if (!stats.isFile() || (stats.mode & 0o111) === 0) return false;
  const start = Buffer.alloc(4);
  const descriptor = withPath(path, () => openSync(path, 'r'));
  readSync(descriptor, start);
  closeSync(descriptor);
  return ['7f454c46', 'cffaedfe', 'cafebabe'].includes(start.toString('hex'));
}

/** As in Ansible, only the first match is used: if `web/` exists, `web.yml` is ignored. */
const VARS_EXTENSIONS = ['', '.yml', '.yaml', '.json'];

export function openVarsFolder(folder: string): VarsFolder {
  const listings = new Map<string, ReadonlySet<string>>();
  return (kind, name) => {
    const path = join(folder, kind);
    const entries = listings.getOrInsertComputed(kind, () => new Set(isFolder(path) ? listFolder(path) : []));
    const extension = VARS_EXTENSIONS.find((end) => entries.has(name + end));
    return extension === undefined ? [] : readVarsFiles(join(path, name + extension), true);
  };
}

/** Reads a variables file, or all variables files in a folder. Subfolders whose names have an extension are skipped. */
function readVarsFiles(path: string, isTop = false): InventoryFile[] {
  if (!isTop && !VARS_EXTENSIONS.includes(extname(path))) return [];
  if (!statPath(path).isDirectory()) return [{ path, text: readText(path, 'yaml') }];
  if (!isTop && extname(path) !== '') return [];
  return listFolder(path).flatMap((name) => (/^\.|~$/.test(name) ? [] : readVarsFiles(join(path, name))));
}

function isFolder(path: string): boolean {
  return withPath(path, () => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false);
}

function statPath(path: string) {
  return withPath(path, () => statSync(path));
}

function listFolder(path: string): string[] {
  return withPath(path, () => readdirSync(path).sort());
}

function readText(path: string, syntax: 'yaml' | 'ini'): string {
  return withPath(path, () => readTextFile(path, syntax));
}

function withPath<Result>(path: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw new InventoryError(`${path}: ${describeFileError(error as NodeJS.ErrnoException)}`, { cause: error });
  }
}
