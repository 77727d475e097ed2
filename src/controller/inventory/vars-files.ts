/** Reads variables from the group_vars/ and host_vars/ directories next to an inventory or a playbook. */

import { parseYamlDocument } from '../../model/config/parser/yaml-document.ts';
import { createNodeError, describeNode } from '../../model/config/parser/yaml-node-tree.ts';
import { type Problem, sortFindings } from '../../model/config/validation-problem.ts';
import { parseVars } from './yaml-inventory.ts';

/** A file under group_vars or host_vars. */
export interface VarsFile {
  readonly path: string;
  readonly text: string;
  readonly kind: 'group_vars' | 'host_vars';
  /** The directory that contains group_vars and host_vars. */
  readonly folder: string;
  /**
   * The name of the file or directory directly under group_vars or host_vars, such as `web` or `web.yml`. For a file
   * inside `group_vars/web/`, it is `web`. Files that share this name are listed in precedence order.
   */
  readonly entry: string;
}

type Vars = readonly [string, unknown][];

export interface VarsFiles {
  /** The directories that contain group_vars and host_vars, from lowest to highest precedence. */
  readonly folders: readonly string[];
  /** Returns the variables that a folder defines for a group or a host. */
  readonly get: (kind: VarsFile['kind'], folder: string, name: string) => Vars;
  /** Errors in the files that have been read so far. */
  readonly problems: readonly Problem[];
}

/**
 * The file extensions to try, in order. As in Ansible, only the first match is used: if `web/` exists, `web.yml` is
 * ignored.
 */
const EXTENSIONS = ['', '.yml', '.yaml', '.json'];

/**
 * Indexes the group_vars and host_vars files. A file is parsed only when its variables are needed, because unused files
 * may belong to other inventories and have content that lvsctl cannot read.
 */
export function indexVarsFiles(files: readonly VarsFile[]): VarsFiles {
  const entries = Map.groupBy(files, ({ kind, folder, entry }) => JSON.stringify([kind, folder, entry]));
  const cache = new Map<string, Vars>();
  const problems: Problem[] = [];
  const read = (kind: string, folder: string, name: string): Vars => {
    const extension = EXTENSIONS.find((end) => entries.has(JSON.stringify([kind, folder, name + end])));
    const found = extension === undefined ? [] : (entries.get(JSON.stringify([kind, folder, name + extension])) ?? []);
    return found.flatMap((file) => parseVarsFile(file, problems));
  };
  return {
    folders: [...new Set(files.map(({ folder }) => folder))],
    get(kind, folder, name) {
      const key = JSON.stringify([kind, folder, name]);
      const vars = cache.get(key) ?? read(kind, folder, name);
      cache.set(key, vars);
      return vars;
    },
    problems,
  };
}

function parseVarsFile({ text, path }: VarsFile, problems: Problem[]): Vars {
  const { root, findings, isEmpty } = parseYamlDocument(text, 'ansible');
  const found = isEmpty ? [] : [...findings];
  const isNull = root?.kind === 'scalar' && root.value === null;
  const vars = root?.kind === 'map' ? parseVars(root, found) : new Map<string, unknown>();
  if (root !== null && root.kind !== 'map' && !isNull && found.length === 0) {
    found.push(
      createNodeError(
        root,
        `${describeNode(root)} is not a valid variables file`,
        'a mapping of variables: NAME: VALUE',
      ),
    );
  }
  problems.push(...sortFindings(found).map((finding) => ({ file: path, ...finding })));
  return [...vars];
}
