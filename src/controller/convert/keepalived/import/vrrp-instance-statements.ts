/** Reads the statements of a `vrrp_instance` block in their order, as keepalived's vrrp_parser.c does. */

import { type Address, getFamily, isMulticast } from '../../../../model/address.ts';
import { INSTANCE_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { areDraftsEqual, type Draft, entry, type Origin, value } from '../../editable-yaml-tree.ts';
import { parseAuthHmac } from './auth-hmac-block.ts';
import { parseAuthentication } from './authentication-block.ts';
import {
  escapeSecretSyntax,
  getBlockStatements,
  type KeywordHandlers,
  parseAddressArgument,
  readBlock,
  toAddress,
} from './block-reader.ts';
import type { GlobalSettings } from './global-defs-block.ts';
import type { ImportNotes } from './import-notes.ts';
import { createKeyHandlers } from './key-reader.ts';
import { createNotifyHandlers, NotifyCommands } from './notify-commands.ts';
import { readInteger, readSeconds, readSwitch, reportIgnored } from './numbers.ts';
import { SKIPPED_IN_INSTANCE } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { createTrackHandlers, type TrackerDefinitions } from './track-blocks.ts';
import { parseVirtualInterfaceName } from './use-vmac.ts';
import { parseVip, type VipContext } from './virtual-ipaddress.ts';
import { parseRoute } from './virtual-routes.ts';
import type { InstanceState } from './vrrp-instance-entries.ts';

export interface BlockContext extends TrackerDefinitions {
  readonly globals: GlobalSettings;
  readonly addresses: VipContext['addresses'];
}

export function readInstanceBlock(
  statement: Statement,
  { globals, scripts, processes, addresses }: BlockContext,
  notes: ImportNotes,
): InstanceState {
  const { isStrict, plainChecksum, scriptUser } = globals;
  // The interface may be set after the VIPs.
  const interfaceName = getBlockStatements(statement).findLast(({ words }) => words[0] === 'interface')?.words[1];
  const commands = new NotifyCommands(scriptUser, notes);
  const state: InstanceState = {
    vips: [],
    excluded: [],
    placeholders: [],
    routes: [],
    peers: [],
    trackers: [],
    authenticationBlocks: [],
    commands,
    keys: { ...globals.keys },
    isStrict,
    plainChecksum,
  };
  const handlers = {
    ...createKeyHandlers(INSTANCE_KEYWORDS, state.keys, notes),
    ...createHandlers(state, notes),
    ...createAddressHandlers(state, { interface: interfaceName, addresses }, notes),
    ...createTrackHandlers(state.trackers, { scripts, processes }, notes),
    ...createNotifyHandlers(commands),
  };
  readBlock(getBlockStatements(statement), handlers, SKIPPED_IN_INSTANCE, notes);
  return { ...state, authentication: parseAuthentication(state.authenticationBlocks, notes) };
}

function explainIgnoredVip(address: Address, { vips, family }: InstanceState): string | undefined {
  if (vips.some((vip) => vip.address === address)) return 'the address is listed twice; only the first line is used';
  return family === getFamily(address)
    ? undefined
    : 'keepalived also ignores a VIP of the other address family; to use it, list it in `extra_vips`';
}

function createAddressHandlers(state: InstanceState, vipContext: VipContext, notes: ImportNotes): KeywordHandlers {
  const forEachVip = (make: (address: Draft, of: Address, at: Origin) => void) => (statement: Statement) => {
    for (const line of getBlockStatements(statement)) {
      const vip = parseVip(line, vipContext, notes);
      if (vip !== undefined) make(vip.draft, vip.address, line.at);
      else if (statement.words[0] === 'virtual_ipaddress' && toAddress(line.words[0]) === undefined)
        state.placeholders.push({ draft: value(escapeSecretSyntax(line.words[0] ?? '')), at: line.at });
    }
  };
  const readOwnFamily = (statement: Statement, index = 1): Address | undefined => {
    const address = parseAddressArgument(statement, notes, index);
    if (address === undefined) return undefined;
    state.family ??= getFamily(address);
    if (state.family === getFamily(address)) return address;
    return reportIgnored(statement, 'an earlier address of the instance has the other family', notes);
  };
  const setSource = (statement: Statement): void => {
    const address = readOwnFamily(statement);
    if (address !== undefined) state.source = address;
  };
  return {
    unicast_src_ip: setSource,
    mcast_src_ip: setSource,
    mcast_dst_ip: (statement: Statement) => {
      const address = readOwnFamily(statement);
      if (address === undefined) return;
      if (!isMulticast(address)) reportIgnored(statement, 'it expects a multicast address', notes);
      state.group = isMulticast(address) ? entry('multicast_group', address, statement.at) : null;
    },
    unicast_peer: (statement: Statement) => {
      for (const line of getBlockStatements(statement)) {
        const address = readOwnFamily(line, 0);
        if (address !== undefined && !state.peers.includes(address)) state.peers.push(address);
        if (line.words.length > 1)
          notes.add('lost', line.at, formatStatement(line), 'lvsctl does not check the TTL of unicast peers');
      }
    },
    virtual_ipaddress: forEachVip((draft, address, at) => {
      state.family ??= getFamily(address);
      const reason = explainIgnoredVip(address, state);
      if (reason === undefined) state.vips.push({ draft, address, at });
      else notes.add('decide', at, address, reason);
    }),
    virtual_ipaddress_excluded: forEachVip((draft, address, at) => state.excluded.push({ draft, address, at })),
    virtual_routes: (statement: Statement) => {
      for (const line of getBlockStatements(statement)) {
        const route = parseRoute(line, notes);
        if (route === undefined) continue;
        if (!state.routes.some(({ draft }) => areDraftsEqual(draft, route.draft))) state.routes.push(route);
        else notes.add('harmless', line.at, formatStatement(line), 'an earlier line has the same route');
      }
    },
  };
}

const UNKNOWN_STATE_REASON =
  'imported as BACKUP, as keepalived reads it; it expects MASTER or BACKUP in capital letters';

function createHandlers(state: InstanceState, notes: ImportNotes): KeywordHandlers {
  const set = <Key extends keyof InstanceState>(key: Key, value: InstanceState[Key] | undefined): void => {
    if (value !== undefined) state[key] = value;
  };
  return {
    state: (statement: Statement) => {
      const [, name] = statement.words;
      if (name !== 'MASTER' && name !== 'BACKUP')
        notes.add('decide', statement.at, formatStatement(statement), UNKNOWN_STATE_REASON);
      if (name === 'BACKUP' && state.isMaster) reportIgnored(statement, '`state MASTER` comes before it', notes);
      else set('isMaster', name === 'MASTER');
    },
    interface: ({ words }: Statement) => set('interface', words[1]),
    virtual_router_id: (line: Statement) => set('vrid', readInteger(line, { range: [1, 255], isStrict: true }, notes)),
    priority: (line: Statement) =>
      set('priority', readInteger(line, { range: [1, 255], isStrict: true, fallback: 100 }, notes)),
    version: (statement: Statement) => {
      const number = readInteger(statement, { range: [2, 3] }, notes);
      if (number !== 2 && number !== 3) return;
      if (number === (state.version?.number ?? (state.family === 6 ? 3 : number)))
        state.version = { at: statement.at, number };
      else reportIgnored(statement, 'an earlier line of the instance needs the other version', notes);
    },
    advert_int: (statement: Statement) => {
      const ms = readSeconds(statement, { range: [0.01, 255] }, notes);
      if (ms !== undefined) state.interval = { at: statement.at, ms };
    },
    authentication: (statement: Statement) => void state.authenticationBlocks.push(statement),
    strict_mode: (statement: Statement) => set('isStrict', readSwitch(statement, notes)),
    accept: () => set('accepts', true),
    lvs_sync_daemon_interface: (statement: Statement) =>
      set(
        'syncInterface',
        state.syncInterface ? reportIgnored(statement, 'it uses only the first one', notes) : statement,
      ),
    auth_hmac: (statement: Statement) => set('signing', parseAuthHmac(statement, notes)),
    nopreempt: ({ at }: Statement) => set('nopreempt', at),
    preempt: () => {
      delete state.nopreempt;
    },
    preempt_delay: (statement: Statement) => {
      const ms = readSeconds(statement, { range: [0, 1000], fallback: 0 }, notes);
      if (ms !== undefined) state.delay = { at: statement.at, ms };
    },
    v3_checksum_as_v2: (statement: Statement) => set('plainChecksum', readSwitch(statement, notes) ? statement : null),
    use_vmac: (statement: Statement) =>
      set('vmac', { at: statement.at, name: parseVirtualInterfaceName(statement, state.vmac?.name, notes) }),
    vmac_xmit_base: ({ at }: Statement) => set('isSentFromBase', at),
  };
}
