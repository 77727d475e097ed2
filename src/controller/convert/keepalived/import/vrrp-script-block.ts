/** Converts a `vrrp_script NAME { … }` block. */
import { type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { convertScriptWeight } from '../script-weight.ts';
import {
  formatDuration,
  getBlockStatements,
  type KeywordHandlers,
  optionalEntry,
  parseInteger,
  parseSecondsAsMs,
  readBlock,
} from './block-reader.ts';
import { buildRunAsEntries, parseCommand, parseUser } from './commands.ts';
import type { ImportNotes } from './import-notes.ts';
import { SKIPPED_IN_SCRIPT } from './skipped-keywords.ts';
import type { Statement } from './statement-parser.ts';

export interface KeepalivedScript {
  /** The weight as keepalived.conf gives it. */
  readonly weight: number;
  readonly isReversed: boolean;
  /** The entry for the topology's `scripts` section. */
  readonly part: Entry;
}

const KEY_ORDER = ['run', 'interval', 'timeout', 'weight', 'reverse', 'rise', 'fall', 'start'];

export function parseVrrpScript(statement: Statement, defaultUser: Entry, notes: ImportNotes): KeepalivedScript {
  // In keepalived, one failed run is enough by default.
  const parts = new Map([['fall', entry('fall', 1, statement.at)]]);
  let owner = defaultUser;
  let weight = 0;
  let isReversed = false;
  const put = (part: Entry | null): void => {
    if (part !== null) parts.set(part.key, part);
  };
  const putCount = (key: string) => (line: Statement) => put(optionalEntry(key, parseInteger(line, notes), line.at));
  const putDuration = (key: string) => (line: Statement) => {
    const ms = parseSecondsAsMs(line, notes);
    if (ms !== undefined) put(entry(key, formatDuration(ms), line.at));
  };
  const handlers: KeywordHandlers = {
    script: (line) => put(optionalEntry('run', parseCommand(line, notes)?.run, line.at)),
    interval: putDuration('interval'),
    timeout: putDuration('timeout'),
    weight: (line) => {
      weight = parseInteger(line, notes) ?? 0;
      isReversed = line.words[2] === 'reverse';
      put(entry('weight', convertScriptWeight(weight, isReversed), line.at));
      if (isReversed) put(entry('reverse', true, line.at));
    },
    rise: putCount('rise'),
    fall: putCount('fall'),
    user: ({ words, at }) => {
      owner = parseUser(words.slice(1), at) ?? owner;
    },
    init_fail: ({ at }) => put(entry('start', 'down', at)),
  };
  readBlock(getBlockStatements(statement), handlers, SKIPPED_IN_SCRIPT, notes);
  const run = parts.get('run');
  const ordered = [
    ...KEY_ORDER.map((key) => parts.get(key) ?? null),
    ...buildRunAsEntries(owner, run ? [run] : [], notes),
  ];
  return { weight, isReversed, part: entry(statement.words[1] ?? '', map(...ordered), statement.at) };
}
