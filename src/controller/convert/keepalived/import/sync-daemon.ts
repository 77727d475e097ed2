/** Converts keepalived's connection sync settings to the topology's `sync` section. */

import { type Entry, entry, map } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import { type NumberRule, PORT, readInteger, reportIgnored } from './numbers.ts';
import type { Statement } from './statement-parser.ts';
import type { KeepalivedInstance } from './vrrp-instance-block.ts';

const SYNC_ID: NumberRule = { range: [0, 255], isStrict: true };

const ONE_SYNC_DAEMON = 'it uses lvs_sync_daemon, or else the first lvs_sync_daemon_interface';

const NUMERIC_OPTIONS = new Map<string, NumberRule>([
  ['id', SYNC_ID],
  ['maxlen', { range: [1, 65_507], supported: [24, 65_507], isStrict: true }],
  ['port', { ...PORT, isStrict: true }],
  ['ttl', { range: [1, 255], isStrict: true }],
]);

/**
 * Converts `lvs_sync_daemon INTERFACE [[inst] INSTANCE] [id N] …`, or the older `lvs_sync_daemon_interface` of an
 * instance. Without `id`, the sync ID is the VRID of the instance that the line names. Otherwise it is 0, also with
 * `lvs_sync_daemon_interface` (vrrp_complete_init).
 */
export function buildSyncSection(
  syncDaemon: Statement | null,
  instances: readonly KeepalivedInstance[],
  notes: ImportNotes,
): Entry[] {
  const all = [syncDaemon, ...instances.map(({ syncInterface }) => syncInterface)].filter((found) => found !== null);
  const [statement, ...ignored] = all;
  if (statement === undefined) return [];
  for (const other of ignored) reportIgnored(other, ONE_SYNC_DAEMON, notes);
  const { words, at } = statement;
  const { instanceName, options } = parseOptions(statement, notes);
  const instance = instances.find(({ name }) => name === instanceName);
  if (instanceName !== undefined && instance === undefined)
    return reportIgnored(statement, `no vrrp_instance is named ${instanceName}; connection sync is off`, notes) ?? [];
  const parts = new Map([['id', entry('id', instance?.vrid ?? 0, at)], ...options]);
  return [entry('sync', map(entry('interface', words[1] ?? '', at), ...parts.values()), at)];
}

function parseOptions(
  statement: Statement,
  notes: ImportNotes,
): { readonly instanceName: string | undefined; readonly options: ReadonlyMap<string, Entry> } {
  const { words, at } = statement;
  const options = new Map<string, Entry>();
  const put = (key: string, found: string | number | undefined): void => {
    if (found !== undefined) options.set(key, entry(key, found, at));
  };
  let instanceName: string | undefined;
  for (let index = 2; index < words.length; index++) {
    const word = words[index] ?? '';
    const rule = NUMERIC_OPTIONS.get(word);
    if (rule !== undefined) put(word, readInteger(statement, rule, notes, ++index));
    else if (word === 'group') put(word, words[++index]);
    else if (word === 'inst') instanceName = [instanceName, words[++index]].find((name) => name !== undefined);
    else if (index === 2) instanceName = word;
    // Older releases of keepalived took the ID as a third argument.
    else if (index === 3) put('id', readInteger(statement, SYNC_ID, notes, index));
    else notes.add('decide', at, `lvs_sync_daemon ${word}`, 'keepalived also ignores this unknown option');
  }
  return { instanceName, options };
}
