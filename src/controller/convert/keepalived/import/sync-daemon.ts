/** Converts keepalived's connection sync settings to the topology's `sync` section. */
import { type Entry, entry, map } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import type { Statement } from './statement-parser.ts';
import type { KeepalivedInstance } from './vrrp-instance-block.ts';

const NUMERIC_OPTIONS: readonly string[] = ['id', 'maxlen', 'port', 'ttl'];

/**
 * Converts `lvs_sync_daemon INTERFACE [[inst] INSTANCE] [id N] …`, or the older `lvs_sync_daemon_interface` of an
 * instance. Without `id`, keepalived uses the VRID of the instance as the sync ID.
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
  for (let index = 2; index < words.length; index++) {
    const [option = '', text = ''] = words.slice(index);
    if (option === 'group') parts.set(option, entry(option, text, at));
    else if (!NUMERIC_OPTIONS.includes(option)) continue;
    else if (/^\d{1,6}$/.test(text)) parts.set(option, entry(option, Number(text), at));
    else notes.add('lost', at, `${option} ${text}`, 'expected a number');
    index++;
  }
  return [entry('sync', map(...parts.values()), at)];
}
