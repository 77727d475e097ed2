/** Converts a `virtual_server … { … }` block (keepalived.conf(5), "LVS configuration"). */

import { formatEndpoint } from '../../../../model/address.ts';
import {
  areDraftsEqual,
  type Draft,
  type Entry,
  entry,
  map,
  type Origin,
  toPlainValue,
  values,
} from '../../editable-yaml-tree.ts';
import type { IpvsService } from '../../ipvsadm/parse-rules.ts';
import { chooseServiceName } from '../service-name.ts';
import {
  formatDuration,
  getBlockStatements,
  type KeywordHandlers,
  optionalEntry,
  parseInteger,
  readBlock,
} from './block-reader.ts';
import { createTimingHandlers, type Timing } from './check-timing.ts';
import { parseMethod, parseScheduler, parseTunnel } from './forwarding-settings.ts';
import type { ImportNotes } from './import-notes.ts';
import { type KeepalivedListener, resolveListeners } from './listen-addresses.ts';
import { NotifyCommands } from './notify-commands.ts';
import { type KeepalivedDestination, parseRealServer } from './real-server-block.ts';
import { buildFailurePolicy, convertRealserverCommands } from './service-policy.ts';
import { SKIPPED_IN_VIRTUAL_SERVER } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { parseVirtualHost } from './url-block.ts';

export interface KeepalivedService {
  readonly at: Origin;
  /** A descriptive name, derived from the virtual_server_group or the port. */
  readonly name: string;
  /** The VIPs and ports of the service, in topology syntax. Empty for a firewall mark whose rules are unknown. */
  readonly listen: readonly string[];
  readonly mark: number | null;
  /** Set if the director's own firewall rules must keep setting the mark. */
  readonly isMarkExternal: boolean;
  readonly parts: readonly Entry[];
  readonly destinations: readonly KeepalivedDestination[];
}

interface ServiceState {
  readonly parts: Map<string, Entry>;
  readonly quorum: Map<string, Entry>;
  readonly commands: NotifyCommands;
  readonly scriptUser: Entry;
  readonly servers: Statement[];
  readonly flags: Set<string>;
  readonly sorry: Entry[];
  timing: Timing;
  virtualhost: Entry | null;
  protocol: string | null;
  mode: string;
  weight: number;
  startsDown: boolean;
  quiesces: boolean;
}

interface ServiceContext {
  readonly groups: ReadonlyMap<string, readonly KeepalivedListener[]>;
  readonly scriptUser: Entry;
  /** The director's IPVS table, or an empty list if it is unknown. */
  readonly table: readonly IpvsService[];
}

export function parseVirtualServer(
  statement: Statement,
  { groups, scriptUser, table }: ServiceContext,
  notes: ImportNotes,
): KeepalivedService[] {
  const { at } = statement;
  const state = readServiceBlock(statement, scriptUser, notes);
  if (state.servers.length === 0) {
    notes.add('harmless', at, formatStatement(statement), 'it has no real_server, so keepalived ignores it too');
    return [];
  }
  const listeners = resolveListeners(statement, groups, notes);
  const addressListeners = listeners.filter(({ mark }) => mark === null);
  const marks = listeners.flatMap(({ mark }) => mark ?? []);
  state.protocol ??= findProtocolInTable(addressListeners[0], table);
  const protocol = state.protocol ?? 'udp';
  if (state.protocol === null && addressListeners.length > 0)
    notes.add('lost', at, formatStatement(statement), NO_PROTOCOL_REASON);
  if (protocol !== 'udp') state.parts.delete('one_packet'); // keepalived also ignores `ops` then.
  // IPVS accepts a service for all ports only with persistence, so keepalived turns that on.
  if (addressListeners.some(({ port }) => port === 0) && !state.parts.has('persistence'))
    parsePersistence(state, at, {}, notes);
  if (protocol === 'udp' && addressListeners.length > 0 && !state.parts.has('one_packet') && usesInhibit(statement))
    notes.add(
      'decide',
      at,
      'inhibit_on_failure',
      'with UDP, lvsctl removes a failed realserver, so that its flows move to another one',
    );
  const buildService = (serviceListeners: readonly KeepalivedListener[], mark: number | null): KeepalivedService => ({
    at,
    name: chooseServiceName(statement, serviceListeners, protocol, mark),
    listen: serviceListeners.map((listener) => formatListen(listener, protocol)),
    mark,
    isMarkExternal: mark !== null,
    ...buildServiceContents(state, serviceListeners[0]?.port ?? null, at, notes),
  });
  return [
    ...(addressListeners.length > 0 ? [buildService(addressListeners, null)] : []),
    ...marks.map((mark) => buildService([], mark)),
  ];
}

function usesInhibit(statement: Statement): boolean {
  return statement.words[0] === 'inhibit_on_failure' || getBlockStatements(statement).some(usesInhibit);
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

function readServiceBlock(statement: Statement, scriptUser: Entry, notes: ImportNotes): ServiceState {
  const state: ServiceState = {
    parts: new Map(),
    quorum: new Map(),
    commands: new NotifyCommands(scriptUser, notes),
    scriptUser,
    servers: [],
    flags: new Set(),
    sorry: [],
    timing: {},
    virtualhost: null,
    protocol: null,
    mode: 'nat',
    weight: 1,
    startsDown: false,
    quiesces: false,
  };
  readBlock(getBlockStatements(statement), createHandlers(state, notes), SKIPPED_IN_VIRTUAL_SERVER, notes);
  return state;
}

export function formatListen(
  { address, port }: Pick<KeepalivedListener, 'address' | 'port'>,
  protocol: string,
): string {
  return `${formatEndpoint(String(address), port)}${protocol === 'tcp' ? '' : `/${protocol}`}`;
}

function buildServiceContents(
  state: ServiceState,
  port: number | null,
  at: Origin,
  notes: ImportNotes,
): Pick<KeepalivedService, 'parts' | 'destinations'> {
  const parsed = state.servers.flatMap((server) => parseRealServer(server, state, port, notes) ?? []);
  const destinations = convertRealserverCommands(parsed, state, notes);
  const shared = findSharedChecks(destinations);
  const omega = state.quorum.get('on_stop')?.at;
  if (omega != null && destinations.some(({ policy }) => policy.notifyDown !== null))
    notes.add('lost', omega, 'omega', 'a stopping agent runs `quorum.down`, but not `notify.down`');
  const quorum = [...state.quorum.values(), ...state.commands.list('quorum')];
  const parts = [
    entry('mode', state.mode, state.parts.get('mode')?.at ?? at),
    ...['tunnel', 'scheduler', 'one_packet', 'persistence'].flatMap((key) => getEntryWithFlags(key, state)),
    ...(shared === null ? [] : [entry('checks', toDraftList(shared, at), at)]),
    ...buildFailurePolicy(destinations, usesHashing(state), at, notes),
    ...(quorum.length > 0 ? [entry('quorum', map(...quorum), at)] : []),
    ...buildSorryEntry(state, port, destinations, notes),
    ...state.commands.buildEntry(),
  ];
  return {
    parts,
    destinations: shared === null ? destinations : destinations.map((destination) => ({ ...destination, checks: [] })),
  };
}

function toDraftList(drafts: readonly Draft[], at: Origin): Draft {
  return { kind: 'list', items: drafts.map((draft) => ({ draft, at })) };
}

/**
 * Returns the health checks that all realservers share. Returns null if the realservers have different checks or no
 * checks.
 */
function findSharedChecks(destinations: readonly KeepalivedDestination[]): readonly Draft[] | null {
  const [first] = destinations;
  if (first === undefined || first.checks.length === 0) return null;
  const list = (destination: KeepalivedDestination): Draft => toDraftList(destination.checks, destination.at);
  return destinations.every((destination) => areDraftsEqual(list(destination), list(first))) ? first.checks : null;
}

function usesHashing({ parts }: ServiceState): boolean {
  const scheduler = parts.get('scheduler');
  return scheduler !== undefined && /^[sm]h$/.test(String(toPlainValue(scheduler.draft)));
}

/** Adds the flags of the sh and mh schedulers. keepalived has no fallback by default, but lvsctl does. */
function getEntryWithFlags(key: string, state: ServiceState): Entry[] {
  const found = state.parts.get(key);
  if (found === undefined) return [];
  if (key !== 'scheduler' || !usesHashing(state)) return [found];
  const flags = state.flags.has('port') ? entry('flags', values(['port'], found.at), found.at) : null;
  const fallback = entry('fallback', state.flags.has('fallback'), found.at);
  return [{ ...found, draft: map(entry('name', found.draft, found.at), flags, fallback) }];
}

function buildSorryEntry(
  { sorry, mode }: ServiceState,
  servicePort: number | null,
  destinations: readonly KeepalivedDestination[],
  notes: ImportNotes,
): Entry[] {
  const [address, port] = ['address', 'port'].map((name) => sorry.find(({ key }) => key === name));
  if (address?.at == null) return [];
  const isLocal = /^(127\.|::1$)/.test(String(toPlainValue(address.draft)));
  // Only NAT can translate a port. In the other modes, keepalived uses the port of the service.
  const isNat = mode === 'nat' || sorry.some(({ key, draft }) => key === 'mode' && toPlainValue(draft) === 'nat');
  if (isLocal && isNat && port !== undefined && toPlainValue(port.draft) !== servicePort)
    notes.add('lost', address.at, 'sorry_server', LOOPBACK_NAT_REASON);
  // With inhibit_on_failure, keepalived keeps the realservers at weight 0 beside the sorry server (ipvswrapper.c).
  const quiesce = destinations.some(({ policy }) => policy.quiesces) ? entry('quiesce', true, address.at) : null;
  const host = map(...sorry.filter((part) => isNat || part !== port), quiesce);
  return [entry('sorry', isLocal ? 'local' : host, address.at)];
}

// ip_vs_xmit.c drops these packets ("stopping DNAT to loopback address").
const LOOPBACK_NAT_REASON =
  "the kernel does not translate packets from clients to a loopback address; `sorry: local` needs a server on the service's VIP and port";

function createHandlers(state: ServiceState, notes: ImportNotes): KeywordHandlers {
  const put = (key: string, draft: Draft | string | number | boolean | undefined, at: Origin): void => {
    if (draft !== undefined) state.parts.set(key, entry(key, draft, at));
  };
  const method = (statement: Statement): void => {
    const [, , ...rest] = statement.words;
    state.mode = parseMethod(statement, notes);
    put('mode', state.mode, statement.at);
    const tunnel = parseTunnel(rest, statement.at, notes);
    if (tunnel !== null) put('tunnel', tunnel, statement.at);
  };
  const putQuorum = (part: Entry | null): void => {
    if (part !== null) state.quorum.set(part.key, part);
  };
  // keepalived replaces a quorum of 0 with the default.
  const quorumNumber = (key: string) => (statement: Statement) =>
    putQuorum(optionalEntry(key, parseInteger(statement, notes) || undefined, statement.at));
  const scheduler = (statement: Statement): void => put('scheduler', parseScheduler(statement, notes), statement.at);
  const flag = (name: string) => () => void state.flags.add(name);
  return {
    ...createTimingHandlers(state, 'server', notes),
    lb_algo: scheduler,
    lvs_sched: scheduler,
    lb_kind: method,
    lvs_method: method,
    'sh-port': flag('port'),
    'mh-port': flag('port'),
    'sh-fallback': flag('fallback'),
    'mh-fallback': flag('fallback'),
    ops: (statement) => put('one_packet', true, statement.at),
    protocol: (statement) => {
      state.protocol = (statement.words[1] ?? 'tcp').toLowerCase();
    },
    persistence_timeout: (statement) =>
      parsePersistence(state, statement.at, { seconds: Number(statement.words[1] ?? 360) }, notes),
    persistence_granularity: (statement) =>
      parsePersistence(state, statement.at, { mask: statement.words[1] ?? '' }, notes),
    virtualhost: (statement) => {
      state.virtualhost = parseVirtualHost(statement);
    },
    weight: (statement) => {
      state.weight = parseInteger(statement, notes) ?? state.weight;
    },
    alpha: () => {
      state.startsDown = true;
    },
    inhibit_on_failure: () => {
      state.quiesces = true;
    },
    quorum: quorumNumber('weight'),
    hysteresis: quorumNumber('hysteresis'),
    quorum_up: (statement) => state.commands.add('up', statement, 'quorum'),
    quorum_down: (statement) => state.commands.add('down', statement, 'quorum'),
    omega: ({ at }) => putQuorum(entry('on_stop', 'down', at)),
    sorry_server: (statement) => {
      const port =
        statement.words[2] === undefined ? null : entry('port', parseInteger(statement, notes, 2) ?? 0, statement.at);
      state.sorry.unshift(entry('address', statement.words[1] ?? '', statement.at), ...(port === null ? [] : [port]));
    },
    sorry_server_lvs_method: (statement) =>
      void state.sorry.push(entry('mode', parseMethod(statement, notes), statement.at)),
    real_server: (statement) => void state.servers.push(statement),
  };
}

/**
 * Converts the persistence timeout and netmask of a virtual_server. A netmask without a timeout enables persistence
 * with keepalived's default timeout (check_parser.c).
 */
function parsePersistence(
  state: ServiceState,
  at: Origin,
  found: { seconds?: number; mask?: string },
  notes: ImportNotes,
): void {
  const before = state.parts.get('persistence')?.draft;
  const old = (key: string): Entry | null =>
    (before?.kind === 'map' ? before.entries.find((candidate) => candidate.key === key) : undefined) ?? null;
  const { seconds, mask } = found;
  if (seconds !== undefined && !Number.isSafeInteger(seconds)) {
    notes.add('lost', at, 'persistence_timeout', 'expected a number');
    return;
  }
  // A timeout of 0 disables persistence.
  if (seconds === 0) return;
  const timeout =
    seconds === undefined
      ? (old('timeout') ?? entry('timeout', '6m', at))
      : entry('timeout', formatDuration(seconds * 1000), at);
  const netmask = mask === undefined ? old('netmask') : entry('netmask', /^\d+$/.test(mask) ? Number(mask) : mask, at);
  state.parts.set('persistence', entry('persistence', map(timeout, netmask), at));
}
