/** Converts the statements of one keepalived.conf into topology entries, and adds notes for everything else. */

import type { NumberRule } from '../../../../model/config/keywords/keyword-row.ts';
import type { HostAddress } from '../../../host/facts/network.ts';
import { type Entry, entry, map, replaceEntries } from '../../editable-yaml-tree.ts';
import type { IpvsService } from '../../ipvsadm/parse-rules.ts';
import { readBlock } from './block-reader.ts';
import { parseGlobalDefs } from './global-defs-block.ts';
import { ImportNotes } from './import-notes.ts';
import { buildServices, type KeepalivedService } from './keepalived-service.ts';
import { parseServerGroup } from './listen-addresses.ts';
import { buildAlertEntry } from './mail-settings.ts';
import { PORT, readInteger, reportIgnored } from './numbers.ts';
import { SKIPPED_AT_TOP_LEVEL } from './skipped-keywords.ts';
import { applySslBlock } from './ssl-block.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { type KeepalivedSyncGroup, parseSyncGroup } from './sync-group-block.ts';
import { applyGroupRules, claimMembers } from './sync-group-rules.ts';
import type { ScriptsByName, TrackerDefinitions } from './track-blocks.ts';
import { parseTrackProcess } from './track-process-block.ts';
import { claimUniqueName } from './unique-name.ts';
import { parseVirtualServer } from './virtual-server-block.ts';
import { type KeepalivedInstance, parseInstance } from './vrrp-instance-block.ts';
import { OWNER_PRIORITY } from './vrrp-instance-entries.ts';
import { parseVrrpScript } from './vrrp-script-block.ts';

export interface KeepalivedConfig {
  readonly routerId: string | null;
  readonly instances: readonly KeepalivedInstance[];
  readonly groups: readonly KeepalivedSyncGroup[];
  readonly scripts: readonly Entry[];
  /** The topology sections `sync`, `ipvs` and `alerts`, converted from this file. */
  readonly sections: readonly Entry[];
  readonly services: readonly KeepalivedService[];
}

/** What keepalived takes from the director that it runs on. */
interface HostDefaults {
  readonly scriptUser: Entry;
  /** The director's IPVS table, or an empty list if it is unknown. */
  readonly table: readonly IpvsService[];
  /** The director's addresses, or an empty list if they are unknown. */
  readonly addresses: readonly HostAddress[];
}

const CONVERTED_BLOCKS: readonly string[] = [
  'global_defs',
  'virtual_server_group',
  'vrrp_instance',
  'vrrp_sync_group',
  'vrrp_script',
  'vrrp_track_process',
  'virtual_server',
  'SSL',
];

/** Converts the blocks in the order in which they depend on each other, not in the order of the file. */
export function parseKeepalivedConfig(
  statements: readonly Statement[],
  host: HostDefaults,
  notes: ImportNotes,
): KeepalivedConfig {
  const blocks = omitInvalidBlocks(statements, notes);
  const findBlocks = (keyword: string): Statement[] => blocks.filter(({ words }) => words[0] === keyword);
  const mapByName = <Value>(keyword: string, parse: (block: Statement) => Value): Map<string, Value> =>
    new Map(findBlocks(keyword).map((block) => [block.words[1] ?? '', parse(block)]));
  const others = statements.filter(({ words }) => !CONVERTED_BLOCKS.includes(words[0] ?? ''));
  readBlock(others, {}, SKIPPED_AT_TOP_LEVEL, notes);
  const globals = parseGlobalDefs(statements, host.scriptUser, notes);
  const { routerId, scriptUser } = globals;
  const scriptNames = new Set<string>();
  const scripts = mapByName('vrrp_script', (block) =>
    parseVrrpScript(block, claimUniqueName(block.words[1] ?? '', 'script', scriptNames), scriptUser, notes),
  );
  const processes = mapByName('vrrp_track_process', (block) => parseTrackProcess(block, notes));
  // keepalived looks up a tracker when it reads the name, so only the definitions above that line count.
  const selectDefinitions = (block: Statement): TrackerDefinitions => {
    const earlier = new Set(
      statements.slice(0, statements.indexOf(block)).map(({ words }) => `${words[0]} ${words[1]}`),
    );
    const select = <Value>(keyword: string, all: ReadonlyMap<string, Value>): Map<string, Value> =>
      new Map([...all].filter(([name]) => earlier.has(`${keyword} ${name}`)));
    return { scripts: select('vrrp_script', scripts), processes: select('vrrp_track_process', processes) };
  };
  const parsedGroups = findBlocks('vrrp_sync_group').map((block) => {
    const group = parseSyncGroup(block, selectDefinitions(block), scriptUser, notes);
    return { ...group, notify: [...group.notify, ...buildAlertEntry(block, globals)] };
  });
  const groups = claimMembers(parsedGroups, notes);
  const parseInstances = (owners: ReadonlySet<string>, into: ImportNotes): KeepalivedInstance[] => {
    const context = { globals, groups, owners, virtualInterfaces: new Set<string>(), addresses: host.addresses };
    return findBlocks('vrrp_instance').flatMap((block) => {
      const instance = parseInstance(block, { ...context, ...selectDefinitions(block) }, into);
      return instance === undefined
        ? []
        : { ...instance, shared: [...instance.shared, ...buildAlertEntry(block, globals)] };
    });
  };
  // The trackers of a group depend on the priorities of all its members, so these are read first.
  const hasGroupTrackers = groups.some(({ trackers }) => trackers.length > 0);
  const owners = (hasGroupTrackers ? parseInstances(new Set(), new ImportNotes()) : []).filter(
    ({ priority }) => priority === OWNER_PRIORITY,
  );
  const instances = applyGroupRules(parseInstances(new Set(owners.map(({ name }) => name)), notes), groups, notes);
  const serverGroups = mapByName('virtual_server_group', (block) => parseServerGroup(block, notes));
  const context = { groups: serverGroups, scriptUser, table: host.table };
  const servers = findBlocks('virtual_server').flatMap((block) => parseVirtualServer(block, context, notes) ?? []);
  const services = buildServices(servers, new Set(instances.flatMap(({ vips }) => vips)), notes);
  const sync = buildSyncSection(globals.syncDaemon, instances, notes);
  return {
    routerId,
    instances,
    groups,
    scripts: selectTrackedScripts(scripts, instances, notes),
    sections: [
      ...sync,
      ...(servers.length + sync.length > 0 ? globals.sections : omitTimeouts(globals.sections, notes)),
    ],
    services: applySslBlock(statements, services, notes),
  };
}

function omitTimeouts(sections: readonly Entry[], notes: ImportNotes): Entry[] {
  const omit = (found: Entry): Entry | null => {
    if (found.key !== 'timeouts' || found.at === null) return found;
    notes.add('harmless', found.at, 'lvs_timeouts', 'keepalived also ignores it without a service or connection sync');
    return null;
  };
  return sections.map((section) => ({ ...section, draft: replaceEntries(section.draft, omit) }));
}

const NAMED_BLOCKS: readonly string[] = [
  'vrrp_instance',
  'vrrp_sync_group',
  'vrrp_script',
  'vrrp_track_process',
  'virtual_server_group',
];

/** keepalived requires a name, and uses only the first block with each name. */
function omitInvalidBlocks(statements: readonly Statement[], notes: ImportNotes): Statement[] {
  const seen = new Set<string>();
  return statements.filter((statement) => {
    const [keyword = '', name] = statement.words;
    if (!NAMED_BLOCKS.includes(keyword)) return true;
    const isRepeated = seen.has(`${keyword} ${name}`);
    seen.add(`${keyword} ${name}`);
    if (name === undefined) notes.add('wrong', statement.at, keyword, 'the block has no name');
    else if (isRepeated)
      notes.add(
        'decide',
        statement.at,
        formatStatement(statement),
        'an earlier block has this name, so keepalived ignores this one too',
      );
    return !isRepeated;
  });
}

function selectTrackedScripts(
  scripts: ScriptsByName,
  instances: readonly KeepalivedInstance[],
  notes: ImportNotes,
): Entry[] {
  const tracked = new Set(
    instances.flatMap(({ trackers }) => trackers.filter(({ kind }) => kind === 'scripts').map(({ name }) => name)),
  );
  const parts = [...scripts.values()].flatMap((script) => script?.part ?? []);
  for (const { key, at } of parts)
    if (!tracked.has(key) && at !== null)
      notes.add(
        'harmless',
        at,
        `vrrp_script ${key}`,
        'no instance makes use of the script, so keepalived does not run it',
      );
  return parts.filter(({ key }) => tracked.has(key));
}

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
function buildSyncSection(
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
