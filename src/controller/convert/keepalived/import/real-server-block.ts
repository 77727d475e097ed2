/** Converts a `real_server … { … }` block of a virtual_server. */
import { type Address, parseAddress } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, type Origin } from '../../editable-yaml-tree.ts';
import { getBlockStatements, isOn, type KeywordHandlers, parseInteger, readBlock } from './block-reader.ts';
import { createTimingHandlers, type Timing } from './check-timing.ts';
import { CHECKERS, parseChecker } from './checker-block.ts';
import type { ImportNotes } from './import-notes.ts';
import { SKIPPED_IN_REAL_SERVER } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { parseVirtualHost } from './url-block.ts';

export interface KeepalivedDestination {
  readonly at: Origin;
  readonly address: Address;
  /** The port, weight and thresholds of the realserver in this service. */
  readonly parts: readonly Entry[];
  readonly checks: readonly Draft[];
  /** The settings that the topology has only for a whole service. */
  readonly policy: RealServerPolicy;
}

export interface RealServerPolicy {
  /** Whether the realserver is down until its first check passes (`alpha`). */
  readonly startsDown: boolean;
  /** Whether the realserver gets weight 0 when it fails, instead of being removed (`inhibit_on_failure`). */
  readonly quiesces: boolean;
  readonly notifyUp: Statement | null;
  readonly notifyDown: Statement | null;
}

/** The settings that a real_server inherits from its virtual_server. */
export interface ParentService {
  readonly timing: Timing;
  readonly virtualhost: Entry | null;
  readonly mode: string;
  readonly weight: number;
  readonly startsDown: boolean;
  readonly quiesces: boolean;
  readonly scriptUser: Entry;
  /** All real_server blocks of the virtual_server. */
  readonly servers: readonly Statement[];
}

interface ServerState {
  timing: Timing;
  virtualhost: Entry | null;
  weight: number;
  policy: RealServerPolicy;
  readonly thresholds: Entry[];
  readonly checkers: Statement[];
}

export function parseRealServer(
  server: Statement,
  service: ParentService,
  servicePort: number | null,
  notes: ImportNotes,
): KeepalivedDestination | undefined {
  const { at, words } = server;
  const address = parseAddress(words[1] ?? '');
  if (address === undefined) {
    notes.add('lost', at, formatStatement(server), 'expected an IP address');
    return undefined;
  }
  const serverPort = (words[2] === undefined ? null : parseInteger(server, notes, 2)) || null;
  // Only NAT can forward to a different port. DR and TUN cannot (see ipvs_cmd in keepalived's source).
  // A realserver with several ports needs the port in each of its entries.
  const isRepeated = service.servers.some((other) => other !== server && other.words[1] === words[1]);
  const translatesPort = service.mode === 'nat' && serverPort !== null && (serverPort !== servicePort || isRepeated);
  if (service.mode !== 'nat') reportIgnoredPort(server, serverPort, servicePort, notes);
  const { timing, virtualhost, weight, policy, thresholds, checkers } = readServerBlock(server, service, notes);
  if (policy.notifyUp !== null && !policy.startsDown)
    notes.add(
      'decide',
      policy.notifyUp.at,
      'notify_up',
      'lvsctl also runs this command for the first successful check after a boot',
    );
  const ownPort = (service.mode === 'nat' ? serverPort : null) ?? (servicePort || null);
  const inherited = {
    timing,
    serviceTiming: service.timing,
    virtualhost,
    scriptUser: service.scriptUser,
    port: serverPort ?? servicePort,
    ownPort,
  };
  const parts = [
    ...(translatesPort ? [entry('port', serverPort, at)] : []),
    ...(weight === 1 ? [] : [entry('weight', weight, at)]),
    ...thresholds,
  ];
  const checks = checkers.flatMap((checker) => parseChecker(checker, inherited, notes));
  return { at, address, parts, checks, policy };
}

function reportIgnoredPort(
  server: Statement,
  port: number | null,
  servicePort: number | null,
  notes: ImportNotes,
): void {
  if (port === null || !servicePort || port === servicePort) return;
  const reason = `only NAT can change the port, so clients reach port ${servicePort}, as with keepalived`;
  notes.add('decide', server.at, formatStatement(server), reason);
}

const OTHER_METHOD_REASON = 'all realservers of a service use the same `mode`';

function readServerBlock(server: Statement, service: ParentService, notes: ImportNotes): ServerState {
  const { timing, virtualhost, weight, startsDown, quiesces } = service;
  const policy = { startsDown, quiesces, notifyUp: null, notifyDown: null };
  const state: ServerState = { timing, virtualhost, weight, policy, thresholds: [], checkers: [] };
  const setPolicy = (change: Partial<RealServerPolicy>): void => {
    state.policy = { ...state.policy, ...change };
  };
  const addThreshold = (key: string) => (statement: Statement) => {
    const limit = parseInteger(statement, notes);
    if (limit !== undefined) state.thresholds.push(entry(key, limit, statement.at));
  };
  const addChecker = (statement: Statement): void => void state.checkers.push(statement);
  const handlers: KeywordHandlers = {
    ...createTimingHandlers(state, 'server', notes),
    ...Object.fromEntries(CHECKERS.map((keyword) => [keyword, addChecker])),
    weight: (statement) => {
      state.weight = parseInteger(statement, notes) ?? state.weight;
    },
    lvs_method: (statement) => {
      if (statement.words.length > 2 || statement.words[1] !== service.mode.toUpperCase())
        notes.add('lost', statement.at, formatStatement(statement), OTHER_METHOD_REASON);
    },
    uthreshold: addThreshold('upper_threshold'),
    lthreshold: addThreshold('lower_threshold'),
    virtualhost: (statement) => {
      state.virtualhost = parseVirtualHost(statement);
    },
    notify_up: (statement) => setPolicy({ notifyUp: statement }),
    notify_down: (statement) => setPolicy({ notifyDown: statement }),
    alpha: (statement) => setPolicy({ startsDown: isOn(statement) }),
    inhibit_on_failure: (statement) => setPolicy({ quiesces: isOn(statement) }),
  };
  readBlock(getBlockStatements(server), handlers, SKIPPED_IN_REAL_SERVER, notes);
  return state;
}
