/**
 * `lvsctl import`: converts keepalived.conf or IPVS rules to a topology on stdout, and lists the settings that were not imported on
 * stderr.
 */

import { globSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { Command } from 'commander';
import { type Address, parseAddress } from '../../../model/address.ts';
import { findOversizedGlob, isGlob } from '../../../model/config/glob-pattern.ts';
import { formatByteLimit, INPUT_LIMITS } from '../../../model/input-limits.ts';
import type { DirectorAddress } from '../../convert/keepalived/import/directors-section.ts';
import {
  type DirectorFile,
  type ImportResult,
  importKeepalived,
} from '../../convert/keepalived/import/import-keepalived.ts';
import { formatImportNote, formatImportNotes, type ImportNote } from '../../convert/keepalived/import/import-notes.ts';
import type { IncludeResolver } from '../../convert/keepalived/import/preprocessor.ts';
import type { InventoryOptions } from '../../load/inventory-options.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import { EXIT, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { describeFileError, readTextFile, TextFileError } from '../../read-text-file.ts';
import { collectRepeated } from '../context/shared-options.ts';

interface ImportOptions extends InventoryOptions {
  readonly from?: readonly string[];
  readonly dip?: readonly string[];
  readonly name?: readonly string[];
  readonly cluster?: string;
}

const EXAMPLES = `
Import both directors together to get one topology with both priorities.
Prefer --from, which also reads the directors' addresses, mark rules and IPVS table. It changes nothing on the hosts.
Review the lines marked DECIDE in the result. apply refuses the topology until you answer those marked "required".
Settings that were not imported are listed on stderr, with file and line.

Examples:
  lvsctl import --from lb1 lb2 > topology.yaml
  lvsctl import --from lb1=root@10.0.0.11 lb2=root@10.0.0.12
  lvsctl import lb1=lb1.conf lb2=lb2.conf > topology.yaml
  lvsctl import lb1.conf lb2.conf --dip lb1:eth0=10.0.0.11 --dip lb2:eth0=10.0.0.12   for multicast VRRP
  lvsctl import lb1.conf lb2.conf --name 10.0.0.21=web1 --name 10.0.0.22=web2
  lvsctl import lb1=lb1.conf lb1=ipvsadm.rules                                        with the output of ipvsadm -Sn
  lvsctl import /etc/keepalived/keepalived.conf --json | jq '.notes[] | select(.kind == "lost")'

Exit codes:
  0  everything was imported
  2  a setting is lost or needs an answer, or a director has nothing to import
  4  a director is unreachable
  5  the files are unreadable or invalid
  7  host key or authentication refused`;

export function importCommand(): Command {
  return new Command('import')
    .description('Converts keepalived.conf or IPVS rules to a topology, from files or from running directors.')
    .argument(
      '[files...]',
      "keepalived.conf files or ipvsadm rules, each as FILE or DIRECTOR=FILE; without DIRECTOR, the director's name is derived from the file",
    )
    .option('--from <hosts...>', 'read these directors over SSH instead of files, each as HOST or NAME=[USER@]HOST')
    .option(
      '--dip <director:interface=address>',
      "set a director's own IP address, if that director's keepalived.conf does not contain the address",
      collectRepeated,
    )
    .option(
      '--name <address=name>',
      'set the name that the realserver with this address gets in the topology',
      collectRepeated,
    )
    .option('--cluster <name>', 'the cluster name to write into the topology')
    .addHelpText('after', EXAMPLES)
    .action(async (files: string[], _options, command: Command) => {
      process.exitCode = await run(files, command.optsWithGlobals<ImportOptions>());
    });
}

async function run(files: readonly string[], options: ImportOptions): Promise<number> {
  const output = createOutput(options);
  if ((options.from === undefined) === (files.length === 0))
    throw new Failure(EXIT.badInput, 'import needs either files or --from', [
      'example: lvsctl import --from lb1 lb2',
      'example: lvsctl import lb1=lb1.conf lb2=lb2.conf',
    ]);
  const settings = {
    addresses: (options.dip ?? []).map(parseDipOption),
    names: new Map((options.name ?? []).map(parseNameOption)),
    cluster: options.cluster ?? null,
  };
  // The SSH client is loaded only if it is needed.
  const input =
    options.from === undefined
      ? { files: files.map(readFileArgument) }
      : await (await import('./from-hosts.ts')).readFromHosts(options.from, options, output);
  return printImportResult(importKeepalived({ ...settings, ...input, include }), output);
}

function readFileArgument(argument: string): DirectorFile {
  const [, director = null, path = argument] = /^([A-Za-z0-9][A-Za-z0-9._-]{0,62})=(.+)$/.exec(argument) ?? [];
  return { director, file: { name: path, text: readText(path) } };
}

function readText(path: string): string {
  try {
    return readTextFile(path, 'keepalived');
  } catch (error) {
    const reason = describeFileError(error as NodeJS.ErrnoException);
    const hints = error instanceof TextFileError ? [] : ['check the path'];
    throw new Failure(EXIT.badInput, `cannot read ${path}: ${reason}`, hints, { cause: error });
  }
}

/** As in keepalived, a pattern is relative to the including file. Unlike there, a missing file is reported. */
const include: IncludeResolver = (pattern, from) => {
  const folder = dirname(resolve(from));
  let current = pattern;
  const oversized = findOversizedGlob(pattern);
  if (oversized !== undefined) return oversized;
  try {
    const found = globSync(pattern, { cwd: folder }).sort();
    if (found.length === 0 && !isGlob(pattern)) return 'no such file or directory';
    const paths = found.map((item) => resolve(folder, item)).filter((path) => !statSync(path).isDirectory());
    const irregular = paths.find((path) => !statSync(path).isFile());
    if (irregular !== undefined) return `${irregular} is not a regular file`;
    if (paths.reduce((bytes, path) => bytes + statSync(path).size, 0) > INPUT_LIMITS.fileBytes)
      return `the files are larger than ${formatByteLimit(INPUT_LIMITS.fileBytes)}, which is the limit`;
    return paths.map((path) => {
      current = path;
      return { name: path, text: readTextFile(path, 'keepalived') };
    });
  } catch (error) {
    if (error instanceof TextFileError) return `${current}: ${error.message}`;
    return describeFileError(error as NodeJS.ErrnoException);
  }
};

const MAX_SKIPPED_WITH_ERROR = 5;

function printImportResult({ topology, notes }: ImportResult, output: Output): number {
  if (topology === null) {
    output.document({ schema: 1, topology: null, notes, warnings: [] });
    // A skipped instance or service may be the reason why nothing is left, but a foreign file has a note on every line.
    const errors = notes.filter(({ kind }) => kind === 'wrong');
    const skipped = notes
      .filter(({ kind, code }) => kind === 'lost' || code === 'unknown-keyword')
      .slice(0, MAX_SKIPPED_WITH_ERROR);
    for (const line of limitLines([...errors, ...skipped].map(formatImportNote)))
      output.messages.write(`${escapeControlChars(line)}\n`);
    throw new Failure(EXIT.badInput, 'nothing was imported', [
      'fix the lines listed above, or start a new topology with lvsctl init',
    ]);
  }
  output.document({ schema: 1, topology: topology.text, notes, warnings: topology.warnings });
  output.text(topology.text.trimEnd());
  for (const [group, title] of HEADINGS) {
    const matching = notes.filter(({ kind, required }) => (required ? 'required' : kind) === group);
    if (matching.length === 0 || (group === 'harmless' && output.verbosity < 0)) continue;
    output.note([title, ...limitLines(formatImportNotes(matching)).map((line) => `  ${line}`)].join('\n'));
  }
  for (const { message, path } of topology.warnings) output.warn(`${path}: ${message}`);
  const differs = notes.some(({ kind, required }) => kind === 'lost' || required);
  return toExitCode([differs ? 'differences' : 'done']);
}

function limitLines(lines: readonly string[]): readonly string[] {
  const { problems } = INPUT_LIMITS;
  return lines.length <= problems ? lines : [...lines.slice(0, problems), `… and more; --json lists them`];
}

const HEADINGS: readonly (readonly [ImportNote['kind'] | 'required', string])[] = [
  ['required', 'Must be answered before apply:'],
  ['lost', 'Not imported:'],
  ['decide', 'Needs your decision:'],
  ['harmless', 'No longer needed:'],
];

function parseDipOption(text: string): DirectorAddress {
  const [, director, interfaceName, addressText = ''] = /^([^:=]+):([^=]+)=(.+)$/.exec(text) ?? [];
  const address = parseAddress(addressText);
  if (director !== undefined && interfaceName !== undefined && address !== undefined)
    return { director, interface: interfaceName, address };
  throw new Failure(EXIT.badInput, `--dip '${text}': expected DIRECTOR:INTERFACE=ADDRESS`, [
    'example: --dip lb1:eth0=10.0.0.11',
  ]);
}

function parseNameOption(text: string): [Address, string] {
  const [, addressText = '', name] = /^([^=]+)=([A-Za-z0-9][A-Za-z0-9._-]{0,62})$/.exec(text) ?? [];
  const address = parseAddress(addressText);
  if (name !== undefined && address !== undefined) return [address, name];
  throw new Failure(EXIT.badInput, `--name '${text}': expected ADDRESS=NAME`, ['example: --name 10.0.0.21=web1']);
}
