/** Converts `persistence_timeout` and `persistence_granularity` of a virtual_server (check_parser.c). */
import { addressToBytes, type Family, getFamily, parseAddress } from '../../../../model/address.ts';
import { formatDuration } from '../../../../model/config/duration.ts';
import type { NumberRule } from '../../../../model/config/keywords/keyword-row.ts';
import { type Entry, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import type { KeywordHandlers } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { readInteger, readWholeSeconds, reportIgnored } from './numbers.ts';
import type { Statement } from './statement-parser.ts';

export interface PersistenceState {
  timeout: Entry | null;
  netmask: Entry | null;
  /** The address family of the service, if a statement has shown it so far. */
  family: Family | null;
}

const TIMEOUT: NumberRule = { range: [1, 31 * 86_400], isStrict: true };
const DEFAULT_TIMEOUT_MS = 360_000;

export function createPersistenceHandlers(
  state: PersistenceState,
  isGroup: boolean,
  notes: ImportNotes,
): KeywordHandlers {
  return {
    persistence_timeout: (statement) => {
      // keepalived rejects 0, but that is the usual way to write "no persistence".
      if (statement.words[1] === '0' && state.timeout === null) return;
      const ms = statement.words.length === 1 ? DEFAULT_TIMEOUT_MS : readWholeSeconds(statement, TIMEOUT, notes);
      if (ms !== undefined) state.timeout = entry('timeout', formatDuration(ms), statement.at);
    },
    persistence_granularity: (statement) => {
      const { at, words } = statement;
      const family = state.family ?? (words[1]?.includes('.') ? 4 : 6);
      const mask =
        family === 6 ? readInteger(statement, { range: [1, 128], isStrict: true }, notes) : parseMask(statement, notes);
      if (mask === undefined) return;
      state.family = family;
      enablePersistence(state, at);
      // ipvs_group_cmd overwrites the mask for each address and mark of a group.
      if (isGroup)
        reportIgnored(statement, 'it uses no mask in a virtual_server_group; persistence is still on', notes);
      else state.netmask = entry('netmask', mask, at);
    },
  };
}

function parseMask(statement: Statement, notes: ImportNotes): string | undefined {
  const [, word = ''] = statement.words;
  const mask = parseAddress(word);
  if (mask !== undefined && getFamily(mask) === 4) {
    const bits = [...addressToBytes(mask)].map((byte) => byte.toString(2).padStart(8, '0')).join('');
    if (/^1+0*$/.test(bits)) return mask;
    notes.add(
      'lost',
      statement.at,
      statement.text,
      'lvsctl needs the mask of a prefix, such as 255.255.255.0; the topology has /32',
    );
    return '32';
  }
  if (!/^([1-9]|[12]\d|3[0-2])$/.test(word))
    return reportIgnored(statement, 'it expects a mask such as 255.255.255.0', notes);
  const reason = `keepalived reads this as an IPv4 address and not as a prefix length; the topology has the prefix /${word}`;
  notes.add('lost', statement.at, statement.text, reason);
  return word;
}

export function enablePersistence(state: PersistenceState, at: Origin): void {
  state.timeout ??= entry('timeout', formatDuration(DEFAULT_TIMEOUT_MS), at);
}

export function buildPersistenceEntry({ timeout, netmask }: PersistenceState): Entry[] {
  return timeout === null ? [] : [entry('persistence', map(timeout, netmask), timeout.at)];
}
