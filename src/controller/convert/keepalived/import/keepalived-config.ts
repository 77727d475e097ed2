/** Converts the statements of one keepalived.conf into topology entries, and adds notes for everything else. */
import { type Draft, type Entry, entry, map } from '../../editable-yaml-tree.ts';
import {
  formatDuration,
  getBlockStatements,
  type KeywordHandlers,
  parseAddressArgument,
  parseInteger,
  readBlock,
} from './block-reader.ts';
import { createGarpHandlers, type GarpSettings } from './gratuitous-arp.ts';
import type { ImportNotes } from './import-notes.ts';
import { type KeepalivedListener, parseServerGroup } from './listen-addresses.ts';
import { buildNotifyEntry, createNotifyHandlers, type NotifyState, parseUser } from './notify-commands.ts';
import { SKIPPED_AT_TOP_LEVEL, SKIPPED_IN_GLOBAL_DEFS, SKIPPED_IN_SYNC_GROUP } from './skipped-keywords.ts';
import type { Statement } from './statement-parser.ts';
import { parseVrrpScript } from './track-blocks.ts';
import { type KeepalivedService, parseVirtualServer } from './virtual-server-block.ts';
import { type InstanceDefaults, type KeepalivedInstance, parseInstance } from './vrrp-instance-block.ts';

export interface KeepalivedConfig {
  readonly routerId: string | null;
  readonly instances: readonly KeepalivedInstance[];
  /** The sync groups. Members are the instance names used in this file. */
  readonly groups: readonly { readonly name: string; readonly members: readonly string[]; readonly part: Entry }[];
  readonly scripts: readonly Entry[];
  /** The topology sections `sync` and `ipvs`, converted from this file. */
  readonly sections: readonly Entry[];
  readonly services: readonly KeepalivedService[];
}

interface Globals {
  routerId: string | null;
  version: 2 | 3;
  garp: GarpSettings;
  user: Entry | null;
  readonly group: { 4: Entry | null; 6: Entry | null };
  readonly sections: Entry[];
}

export function parseKeepalivedConfig(statements: readonly Statement[], notes: ImportNotes): KeepalivedConfig {
  const globals: Globals = {
    routerId: null,
    version: 2,
    garp: {},
    user: null,
    group: { 4: null, 6: null },
    sections: [],
  };
  const findBlocks = (keyword: string): readonly Statement[] => statements.filter(({ words }) => words[0] === keyword);
  // Blocks are processed in dependency order, not in file order.
  for (const block of findBlocks('global_defs'))
    readBlock(getBlockStatements(block), createGlobalHandlers(globals, notes), SKIPPED_IN_GLOBAL_DEFS, notes);
  const groups = new Map<string, KeepalivedListener[]>();
  for (const block of findBlocks('virtual_server_group'))
    groups.set(block.words[1] ?? '', parseServerGroup(block, notes));
  const defaults: InstanceDefaults = { version: globals.version, group: globals.group, garp: globals.garp };
  const known = new Set([
    'global_defs',
    'virtual_server_group',
    'vrrp_instance',
    'vrrp_sync_group',
    'vrrp_script',
    'virtual_server',
  ]);
  readBlock(
    statements.filter(({ words }) => !known.has(words[0] ?? '')),
    {},
    SKIPPED_AT_TOP_LEVEL,
    notes,
  );
  return {
    routerId: globals.routerId,
    instances: findBlocks('vrrp_instance').flatMap((block) => parseInstance(block, defaults, notes) ?? []),
    groups: findBlocks('vrrp_sync_group').map((block) => parseSyncGroup(block, notes)),
    scripts: findBlocks('vrrp_script').map((block) => parseVrrpScript(block, globals.user, notes)),
    sections: globals.sections,
    services: findBlocks('virtual_server').flatMap((block) => parseVirtualServer(block, groups, notes)),
  };
}

function createGlobalHandlers(globals: Globals, notes: ImportNotes): KeywordHandlers {
  const multicast = (family: 4 | 6) => (statement: Statement) => {
    const address = parseAddressArgument(statement, notes);
    if (address !== undefined) globals.group[family] = entry('multicast_group', address, statement.at);
  };
  return {
    router_id: ({ words }) => {
      globals.routerId = words[1] ?? null;
    },
    vrrp_version: (statement) => {
      globals.version = parseInteger(statement, notes) === 3 ? 3 : 2;
    },
    vrrp_mcast_group4: multicast(4),
    vrrp_mcast_group6: multicast(6),
    script_user: (statement) => {
      const holder: { user: Entry | null } = { user: null };
      parseUser(statement, 1, holder, notes);
      globals.user = holder.user;
    },
    lvs_sync_daemon: (statement) => void globals.sections.push(parseSyncDaemon(statement, notes)),
    lvs_timeouts: (statement) => void globals.sections.push(...parseTimeouts(statement, notes)),
    ...createGarpHandlers(
      'vrrp_garp_',
      () => globals.garp,
      (garp) => {
        globals.garp = garp;
      },
      notes,
    ),
  };
}

/**
 * Converts `lvs_sync_daemon INTERFACE [[inst] INSTANCE] [id N] …`. INSTANCE is not imported. Without `id`, keepalived
 * uses the VRID of INSTANCE as the sync ID, and lvsctl uses the VRID of the topology's first VRRP instance.
 */
function parseSyncDaemon({ words, at }: Statement, notes: ImportNotes): Entry {
  const keys: Readonly<Record<string, 'number' | 'text'>> = {
    id: 'number',
    maxlen: 'number',
    port: 'number',
    ttl: 'number',
    group: 'text',
  };
  const parts: Entry[] = [entry('interface', words[1] ?? '', at)];
  for (let index = 2; index < words.length; index++) {
    const word = words[index] ?? '';
    const kind = keys[word];
    if (kind === undefined) continue;
    const text = words[++index] ?? '';
    if (kind === 'text' || /^\d{1,6}$/.test(text)) parts.push(entry(word, kind === 'text' ? text : Number(text), at));
    else notes.add('lost', at, `${word} ${text}`, 'expected a number');
  }
  return entry('sync', map(...parts), at);
}

function parseTimeouts({ words, at }: Statement, notes: ImportNotes): Entry[] {
  const keys: Readonly<Record<string, string>> = { tcp: 'tcp', tcpfin: 'tcp_fin', udp: 'udp' };
  const parts: Entry[] = [];
  for (let index = 1; index < words.length; index += 2) {
    const [key, seconds = ''] = [keys[words[index] ?? ''], words[index + 1]];
    if (key !== undefined && /^\d{1,7}$/.test(seconds))
      parts.push(entry(key, formatDuration(Number(seconds) * 1000), at));
    else
      notes.add(
        'lost',
        at,
        words.slice(index, index + 2).join(' '),
        'expected tcp, tcpfin or udp, followed by a number of seconds',
      );
  }
  return parts.length === 0 ? [] : [entry('ipvs', map(entry('timeouts', map(...parts), at)), at)];
}

function parseSyncGroup(statement: Statement, notes: ImportNotes): KeepalivedConfig['groups'][number] {
  const notified: NotifyState = { commands: new Map(), user: null };
  const members: string[] = [];
  const handlers: KeywordHandlers = {
    // A line may list one or several members.
    group: (line) => void members.push(...getBlockStatements(line).flatMap(({ words }) => words)),
    ...createNotifyHandlers(notified, notes),
  };
  readBlock(getBlockStatements(statement), handlers, SKIPPED_IN_SYNC_GROUP, notes);
  const { at, words } = statement;
  const list: Draft = { kind: 'list', items: members.map((name) => ({ draft: { kind: 'value', value: name }, at })) };
  const name = words[1] ?? '';
  return { name, members, part: entry(name, map(entry('members', list, at), ...buildNotifyEntry(notified)), at) };
}
