/** Converts a `vrrp_track_process NAME { … }` block (vrrp_parser.c and track_process.c in keepalived). */

import { formatDuration } from '../../../../model/config/duration.ts';
import type { NumberRule } from '../../../../model/config/keywords/keyword-row.ts';
import { type Entry, entry, values } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax, getBlockStatements, type KeywordHandlers, readBlock } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { readInteger, readSeconds, reportIgnored } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

export interface KeepalivedProcess {
  /** The weight as keepalived.conf gives it. */
  readonly weight: number;
  readonly isReversed: boolean;
  /** The settings of the tracker, without `weight` and `reverse`. The first is `name`. */
  readonly parts: readonly Entry[];
}

interface ProcessState {
  command?: readonly string[];
  match?: 'exact' | 'leading' | 'prefix';
  isFullCommand?: true;
  weight: number;
  isReversed: boolean;
  quorum?: number | undefined;
  quorumMax?: number | undefined;
  terminateDelayMs: number;
  forkDelayMs: number;
}

export const TRACKER_WEIGHT: NumberRule = { range: [-254, 254] };

/**
 * Reads the word after a weight. Returns undefined if there is none, or if keepalived ignores it.
 * @param known - the words that keepalived accepts there
 */
export function readWeightOption(
  line: Statement,
  index: number,
  known: readonly string[],
  notes: ImportNotes,
): string | undefined {
  const word = line.words[index];
  if (word === undefined || known.includes(word)) return word;
  const reason = `keepalived also ignores '${word}', because it expects ${known.join(' or ')} after a weight`;
  notes.add('decide', line.at, formatStatement(line), reason);
  return undefined;
}

const MATCHES = new Map([
  [undefined, 'exact'],
  ['partial', 'leading'],
  ['initial', 'prefix'],
] as const);

/** Returns undefined if the block names no process. keepalived ignores such a block. */
export function parseTrackProcess(statement: Statement, notes: ImportNotes): KeepalivedProcess | undefined {
  const state: ProcessState = { weight: 0, isReversed: false, terminateDelayMs: 0, forkDelayMs: 0 };
  readBlock(getBlockStatements(statement), createHandlers(state, notes), {}, notes);
  const { command: [name, ...args] = [], match, quorum, quorumMax, terminateDelayMs, forkDelayMs } = state;
  if (name === undefined) return undefined;
  const hasArgs = args.length > 0 || match === 'exact';
  const settings = {
    name,
    full_command: !hasArgs && (state.isFullCommand || match !== undefined) ? true : undefined,
    args: hasArgs ? values(args, statement.at) : undefined,
    args_match: hasArgs && match !== 'exact' ? match : undefined,
    // In keepalived, `quorum_max 0` also sets the quorum to 0.
    quorum: quorumMax === 0 ? undefined : quorum,
    quorum_max: quorumMax,
    delay: terminateDelayMs > 0 ? formatDuration(terminateDelayMs) : undefined,
    fork_delay: forkDelayMs === terminateDelayMs ? undefined : formatDuration(forkDelayMs),
  };
  const parts = Object.entries(settings).flatMap(([key, found]) =>
    found === undefined ? [] : entry(key, found, statement.at),
  );
  return { weight: state.weight, isReversed: state.isReversed, parts };
}

function createHandlers(state: ProcessState, notes: ImportNotes): KeywordHandlers {
  const setDelays =
    (...keys: readonly ('terminateDelayMs' | 'forkDelayMs')[]) =>
    (line: Statement) => {
      const ms = readSeconds(line, { range: [1e-6, 3600] }, notes);
      for (const key of keys) state[key] = ms ?? state[key];
    };
  return {
    process: (line) => {
      if (state.command === undefined) state.command = line.words.slice(1).map(escapeSecretSyntax);
      else reportIgnored(line, 'it uses only the first process', notes);
    },
    param_match: (line) => {
      const match = [...MATCHES].find(([word]) => word === line.words[1])?.[1];
      if (match !== undefined) state.match = match;
      else notes.add('harmless', line.at, formatStatement(line), 'keepalived also ignores this value');
    },
    full_command: () => {
      state.isFullCommand = true;
    },
    weight: (line) => {
      if (state.weight !== 0) return reportIgnored(line, 'it uses only the first weight', notes);
      const weight = readInteger(line, TRACKER_WEIGHT, notes);
      state.weight = weight ?? 0;
      state.isReversed ||= weight !== undefined && readWeightOption(line, 2, ['reverse'], notes) !== undefined;
    },
    quorum: (line) => {
      const quorum = readInteger(line, { range: [1, 65_535] }, notes) ?? state.quorum;
      if ((quorum ?? 0) > (state.quorumMax ?? 65_535)) reportIgnored(line, 'it is above quorum_max', notes);
      else state.quorum = quorum;
    },
    quorum_max: (line) => {
      const max = readInteger(line, { range: [0, 65_535] }, notes);
      if (max === undefined) return;
      if (Math.max(max, 1) < (state.quorum ?? 1)) return reportIgnored(line, 'it is below quorum', notes);
      state.quorumMax = max;
    },
    delay: setDelays('terminateDelayMs', 'forkDelayMs'),
    terminate_delay: setDelays('terminateDelayMs'),
    fork_delay: setDelays('forkDelayMs'),
  };
}
