/** Converts a `vrrp_script NAME { … }` block. */

import { formatDuration } from '../../../../model/config/duration.ts';
import { MAX_TIMER_SECONDS } from '../../../../model/config/keywords/keyword-row.ts';
import { SCRIPT_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { convertScriptWeight, TRACKER_WEIGHTS } from '../script-weight.ts';
import { getBlockStatements, type KeywordHandlers, optionalEntry, readBlock } from './block-reader.ts';
import { buildRunAsEntries, parseCommand, parseUser } from './commands.ts';
import type { ImportNotes } from './import-notes.ts';
import { createKeyHandlers, type KeyEntries, nestEntries } from './key-reader.ts';
import { clamp, readInteger, readSeconds, readWholeSeconds, reportIgnored } from './numbers.ts';
import { SKIPPED_IN_SCRIPT } from './skipped-keywords.ts';
import type { Statement } from './statement-parser.ts';
import { readWeightOption } from './track-process-block.ts';

export interface KeepalivedScript {
  /** The weight as keepalived.conf gives it. */
  readonly weight: number;
  readonly isReversed: boolean;
  /** The entry for the topology's `scripts` section. */
  readonly part: Entry;
}

const ANY_NUMBER = { range: [Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER] } as const;

/**
 * Returns undefined if the block has no command. keepalived ignores such a block.
 * @param name - the name of the script in the topology
 */
export function parseVrrpScript(
  statement: Statement,
  name: string,
  defaultUser: Entry,
  notes: ImportNotes,
): KeepalivedScript | undefined {
  // In keepalived, one failed run is enough by default.
  const parts: KeyEntries = { fall: entry('fall', 1, statement.at) };
  let owner = defaultUser;
  let weight = 0;
  let isReversed = false;
  const put = (part: Entry | null): void => {
    if (part !== null) parts[part.key] = part;
  };
  const putDuration = (key: string) => (line: Statement) => {
    const ms = readScriptDuration(line, notes);
    // keepalived replaces 0 with one second.
    if (ms !== undefined) put(entry(key, formatDuration(ms || 1000), line.at));
  };
  const handlers: KeywordHandlers = {
    ...createKeyHandlers(SCRIPT_KEYWORDS, parts, notes),
    script: (line) => put(optionalEntry('run', parseCommand(line, notes)?.run, line.at)),
    interval: putDuration('interval'),
    timeout: putDuration('timeout'),
    weight: (line) => {
      // keepalived warns about a weight outside its range, but uses its lower 32 bits.
      weight = clamp((readInteger(line, ANY_NUMBER, notes) ?? 0) | 0, TRACKER_WEIGHTS);
      isReversed = readWeightOption(line, 2, ['reverse'], notes) !== undefined || isReversed;
      put(entry('weight', convertScriptWeight(weight, isReversed), line.at));
      if (isReversed) put(entry('reverse', true, line.at));
    },
    user: ({ words, at }) => {
      owner = parseUser(words.slice(1), at) ?? owner;
    },
  };
  readBlock(getBlockStatements(statement), handlers, SKIPPED_IN_SCRIPT, notes);
  const run = parts['run'];
  if (run === undefined) return reportIgnored(statement, 'it has no `script`', notes);
  const ordered = [...nestEntries(SCRIPT_KEYWORDS, parts), ...buildRunAsEntries(owner, [run], notes)];
  return { weight, isReversed, part: entry(name, map(...ordered), statement.at) };
}

function readScriptDuration(line: Statement, notes: ImportNotes): number | undefined {
  const range = [0, MAX_TIMER_SECONDS] as const;
  if (!/^\d*\.\d*[1-9]\d*$/.test(line.words[1] ?? ''))
    return readWholeSeconds(line, { range, supported: [0, 3600] }, notes);
  const reason =
    'imported with its fraction, as keepalived 2.4 reads it; keepalived 2.2 uses only the whole seconds, and at least 1';
  notes.add('decide', line.at, line.text, reason);
  return readSeconds(line, { range, supported: [0.1, 3600] }, notes);
}
