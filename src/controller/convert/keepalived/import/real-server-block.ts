/** Reads the `real_server … { … }` blocks of a virtual_server. */

import { type Address, type Family, getFamily } from '../../../../model/address.ts';
import { INT_MAX } from '../../../../model/config/keywords/keyword-row.ts';
import { CHECKERS, REALSERVER_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { type Draft, type Entry, toPlainValue } from '../../editable-yaml-tree.ts';
import { getBlockStatements, type KeywordHandlers, readBlock, toAddress } from './block-reader.ts';
import { createTimingHandlers } from './check-timing.ts';
import { parseChecker } from './checker-block.ts';
import { type Forwarding, parseForwarding } from './forwarding-settings.ts';
import type { ImportNotes } from './import-notes.ts';
import { createKeyHandlers, type KeyEntries, nestEntries } from './key-reader.ts';
import { readInteger, readSwitch, reportIgnored, toPort } from './numbers.ts';
import { SKIPPED_IN_REAL_SERVER } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { parseVirtualHost } from './url-block.ts';

export interface RealServer {
  readonly statement: Statement;
  readonly address: Address;
  /** The port in the statement, or 0. */
  readonly port: number;
  readonly forwarding: Forwarding;
  readonly weight: number;
  /** The entries of the plain keys. */
  readonly keys: readonly Entry[];
  /** The checks. Each states its port, if it has one. */
  readonly checks: readonly Draft[];
  readonly policy: RealServerPolicy;
}

/** The settings that the topology has only for a whole service. */
export interface RealServerPolicy {
  /** Whether the realserver is down until its first check passes (`alpha`). */
  readonly startsDown: boolean;
  /** Whether the realserver gets weight 0 when it fails, instead of being removed (`inhibit_on_failure`). */
  readonly quiesces: boolean;
  readonly notifyUp: Statement | null;
  readonly notifyDown: Statement | null;
}

/** A block, with the settings that the virtual_server has above it. */
export interface ServerStatement {
  readonly statement: Statement;
  readonly forwarding: Forwarding | null;
  readonly timing: KeyEntries;
}

interface ParentService {
  readonly timing: KeyEntries;
  readonly virtualhost: Entry | null;
  readonly forwarding: Forwarding;
  readonly family: Family | null;
  readonly weight: number;
  readonly startsDown: boolean;
  readonly quiesces: boolean;
  readonly scriptUser: Entry;
}

interface ServerState {
  readonly timing: KeyEntries;
  virtualhost: Entry | null;
  forwarding: Forwarding | null;
  weight: number;
  policy: RealServerPolicy;
  readonly keys: KeyEntries;
  readonly checkers: { readonly statement: Statement; readonly timeoutAbove: Entry | undefined }[];
}

export const SUPPORTED_WEIGHTS = [0, 65_535] as const;

/** Returns the realservers that keepalived keeps. */
export function parseRealServers(
  all: readonly ServerStatement[],
  service: ParentService,
  notes: ImportNotes,
): RealServer[] {
  const kept = new Map<string, RealServer>();
  let { family } = service;
  for (const given of all) {
    const { statement } = given;
    const [address, port] = [toAddress(statement.words[1]), toPort(statement.words[2])];
    if (address === undefined || port === undefined) {
      notes.add('lost', statement.at, formatStatement(statement), 'expected an IP address and a port');
      continue;
    }
    const state = readServerBlock(given, service, notes);
    const isTunnelled = state.forwarding?.mode === 'tun';
    if (!isTunnelled) family ??= getFamily(address);
    if (!isTunnelled && family !== getFamily(address))
      notes.add('lost', statement.at, formatStatement(statement), OTHER_FAMILY_REASON);
    else if (kept.has(`${address} ${port}`))
      reportIgnored(statement, 'an earlier real_server has this address and port', notes);
    else
      kept.set(`${address} ${port}`, {
        statement,
        address,
        port,
        ...buildSettings({ statement, address, port }, state, service, notes),
      });
  }
  return [...kept.values()];
}

function buildSettings(
  { statement: server, address, port }: Pick<RealServer, 'statement' | 'address' | 'port'>,
  state: ServerState,
  service: ParentService,
  notes: ImportNotes,
): Omit<RealServer, 'statement' | 'address' | 'port'> {
  const { timing, virtualhost, weight, policy } = state;
  if (policy.notifyUp !== null && !policy.startsDown)
    notes.add('decide', policy.notifyUp.at, 'notify_up', NOTIFY_UP_REASON);
  const inherited = {
    timing,
    serviceTiming: service.timing,
    virtualhost,
    scriptUser: service.scriptUser,
    address,
    port,
  };
  const checks = state.checkers.flatMap(({ statement, timeoutAbove }) =>
    parseChecker(statement, { ...inherited, timeoutAbove }, notes),
  );
  const [, second] = checks
    .flatMap((check) => (check.kind === 'map' ? check.entries : []))
    .filter(({ key }) => key === 'sets_weight');
  if (second?.at != null) notes.add('lost', second.at, 'misc_dynamic', SEVERAL_WEIGHTS_REASON);
  const keys = buildKeyEntries(server, state, notes);
  return { forwarding: state.forwarding ?? service.forwarding, weight, keys, checks, policy };
}

const OTHER_FAMILY_REASON = 'keepalived also skips this realserver, because the service has the other address family';
const NOTIFY_UP_REASON = 'lvsctl also runs this command for the first successful check after a boot';

const SEVERAL_WEIGHTS_REASON =
  'keepalived adds up the weight changes of several checks, but lvsctl uses the lowest weight; combine the scripts into one';

function buildKeyEntries({ at }: Statement, { keys }: ServerState, notes: ImportNotes): Entry[] {
  const entries = nestEntries(REALSERVER_KEYWORDS, keys).filter(({ draft }) => toPlainValue(draft) !== 0);
  const [upper = 0, lower = 0] = [keys['upper_threshold'], keys['lower_threshold']].map(
    (found) => found && Number(toPlainValue(found.draft)),
  );
  if (lower === 0 || lower < upper) return entries;
  // ip_vs_add_dest rejects a lower threshold above the upper one.
  const cause =
    lower > upper
      ? 'the kernel rejects this realserver, because its lthreshold is above uthreshold'
      : 'lvsctl needs an lthreshold below uthreshold';
  notes.add('lost', at, `lthreshold ${lower}`, `${cause}; the topology has no \`lower_threshold\``);
  return entries.filter(({ key }) => key !== 'lower_threshold');
}

function readServerBlock(server: ServerStatement, service: ParentService, notes: ImportNotes): ServerState {
  const { virtualhost, weight, startsDown, quiesces } = service;
  const policy = { startsDown, quiesces, notifyUp: null, notifyDown: null };
  const state: ServerState = {
    timing: {},
    virtualhost,
    forwarding: server.forwarding,
    weight,
    policy,
    keys: {},
    checkers: [],
  };
  const setSwitch = (key: 'startsDown' | 'quiesces') => (line: Statement) => {
    state.policy = { ...state.policy, [key]: readSwitch(line, notes) ?? state.policy[key] };
  };
  const setCommand = (key: 'notifyUp' | 'notifyDown') => (line: Statement) => {
    if (state.policy[key] === null) state.policy = { ...state.policy, [key]: line };
    else reportIgnored(line, 'it uses only the first command', notes);
  };
  const addChecker = (statement: Statement): void =>
    void state.checkers.push({ statement, timeoutAbove: state.timing['timeout'] ?? server.timing['timeout'] });
  const handlers: KeywordHandlers = {
    ...createKeyHandlers(REALSERVER_KEYWORDS, state.keys, notes),
    ...createTimingHandlers(state.timing, 'server', notes),
    ...Object.fromEntries([...CHECKERS.keys()].map((keyword) => [keyword, addChecker])),
    weight: (line) => {
      state.weight = readInteger(line, { range: [0, INT_MAX], supported: SUPPORTED_WEIGHTS }, notes) ?? state.weight;
    },
    lvs_method: (line) => {
      state.forwarding = parseForwarding(line, state.forwarding, notes);
    },
    virtualhost: (line) => {
      state.virtualhost = parseVirtualHost(line, notes);
    },
    notify_up: setCommand('notifyUp'),
    notify_down: setCommand('notifyDown'),
    alpha: setSwitch('startsDown'),
    inhibit_on_failure: setSwitch('quiesces'),
  };
  readBlock(getBlockStatements(server.statement), handlers, SKIPPED_IN_REAL_SERVER, notes);
  return { ...state, timing: { ...service.timing, ...state.timing } };
}
