/** Reads a `virtual_server … { … }` block (keepalived.conf(5), "LVS configuration"). */

import { type Family, getFamily } from '../../../../model/address.ts';
import { INT_MAX, UINT_MAX } from '../../../../model/config/keywords/keyword-row.ts';
import { SERVICE_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { type Entry, entry, type Origin, toPlainValue } from '../../editable-yaml-tree.ts';
import type { IpvsService } from '../../ipvsadm/parse-rules.ts';
import { getBlockStatements, type KeywordHandlers, readBlock } from './block-reader.ts';
import { createTimingHandlers } from './check-timing.ts';
import { type Forwarding, parseForwarding, parseScheduler } from './forwarding-settings.ts';
import type { ImportNotes } from './import-notes.ts';
import { createKeyHandlers, type KeyEntries, nestEntries } from './key-reader.ts';
import { type KeepalivedListener, resolveListeners } from './listen-addresses.ts';
import { readInteger, reportIgnored } from './numbers.ts';
import {
  buildPersistenceEntry,
  createPersistenceHandlers,
  enablePersistence,
  type PersistenceState,
} from './persistence.ts';
import { parseRealServers, type RealServer, type ServerStatement, SUPPORTED_WEIGHTS } from './real-server-block.ts';
import type { Scheduler } from './service-policy.ts';
import { SKIPPED_IN_VIRTUAL_SERVER } from './skipped-keywords.ts';
import { createSorryHandlers, type SorryServer } from './sorry-server.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { reportFlagValue } from './switches.ts';
import { parseVirtualHost } from './url-block.ts';

export interface VirtualServer {
  readonly statement: Statement;
  readonly listeners: readonly KeepalivedListener[];
  readonly protocol: string;
  /** The address family of the marks that have none of their own. */
  readonly family: Family;
  /** The entries of the plain keys and of `persistence`. */
  readonly scheduling: readonly Entry[];
  readonly scheduler: Scheduler | null;
  readonly forwarding: Forwarding;
  readonly servers: readonly RealServer[];
  readonly sorry: SorryServer | null;
  /** The entries of `quorum`, without its commands. */
  readonly quorum: readonly Entry[];
  /** The statements `quorum_up` and `quorum_down`. */
  readonly quorumCommands: readonly Statement[];
  readonly haSuspend: Statement | null;
  readonly scriptUser: Entry;
}

interface BlockContext {
  readonly groups: ReadonlyMap<string, readonly KeepalivedListener[]>;
  readonly scriptUser: Entry;
  /** The director's IPVS table, or an empty list if it is unknown. */
  readonly table: readonly IpvsService[];
}

interface Setting<Value> {
  readonly value: Value;
  readonly at: Origin;
}

interface BlockState extends PersistenceState {
  readonly servers: ServerStatement[];
  readonly flags: Set<string>;
  readonly quorumCommands: Statement[];
  readonly timing: KeyEntries;
  virtualhost: Entry | null;
  forwarding: Forwarding | null;
  sorry: SorryServer | null;
  weight: number;
  startsDown: boolean;
  quiesces: boolean;
  protocol?: string;
  scheduler?: Setting<string>;
  readonly keys: KeyEntries;
  hysteresis?: Setting<number>;
  haSuspend?: Statement;
}

/** Returns undefined if keepalived creates no service with a realserver from the block. */
export function parseVirtualServer(
  statement: Statement,
  { groups, scriptUser, table }: BlockContext,
  notes: ImportNotes,
): VirtualServer | undefined {
  const { at } = statement;
  if (!getBlockStatements(statement).some(({ words }) => words[0] === 'real_server')) {
    notes.add('harmless', at, formatStatement(statement), 'it has no real_server, so keepalived ignores it too');
    return undefined;
  }
  const listeners = resolveListeners(statement, groups, notes);
  const state = readServiceBlock(statement, listeners, notes);
  const forwarding = state.forwarding ?? { mode: 'nat', tunnel: null, at };
  const servers = parseRealServers(state.servers, { ...state, forwarding, scriptUser }, notes);
  const [first] = servers;
  if (first === undefined) return undefined;
  const addressListeners = listeners.filter(({ mark }) => mark === null);
  const protocol = state.protocol ?? findProtocolInTable(addressListeners[0], table);
  if (protocol === null && addressListeners.length > 0)
    notes.add('lost', at, formatStatement(statement), NO_PROTOCOL_REASON);
  // IPVS accepts a service for all ports only with persistence, so keepalived turns that on.
  if (addressListeners.some(({ port }) => port === 0)) enablePersistence(state, at);
  // keepalived ignores `ops` with TCP and SCTP, but a mark has no protocol.
  if ((protocol ?? 'udp') !== 'udp' && addressListeners.length > 0) state.keys['one_packet'] = undefined;
  limitQuorum(state, servers, notes);
  const entries = nestEntries(SERVICE_KEYWORDS, state.keys);
  const quorum = entries.find(({ key }) => key === 'quorum')?.draft;
  return {
    statement,
    listeners,
    protocol: protocol ?? 'udp',
    family: state.family ?? getFamily(first.address),
    scheduling: [...entries.filter(({ key }) => key !== 'quorum'), ...buildPersistenceEntry(state)],
    scheduler:
      state.scheduler === undefined
        ? null
        : { name: state.scheduler.value, at: state.scheduler.at, flags: state.flags },
    forwarding,
    servers,
    sorry: state.sorry,
    quorum: quorum?.kind === 'map' ? quorum.entries : [],
    quorumCommands: state.quorumCommands,
    haSuspend: state.haSuspend ?? null,
    scriptUser,
  };
}

/** Returns the protocol that the running keepalived chose for a virtual_server, or null if the table does not tell. */
function findProtocolInTable(wanted: KeepalivedListener | undefined, table: readonly IpvsService[]): string | null {
  const [only, ...more] = table.flatMap(({ listener }) =>
    'port' in listener && listener.address === wanted?.address && listener.port === wanted.port
      ? listener.protocol
      : [],
  );
  return more.length === 0 ? (only ?? null) : null;
}

const NO_PROTOCOL_REASON =
  'the service has no `protocol`, so it is imported as UDP, as keepalived 2 reads it; remove /udp if you mean TCP';

function readServiceBlock(
  statement: Statement,
  [first]: readonly KeepalivedListener[],
  notes: ImportNotes,
): BlockState {
  const isGroup = statement.words[1] === 'group';
  const state: BlockState = {
    servers: [],
    flags: new Set(),
    quorumCommands: [],
    timing: {},
    keys: {},
    virtualhost: null,
    forwarding: null,
    sorry: null,
    timeout: null,
    netmask: null,
    family: isGroup || first?.address == null ? null : getFamily(first.address),
    weight: 1,
    startsDown: false,
    quiesces: false,
  };
  const handlers = {
    ...createKeyHandlers(SERVICE_KEYWORDS, state.keys, notes),
    ...createHandlers(state, notes),
    ...createTimingHandlers(state.timing, 'server', notes),
    ...createPersistenceHandlers(state, isGroup, notes),
    ...createSorryHandlers(state, notes),
  };
  readBlock(getBlockStatements(statement), handlers, SKIPPED_IN_VIRTUAL_SERVER, notes);
  return state;
}

const UNREACHABLE_QUORUM_REASON =
  'quorum plus hysteresis is above the total weight, so keepalived never reaches the quorum; lvsctl has it at the start';

/** keepalived lowers a quorum to the total weight, and the hysteresis to less than the quorum (check_data.c). */
function limitQuorum({ keys, hysteresis }: BlockState, servers: readonly RealServer[], notes: ImportNotes): void {
  const limit = (
    key: string,
    keyword: string,
    given: Setting<number> | undefined,
    max: number,
    bound: string,
  ): number | undefined => {
    if (given === undefined || given.value === 0) return undefined;
    if (given.value > max)
      notes.add('decide', given.at, `${keyword} ${given.value}`, `keepalived also lowers it to ${max}, ${bound}`);
    keys[key] = entry(key, Math.min(given.value, max), given.at);
    return Math.min(given.value, max);
  };
  const total = servers.reduce((sum, { weight }) => sum + weight, 0) || 1;
  const weight = keys['quorum.weight'];
  const given = weight?.at ? { value: Number(toPlainValue(weight.draft)), at: weight.at } : undefined;
  const quorum = limit('quorum.weight', 'quorum', given, total, 'the total weight of the realservers') ?? 1;
  if (hysteresis !== undefined && quorum + Math.min(hysteresis.value, quorum - 1) > total)
    notes.add('lost', hysteresis.at, 'hysteresis', UNREACHABLE_QUORUM_REASON);
  limit('quorum.hysteresis', 'hysteresis', hysteresis, quorum - 1, 'one less than the quorum');
}

function parseFamily(line: Statement, known: Family | null, notes: ImportNotes): Family | undefined {
  const [, name = ''] = line.words;
  if (!/^inet6?$/.test(name)) return reportIgnored(line, 'it expects inet or inet6', notes);
  const family = name === 'inet' ? 4 : 6;
  return family === (known ?? family) ? family : reportIgnored(line, 'the service has the other address family', notes);
}

function createHandlers(state: BlockState, notes: ImportNotes): KeywordHandlers {
  const set = <Key extends keyof BlockState>(key: Key, value: BlockState[Key] | undefined): void => {
    if (value !== undefined) state[key] = value;
  };
  const at = <Value>(statement: Statement, value: Value | undefined): Setting<Value> | undefined =>
    value === undefined ? undefined : { value, at: statement.at };
  const method = (line: Statement): void => set('forwarding', parseForwarding(line, state.forwarding, notes));
  const scheduler = (line: Statement): void => set('scheduler', at(line, parseScheduler(line, notes)));
  const flag = (line: Statement): void => {
    const [owner, name = ''] = line.words[0]?.split('-') ?? [];
    if (owner === state.scheduler?.value) state.flags.add(name);
    else reportIgnored(line, `\`lvs_sched ${owner}\` does not come before it`, notes);
  };
  const turnOn = (key: 'startsDown' | 'quiesces') => (line: Statement) => {
    reportFlagValue(line, notes);
    state[key] = true;
  };
  const addCommand = (line: Statement): void => {
    if (state.quorumCommands.every(({ words }) => words[0] !== line.words[0])) state.quorumCommands.push(line);
    else reportIgnored(line, 'it uses only the first command', notes);
  };
  return {
    lb_algo: scheduler,
    lvs_sched: scheduler,
    lb_kind: method,
    lvs_method: method,
    'sh-port': flag,
    'mh-port': flag,
    'sh-fallback': flag,
    'mh-fallback': flag,
    // IP_VS_SVC_F_SCHED1 and IP_VS_SVC_F_SCHED2. Only sh and mh read them.
    'flag-1': () => void state.flags.add('fallback'),
    'flag-2': () => void state.flags.add('port'),
    protocol: (line) => {
      const protocol = line.words[1]?.toLowerCase() ?? '';
      set(
        'protocol',
        /^(tcp|udp|sctp)$/.test(protocol) ? protocol : reportIgnored(line, 'it expects TCP, UDP or SCTP', notes),
      );
    },
    ip_family: (line) => set('family', parseFamily(line, state.family, notes)),
    virtualhost: (line) => set('virtualhost', parseVirtualHost(line, notes)),
    weight: (line) => set('weight', readInteger(line, { range: [1, INT_MAX], supported: SUPPORTED_WEIGHTS }, notes)),
    alpha: turnOn('startsDown'),
    inhibit_on_failure: turnOn('quiesces'),
    ha_suspend: (line) => set('haSuspend', line),
    hysteresis: (line) => set('hysteresis', at(line, readInteger(line, { range: [0, UINT_MAX] }, notes))),
    quorum_up: addCommand,
    quorum_down: addCommand,
    real_server: (statement) =>
      void state.servers.push({ statement, forwarding: state.forwarding, timing: { ...state.timing } }),
  };
}
