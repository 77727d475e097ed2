/** Converts the statements of one keepalived.conf into topology entries, and adds notes for everything else. */

import type { HostAddress } from '../../../host/facts/network.ts';
import type { Entry } from '../../editable-yaml-tree.ts';
import type { IpvsService } from '../../ipvsadm/parse-rules.ts';
import { readBlock } from './block-reader.ts';
import { parseGlobalDefs } from './global-defs-block.ts';
import { ImportNotes } from './import-notes.ts';
import { buildServices, type KeepalivedService } from './keepalived-service.ts';
import { parseServerGroup } from './listen-addresses.ts';
import { buildAlertEntry } from './mail-settings.ts';
import { SKIPPED_AT_TOP_LEVEL } from './skipped-global-keywords.ts';
import { applySslBlock } from './ssl-block.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { buildSyncSection } from './sync-daemon.ts';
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
  return {
    routerId,
    instances,
    groups,
    scripts: selectTrackedScripts(scripts, instances, notes),
    sections: [...buildSyncSection(globals.syncDaemon, instances, notes), ...globals.sections],
    services: applySslBlock(statements, services, notes),
  };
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
