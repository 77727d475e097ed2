/** Converts `track_interface`, `track_script` and `vrrp_script` blocks. */
import { type Draft, type Entry, entry, map, value } from '../../editable-yaml-tree.ts';
import {
  formatDuration,
  formatStatement,
  getBlockStatements,
  type KeywordHandlers,
  optionalEntry,
  parseCommand,
  parseInteger,
  parseSecondsAsMs,
  readBlock,
  type SkippedKeywords,
} from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { parseUser } from './notify-commands.ts';
import type { Statement } from './statement-parser.ts';

/**
 * Returns the handlers for the `track_interface` and `track_script` blocks.
 * @param into receives the tracked items in two lists, under the keys `interfaces` and `scripts`. The `key` field of
 * the items is not used.
 */
export function createTrackHandlers(into: Map<string, Entry[]>, notes: ImportNotes): KeywordHandlers {
  const take = (kind: string) => (statement: Statement) => {
    for (const line of getBlockStatements(statement)) {
      const item = parseTrackedItem(line, notes);
      into.set(kind, [...(into.get(kind) ?? []), item]);
    }
  };
  return { track_interface: take('interfaces'), track_script: take('scripts') };
}

function parseTrackedItem(line: Statement, notes: ImportNotes): Entry {
  const [name = '', ...rest] = line.words;
  const weight = rest[0] === 'weight' ? parseInteger(line, notes, 2) : undefined;
  for (const word of rest.slice(weight === undefined ? 0 : 2))
    if (!/^no_?reverse$/.test(word))
      notes.add('lost', line.at, formatStatement(line), `the option ${word} is not supported by lvsctl`);
  const draft =
    weight === undefined ? value(name) : map(entry('name', name, line.at), entry('weight', weight, line.at));
  return entry(name, draft, line.at);
}

/** Converts `vrrp_script NAME { … }` into an entry of `scripts`. */
export function parseVrrpScript(statement: Statement, user: Entry | null, notes: ImportNotes): Entry {
  const parts = new Map<string, Entry | null>();
  const holder: { user: Entry | null } = { user: null };
  const put = (key: string, read: (line: Statement) => Draft | string | number | undefined) => (line: Statement) => {
    parts.set(key, optionalEntry(key, read(line), line.at));
  };
  const time = (line: Statement): string | undefined => {
    const ms = parseSecondsAsMs(line, notes);
    return ms === undefined ? undefined : formatDuration(ms);
  };
  const handlers: KeywordHandlers = {
    script: put('run', (line) => parseCommand(line, notes)),
    interval: put('interval', time),
    timeout: put('timeout', time),
    weight: (line) => {
      parts.set('weight', optionalEntry('weight', parseInteger(line, notes), line.at));
      if (/^reverse$/.test(line.words[2] ?? '')) parts.set('reverse', entry('reverse', true, line.at));
    },
    rise: put('rise', (line) => parseInteger(line, notes)),
    fall: put('fall', (line) => parseInteger(line, notes)),
    user: (line) => parseUser(line, 1, holder, notes),
    init_fail: put('start', () => 'down'),
  };
  readBlock(getBlockStatements(statement), handlers, SKIPPED_IN_SCRIPT, notes);
  const order = ['run', 'interval', 'timeout', 'weight', 'reverse', 'rise', 'fall', 'start'];
  const all = order.map((key) => parts.get(key) ?? null);
  return entry(statement.words[1] ?? '', map(...all, holder.user ?? user), statement.at);
}

const SKIPPED_IN_SCRIPT: SkippedKeywords = { debug: ['harmless', 'lvs-agent has its own log'] };
