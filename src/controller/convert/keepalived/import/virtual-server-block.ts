/** Converts a `virtual_server … { … }` block (keepalived.conf(5), "LVS configuration"). */
import { formatEndpoint } from '../../../../model/address.ts';
import { areDraftsEqual, type Draft, type Entry, entry, map, type Origin, values } from '../../editable-yaml-tree.ts';
import { chooseServiceName } from '../service-name.ts';
import {
  escapeSecretSyntax,
  formatDuration,
  getBlockStatements,
  type KeywordHandlers,
  optionalEntry,
  parseCommand,
  parseInteger,
  readBlock,
} from './block-reader.ts';
import { createTimingHandlers, type Timing } from './checker-block.ts';
import type { ImportNotes } from './import-notes.ts';
import { type KeepalivedListener, resolveListeners } from './listen-addresses.ts';
import { type KeepalivedDestination, parseRealServer } from './real-server-block.ts';
import { SKIPPED_IN_VIRTUAL_SERVER } from './skipped-keywords.ts';
import type { Statement } from './statement-parser.ts';

export interface KeepalivedService {
  readonly at: Origin;
  /** A descriptive name, derived from the virtual_server_group or the port. */
  readonly name: string;
  /** The VIPs and ports of the service, in topology syntax. Empty for a firewall mark service. */
  readonly listen: readonly string[];
  readonly mark: number | null;
  readonly parts: readonly Entry[];
  readonly destinations: readonly KeepalivedDestination[];
}

interface ServiceState {
  readonly parts: Map<string, Entry>;
  readonly quorum: Map<string, Entry>;
  readonly notified: { up: Entry | null; down: Entry | null; user: Entry | null };
  readonly servers: Statement[];
  readonly flags: Set<string>;
  timing: Timing;
  virtualhost: Entry | null;
  protocol: string;
  mode: string;
  sorry: Entry[];
}

export function parseVirtualServer(
  statement: Statement,
  groups: ReadonlyMap<string, readonly KeepalivedListener[]>,
  notes: ImportNotes,
): KeepalivedService[] {
  const state: ServiceState = {
    parts: new Map(),
    quorum: new Map(),
    notified: { up: null, down: null, user: null },
    servers: [],
    flags: new Set<string>(),
    timing: {},
    virtualhost: null,
    protocol: 'tcp',
    mode: 'nat',
    sorry: [],
  };
  readBlock(getBlockStatements(statement), createHandlers(state, notes), SKIPPED_IN_VIRTUAL_SERVER, notes);
  const listeners = resolveListeners(statement, groups, notes);
  const addressListeners = listeners.filter(({ mark }) => mark === null);
  const marks = listeners.flatMap(({ mark }) => mark ?? []);
  const buildService = (serviceListeners: readonly KeepalivedListener[], mark: number | null): KeepalivedService => ({
    at: statement.at,
    name: chooseServiceName(statement, serviceListeners, state.protocol, mark),
    listen: serviceListeners.map((listener) => formatListen(listener, state.protocol)),
    mark,
    ...buildServiceContents(state, serviceListeners[0]?.port ?? null, statement.at, notes),
  });
  return [
    ...(addressListeners.length > 0 ? [buildService(addressListeners, null)] : []),
    ...marks.map((mark) => buildService([], mark)),
  ];
}

function formatListen({ address, port }: KeepalivedListener, protocol: string): string {
  return `${formatEndpoint(String(address), port)}${protocol === 'tcp' ? '' : `/${protocol}`}`;
}

function buildServiceContents(
  state: ServiceState,
  port: number | null,
  at: Origin,
  notes: ImportNotes,
): Pick<KeepalivedService, 'parts' | 'destinations'> {
  const destinations = state.servers.flatMap((server) => parseRealServer(server, state, port, notes) ?? []);
  const shared = findSharedChecks(destinations);
  const { up, down, user } = state.notified;
  const notify = up === null && down === null ? null : entry('notify', map(up, down, user), at);
  const parts = [
    entry('mode', state.mode, state.parts.get('mode')?.at ?? at),
    ...['tunnel', 'scheduler', 'one_packet', 'persistence'].flatMap((key) => getEntryWithFlags(key, state)),
    ...(shared === null ? [] : [entry('checks', toDraftList(shared, at), at)]),
    ...['start', 'on_fail'].flatMap((key) => state.parts.get(key) ?? []),
    ...(state.quorum.size > 0 ? [entry('quorum', map(...state.quorum.values()), at)] : []),
    ...(state.sorry.length > 0 ? [buildSorryEntry(state.sorry)] : []),
    ...(notify === null ? [] : [notify]),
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

function getEntryWithFlags(key: string, state: ServiceState): Entry[] {
  const found = state.parts.get(key);
  if (found === undefined || key !== 'scheduler' || state.flags.size === 0) return found === undefined ? [] : [found];
  const flags = state.flags.has('port') ? entry('flags', values(['port'], found.at), found.at) : null;
  const fallback = state.flags.has('fallback') ? entry('fallback', true, found.at) : null;
  return [{ ...found, draft: map(entry('name', found.draft, found.at), flags, fallback) }];
}

function buildSorryEntry(parts: readonly Entry[]): Entry {
  const [address] = parts;
  const at = address?.at ?? null;
  const isLocal = address?.draft.kind === 'value' && /^(127\.|::1$)/.test(String(address.draft.value));
  return entry('sorry', isLocal ? 'local' : map(...parts), at);
}

function createHandlers(state: ServiceState, notes: ImportNotes): KeywordHandlers {
  const put = (key: string, draft: Draft | string | number | boolean | undefined, at: Origin): void => {
    if (draft !== undefined) state.parts.set(key, entry(key, draft, at));
  };
  const method = (statement: Statement): void => {
    const [, methodName = 'NAT', ...rest] = statement.words;
    state.mode = methodName.toLowerCase();
    put('mode', state.mode, statement.at);
    const tunnel = parseTunnel(rest, statement.at, notes);
    if (tunnel !== null) put('tunnel', tunnel, statement.at);
  };
  const quorum =
    (key: string, parse: (statement: Statement) => Draft | number | undefined) => (statement: Statement) => {
      const found = optionalEntry(key, parse(statement), statement.at);
      if (found !== null) state.quorum.set(key, found);
    };
  const scheduler = (statement: Statement): void =>
    put('scheduler', (statement.words[1] ?? '').toLowerCase(), statement.at);
  const flag = (name: string) => () => void state.flags.add(name);
  return {
    ...createTimingHandlers(state, notes),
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
      state.virtualhost = entry('host', escapeSecretSyntax(statement.words[1] ?? ''), statement.at);
    },
    alpha: (statement) => put('start', 'down', statement.at),
    inhibit_on_failure: (statement) => put('on_fail', map(entry('action', 'quiesce', statement.at)), statement.at),
    quorum: quorum('weight', (statement) => parseInteger(statement, notes)),
    hysteresis: quorum('hysteresis', (statement) => parseInteger(statement, notes)),
    quorum_up: quorum('up', (statement) => parseCommand(statement, notes)),
    quorum_down: quorum('down', (statement) => parseCommand(statement, notes)),
    sorry_server: (statement) => {
      const port =
        statement.words[2] === undefined ? null : entry('port', parseInteger(statement, notes, 2) ?? 0, statement.at);
      state.sorry.unshift(entry('address', statement.words[1] ?? '', statement.at), ...(port === null ? [] : [port]));
    },
    sorry_server_inhibit: (statement) => void state.sorry.push(entry('quiesce', true, statement.at)),
    sorry_server_lvs_method: (statement) =>
      void state.sorry.push(entry('mode', (statement.words[1] ?? '').toLowerCase(), statement.at)),
    real_server: (statement) => void state.servers.push(statement),
  };
}

/** Parses `type gue port 6080 nocsum`. keepalived uses no checksum by default (the flags in ipvs_cmd are 0). */
function parseTunnel(words: readonly string[], at: Origin, notes: ImportNotes): Draft | null {
  if (words[0] !== 'type') return null;
  const [, type = ''] = words;
  const port = words[words.indexOf('port') + 1];
  if (words.includes('remcsum')) notes.add('lost', at, 'remcsum', 'lvsctl does not support remote checksum offload');
  return map(
    entry('type', type, at),
    words.includes('port') ? entry('port', Number(port), at) : null,
    type === 'ipip' ? null : entry('checksum', words.includes('csum'), at),
  );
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
