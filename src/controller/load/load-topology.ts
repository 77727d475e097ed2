/** Loads the topology file, so that all commands use the same search path, messages and exit code. */

import { globSync, realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import type { Config } from '../../model/config/config.ts';
import { isGlob } from '../../model/config/glob-pattern.ts';
import type { FileProblem, IncludedFiles } from '../../model/config/include/read-topology-tree.ts';
import { type LoadedTopology, loadTopology } from '../../model/config/load-topology.ts';
import { createErrorAt, type Problem } from '../../model/config/validation-problem.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput } from '../output/output.ts';
import { describeFileError, readTextFile, TextFileError } from '../read-text-file.ts';
import { createHostSelector, findInventoryProblem } from './inventory-hosts.ts';
import { expandHome, type InventoryOptions } from './inventory-options.ts';
import { getVaultAccess } from './load-inventory.ts';
import { printProblems, reportInvalidFile } from './report-problems.ts';

export interface TopologyOptions extends InventoryOptions {
  /** From the argument or -t. The default is $LVSCTL_TOPOLOGY, or else ./topology.yaml. */
  readonly topology?: string | undefined;
}

export function getTopologyPath(options: TopologyOptions, environment: NodeJS.ProcessEnv = process.env): string {
  return options.topology ?? environment['LVSCTL_TOPOLOGY'] ?? 'topology.yaml';
}

/**
 * Reads and validates the topology file. Validation errors are not thrown, but returned as `problems`.
 * @param checksInventory - whether to report an unreadable inventory, even if no group needs it
 * @throws Failure (bad input) if the file cannot be read, or an inventory that a group needs is invalid
 */
export async function loadTopologyFile(
  options: TopologyOptions,
  checksInventory = false,
): Promise<{ readonly file: string } & (LoadedTopology | { readonly problems: readonly Problem[] })> {
  const file = getTopologyPath(options);
  let text: string;
  try {
    text = readTextFile(file, 'yaml');
  } catch (error) {
    if (error instanceof TextFileError && error.position !== null)
      return { file, problems: [{ file, ...createErrorAt(error.position, error.message) }] };
    const hint =
      options.topology === undefined
        ? 'specify a topology with -t FILE or $LVSCTL_TOPOLOGY, or create one with `lvsctl init`'
        : 'check the path, or create a topology with `lvsctl init`';
    const hints = error instanceof TextFileError ? [] : [hint];
    const reason = describeFileError(error as NodeJS.ErrnoException);
    throw new Failure(EXIT.badInput, `cannot read the topology ${file}: ${reason}`, hints, { cause: error });
  }
  const sources = {
    ...createIncludedFiles(resolve(file)),
    selectHosts: createHostSelector(dirname(file), options, await getVaultAccess(options)),
    ...(checksInventory && options.inventory === undefined && { findInventoryProblem }),
  };
  return { file, ...loadTopology(text, file, dirname(resolve(file)), sources) };
}

/**
 * Loads and validates the topology. Prints problems and warnings on stderr.
 * @throws Failure (bad input) if the topology is invalid or uses keys that this version does not support
 */
export async function readTopology(options: TopologyOptions): Promise<Config> {
  return (await readTopologySource(options)).config;
}

/** A valid topology, as text and as the configuration that the text describes. */
export interface TopologySource {
  readonly text: string;
  readonly config: Config;
  readonly inventoryGroups?: readonly string[];
}

/** Like {@link readTopology}, but also returns the text, with the other files and the inventory's hosts in it. */
export async function readTopologySource(options: TopologyOptions): Promise<TopologySource> {
  const output = createOutput(options);
  const loaded = await loadTopologyFile(options);
  if ('problems' in loaded) throw reportInvalidFile(loaded.file, loaded.problems, output);
  if (output.verbosity >= 0) printProblems(loaded.warnings, output);
  const { inventory } = loaded.config;
  const config = { ...loaded.config, inventory: inventory && expandHome(inventory) };
  return { text: loaded.text, config, inventoryGroups: loaded.inventoryGroups };
}

function createIncludedFiles(mainFile: string): IncludedFiles {
  const locate = (path: string): string => (path === '' ? mainFile : resolve(dirname(mainFile), path));
  return {
    find(pattern, folder) {
      const expanded = expandHome(pattern);
      const toPath = (match: string): string => (isAbsolute(match) ? match : join(folder, match));
      if (!isGlob(pattern)) return [toPath(expanded)];
      try {
        const paths = globSync(expanded, { cwd: locate(folder) }).map(toPath);
        // A broken link is kept, so that it is reported.
        return paths.filter((path) => !statSync(locate(path), { throwIfNoEntry: false })?.isDirectory());
      } catch (error) {
        return toFileProblem(error);
      }
    },
    identify(path) {
      try {
        return realpathSync.native(locate(path));
      } catch {
        return locate(path);
      }
    },
    read(path) {
      try {
        return readTextFile(locate(path), 'yaml');
      } catch (error) {
        return toFileProblem(error);
      }
    },
  };
}

function toFileProblem(error: unknown): FileProblem {
  const position = error instanceof TextFileError ? error.position : null;
  const { code } = error as NodeJS.ErrnoException;
  const hint = code === 'EISDIR' ? '; to include its files, add /*.yaml' : '';
  return { message: describeFileError(error as NodeJS.ErrnoException) + hint, ...(position !== null && { position }) };
}
