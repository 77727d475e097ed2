/** Reads and writes what a director has recorded: its configuration, its history and its change log. */
import type { Config } from '../../../model/config/config.ts';
import { type UndoneTrial, undoneTrial } from '../../../model/status/agent-state.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import type { Digest } from '../../host/desired/managed-file.ts';
import { fileContentsFact } from '../../host/facts/file-contents.ts';
import { runCommand } from '../../host/operations/host-operation-interface.ts';
import type { Command } from '../../transport/shell/command.ts';
import { extractErrorCause } from '../../transport/shell/error-cause.ts';
import { quote } from '../../transport/shell/quote.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { CONFIG_LOG_SCRIPT, findConfigAuthor, type LoggedRun } from '../host-change-log.ts';
import { HostError } from '../host-failure.ts';
import { type ConfigFile, getIntactConfig, isUsableConfig, prepareConfigRead } from '../running-config.ts';
import {
  getEntryFileName,
  type HistoryEntry,
  type HistoryHeader,
  parseEntryFile,
  parseEntryHeader,
  renderEntryFile,
} from './history-entry.ts';

export const HISTORY_FOLDER = '/var/lib/lvs-agent/history';

const TIMEOUT_MS = 30_000;
const ON_TRIAL = 'trial';
const TRIALS_SCRIPT = `[ ! -e ${AGENT_PATHS.confirmedConfig} ] || echo ${ON_TRIAL}
[ ! -e ${AGENT_PATHS.undoneTrials} ] || cat ${AGENT_PATHS.undoneTrials}
:`;

export interface RunningConfig {
  readonly generation: number;
  readonly hash: string;
  readonly config: Config;
  /** From the host's change log, which older releases write too. They keep no history. */
  readonly logged: LoggedRun | null;
}

export interface DirectorRecords<Entry extends HistoryHeader = HistoryHeader> {
  readonly director: string;
  /** The agent's configuration. Null if the director has none, or if `hasUnreadableConfig` is true. */
  readonly running: RunningConfig | null;
  readonly hasUnreadableConfig: boolean;
  readonly entries: readonly Entry[];
  readonly unreadable: readonly { readonly file: string; readonly problem: string }[];
  /** Whether `running` is on trial. This field and the next one are read only with the whole history. */
  readonly isOnTrial?: boolean;
  readonly undoneTrials?: readonly UndoneTrial[];
}

/**
 * Returns the steps that read the configuration and the first line of each history file, and the parser of their
 * outputs, so that other steps can share the round trip.
 */
export function prepareRecordsRead(
  director: string,
  connection: Connection,
  digest: Digest,
): { readonly steps: readonly Step[]; parse(outputs: readonly string[]): DirectorRecords } {
  const { step, parse } = prepareConfigRead(connection);
  return {
    steps: [
      step,
      { name: 'history', text: `head -v -n 1 ${HISTORY_FOLDER}/*.yaml 2>/dev/null\n:` },
      { name: 'change log', text: CONFIG_LOG_SCRIPT },
    ],
    parse([printed = '', heads = '', log = '']) {
      const file = parse(printed);
      const running = toRunningConfig(file, log, digest);
      const parsed = Object.entries(fileContentsFact.parse(heads)).map(([entryPath, head]) => {
        const name = entryPath.slice(HISTORY_FOLDER.length + 1);
        return { name, entry: parseEntryHeader(name, head) };
      });
      return { director, running, hasUnreadableConfig: running === null && file.exists, ...splitEntries(parsed) };
    },
  };
}

/**
 * Reads the configuration and the first line of each history file, in one round trip.
 * @throws if the connection fails
 */
export async function readRecords(director: string, connection: Connection, digest: Digest): Promise<DirectorRecords> {
  const { steps, parse } = prepareRecordsRead(director, connection, digest);
  return parse(await runScript(director, connection, steps));
}

/**
 * Reads the configuration and the whole history.
 * @throws if the connection fails
 */
export async function readFullRecords(
  director: string,
  connection: Connection,
  digest: Digest,
): Promise<DirectorRecords<HistoryEntry>> {
  const records = await readRecords(director, connection, digest);
  const names = records.entries.map(getEntryFileName);
  const [trialsText = '', ...contents] = await runScript(director, connection, [
    { name: 'trials', text: TRIALS_SCRIPT },
    ...names.map((name) => ({ name: 'history', text: `cat ${quote(`${HISTORY_FOLDER}/${name}`)} 2>/dev/null\n:` })),
  ]);
  const { entries, unreadable } = splitEntries(
    names.map((name, at) => ({ name, entry: parseEntryFile(name, contents[at] ?? '', digest) })),
  );
  const trials = parseTrials(trialsText);
  return { ...records, ...trials, entries, unreadable: [...records.unreadable, ...unreadable, ...trials.unreadable] };
}

function parseTrials(printed: string): Pick<DirectorRecords, 'isOnTrial' | 'undoneTrials' | 'unreadable'> {
  const isOnTrial = printed.startsWith(ON_TRIAL);
  const text = printed.slice(isOnTrial ? ON_TRIAL.length : 0).trim();
  try {
    return { isOnTrial, undoneTrials: undoneTrial.array().parse(JSON.parse(text || '[]')), unreadable: [] };
  } catch {
    return { isOnTrial, unreadable: [{ file: '../undone-trials.json', problem: 'it is damaged' }] };
  }
}

function splitEntries<Entry extends HistoryHeader>(
  parsed: readonly { readonly name: string; readonly entry: Entry | { readonly problem: string } }[],
): Pick<DirectorRecords<Entry>, 'entries' | 'unreadable'> {
  return {
    entries: parsed.flatMap(({ entry }) => ('problem' in entry ? [] : [entry])),
    unreadable: parsed.flatMap(({ name, entry }) =>
      'problem' in entry ? [{ file: name, problem: entry.problem }] : [],
    ),
  };
}

function toRunningConfig(file: ConfigFile, log: string, digest: Digest): RunningConfig | null {
  const config = getIntactConfig(file, digest);
  const { generation = -1, hash = '' } = file;
  if (config === null || !isUsableConfig(config) || !Number.isSafeInteger(generation) || generation < 0) return null;
  return { generation, hash, config, logged: findConfigAuthor(log, generation) };
}

export interface HistoryUpdate {
  readonly write: readonly HistoryEntry[];
  readonly remove: readonly HistoryHeader[];
}

/**
 * Writes and removes history files. Each write is atomic, and old files are removed only after all writes.
 * @throws if the connection or a command fails
 */
export async function updateHistoryFiles(
  director: string,
  connection: Connection,
  { write, remove }: HistoryUpdate,
  digest: Digest,
): Promise<void> {
  if (write.length + remove.length === 0) return;
  const getPath = (entry: HistoryHeader): string => `${HISTORY_FOLDER}/${getEntryFileName(entry)}`;
  const commands: Command[] = [
    runCommand('mkdir', '-p', '-m', '0700', HISTORY_FOLDER),
    ...write.map(
      (entry): Command => ({
        kind: 'write',
        path: getPath(entry),
        mode: 0o600,
        content: renderEntryFile(entry, digest),
      }),
    ),
    ...remove.map((entry): Command => ({ kind: 'remove', path: getPath(entry) })),
  ];
  await runScript(director, connection, [{ name: 'history', commands }]);
}

async function runScript(director: string, connection: Connection, steps: readonly Step[]): Promise<string[]> {
  if (steps.length === 0) return [];
  const { steps: results, failed } = await connection.runScript(steps, { timeoutMs: TIMEOUT_MS });
  if (failed) throw new HostError(director, extractErrorCause(failed.stderr) || `exit code ${failed.exitCode}`);
  return results.map(({ stdout }) => stdout);
}
