/** Converts keepalived's connection sync settings to the topology's `sync` section. */
import { type Entry, entry, map } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';
import type { KeepalivedInstance } from './vrrp-instance-block.ts';

const NUMERIC_OPTIONS: readonly string[] = ['id', 'maxlen', 'port', 'ttl'];

/**
 * Converts `lvs_sync_daemon INTERFACE [[inst] INSTANCE] [id N] …`, or the older `lvs_sync_daemon_interface` of an
 * instance. Without `id`, keepalived uses the VRID of the instance as the sync ID, or 0 if there is no instance.
 */
export function buildSyncSection(
  syncDaemon: Statement | null,
  instances: readonly KeepalivedInstance[],
  notes: ImportNotes,
): Entry[] {
  const owner = instances.find(({ syncInterface }) => syncInterface !== null);
  const statement = syncDaemon ?? owner?.syncInterface;
  if (statement == null) return [];
  const { words, at } = statement;
  const parts = new Map([['interface', entry('interface', words[1] ?? '', at)]]);
  const instanceName = words[2] === 'inst' ? words[3] : words[2];
  const instance = syncDaemon === null ? owner : instances.find(({ name }) => name === instanceName);
  if (instance !== undefined) parts.set('id', entry('id', instance.vrid, at));
  // Older releases of keepalived took the ID as a third argument.
  if (/^\d{1,3}$/.test(words[3] ?? '') && instance?.name === words[2])
    parts.set('id', entry('id', Number(words[3]), at));
  for (const option of parseOptions(statement, notes)) parts.set(option.key, option);
  if (!parts.has('id')) parts.set('id', entry('id', 0, at));
  return [entry('sync', map(...parts.values()), at)];
}

function parseOptions({ words, at }: Statement, notes: ImportNotes): Entry[] {
  return words.flatMap((option, index) => {
    const text = words[index + 1] ?? '';
    if (option === 'group') return [entry(option, text, at)];
    if (!NUMERIC_OPTIONS.includes(option)) return [];
    if (/^\d{1,6}$/.test(text)) return [entry(option, Number(text), at)];
    notes.add('lost', at, `${option} ${text}`, 'expected a number');
    return [];
  });
}
