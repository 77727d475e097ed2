/** Converts the checkers of a keepalived `real_server` into topology health checks. */
import { type Draft, type Entry, entry, map, type Origin } from '../../editable-yaml-tree.ts';
import {
  escapeSecretSyntax,
  getBlockStatements,
  isOn,
  type KeywordHandlers,
  parseAddressArgument,
  parseInteger,
  readBlock,
} from './block-reader.ts';
import { createDurationHandler, createTimingHandlers, resolveTiming, type Timing } from './check-timing.ts';
import { buildRunAsEntries, parseCommand, parseUser } from './commands.ts';
import type { ImportNotes } from './import-notes.ts';
import { SKIPPED_IN_CHECKER } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { buildUdpEntries, UDP_KEYWORDS, type UdpStatements } from './udp-checker.ts';
import { parseUrl, parseVirtualHost } from './url-block.ts';

/** What a check inherits from its real_server. */
export interface InheritedCheckSettings {
  readonly timing: Timing;
  /** The timing of the virtual_server, without the settings of the real_server. */
  readonly serviceTiming: Timing;
  readonly virtualhost: Entry | null;
  readonly scriptUser: Entry;
  /** The port that keepalived's checker connects to by default. */
  readonly port: number | null;
  /** The port that lvsctl's check would use by default. */
  readonly ownPort: number | null;
}

interface CheckerState {
  timing: Timing;
  virtualhost: Entry | null;
  port: number | null;
  connect: Entry | null;
  readonly from: Entry[];
  readonly more: Entry[];
  /** The value of the topology key that selects the check type. For example, the value of `script` is the command. */
  argument: Draft | null;
  sni: Entry | boolean;
  user: Entry;
  readonly urls: Statement[];
  readonly udp: UdpStatements;
}

export const CHECKERS = [
  'TCP_CHECK',
  'HTTP_GET',
  'SSL_GET',
  'MISC_CHECK',
  'SMTP_CHECK',
  'DNS_CHECK',
  'PING_CHECK',
  'UDP_CHECK',
] as const;

/** Converts one checker. HTTP_GET and SSL_GET produce one check per `url`. */
export function parseChecker(statement: Statement, inherited: InheritedCheckSettings, notes: ImportNotes): Draft[] {
  const keyword = statement.words[0] ?? '';
  const state: CheckerState = {
    timing: inherited.timing,
    virtualhost: inherited.virtualhost,
    port: inherited.port,
    connect: null,
    argument: null,
    from: [],
    more: [],
    sni: false,
    user: inherited.scriptUser,
    urls: [],
    udp: {},
  };
  readBlock(
    getBlockStatements(statement),
    { ...createCommonHandlers(state, notes), ...createKindHandlers(keyword, state, notes) },
    SKIPPED_IN_CHECKER,
    notes,
  );
  return buildKindEntries(keyword, statement, state, notes).map((head) =>
    map(...head, ...buildTargetAndTiming(state, inherited, keyword, statement.at)),
  );
}

function createCommonHandlers(state: CheckerState, notes: ImportNotes): KeywordHandlers {
  return {
    ...createTimingHandlers(state, 'checker', notes),
    connect_port: (statement) => {
      state.port = parseInteger(statement, notes) ?? state.port;
    },
    connect_ip: (statement) => {
      const address = parseAddressArgument(statement, notes);
      if (address !== undefined) state.connect = entry('address', address, statement.at);
    },
    bindto: (statement) => {
      const address = parseAddressArgument(statement, notes);
      if (address !== undefined) state.from.push(entry('address', address, statement.at));
    },
    bind_port: (statement) => {
      const port = parseInteger(statement, notes);
      if (port !== undefined) state.from.push(entry('port', port, statement.at));
    },
    fwmark: (statement) => {
      const mark = parseInteger(statement, notes);
      if (mark !== undefined) state.more.push(entry('mark', mark, statement.at));
    },
  };
}

function createKindHandlers(keyword: string, state: CheckerState, notes: ImportNotes): KeywordHandlers {
  const text = (key: string) => (statement: Statement) => {
    state.more.push(entry(key, escapeSecretSyntax(statement.words[1] ?? ''), statement.at));
  };
  const handlersByKind: Readonly<Record<string, KeywordHandlers>> = {
    HTTP_GET: {
      url: (statement) => void state.urls.push(statement),
      virtualhost: (statement) => {
        state.virtualhost = parseVirtualHost(statement);
      },
      nb_get_retry: createTimingHandlers(state, 'checker', notes).retry,
    },
    SMTP_CHECK: { helo_name: text('helo') },
    DNS_CHECK: {
      name: (statement) => {
        state.argument = { kind: 'value', value: escapeSecretSyntax(statement.words[1] ?? '.') };
      },
      type: ({ words, at }) => void state.more.push(entry('type', (words[1] ?? '').toUpperCase(), at)),
    },
    MISC_CHECK: {
      misc_path: (statement) => {
        state.argument = parseCommand(statement, notes)?.run ?? null;
      },
      misc_timeout: createDurationHandler(state, 'misc_timeout', notes),
      misc_dynamic: (statement) => {
        if (isOn(statement)) state.more.push(entry('sets_weight', true, statement.at));
      },
      user: ({ words, at }) => {
        state.user = parseUser(words.slice(1), at) ?? state.user;
      },
    },
    UDP_CHECK: Object.fromEntries(
      UDP_KEYWORDS.map((key) => [key, (statement: Statement) => void Object.assign(state.udp, { [key]: statement })]),
    ),
  };
  const ssl: KeywordHandlers = {
    enable_sni: (statement) => {
      if (typeof state.sni === 'boolean' || !isOn(statement)) state.sni = isOn(statement);
    },
    sni_name: ({ words: [, name], at }) => {
      state.sni = name === undefined || entry('sni', escapeSecretSyntax(name), at);
    },
  };
  return keyword === 'SSL_GET' ? { ...handlersByKind['HTTP_GET'], ...ssl } : (handlersByKind[keyword] ?? {});
}

type CheckEntries = readonly (Entry | null)[];

/**
 * Builds the topology entries that depend on the type of the checker. Returns one list of entries for each check that
 * the checker is converted to.
 */
function buildKindEntries(
  keyword: string,
  statement: Statement,
  state: CheckerState,
  notes: ImportNotes,
): CheckEntries[] {
  const { at } = statement;
  const { argument, more } = state;
  if (keyword === 'HTTP_GET' || keyword === 'SSL_GET') return buildUrlEntries(keyword, statement, state, notes);
  if (keyword === 'TCP_CHECK') return [[entry('tcp', true, at), ...more]];
  if (keyword === 'PING_CHECK') return [[entry('ping', true, at), ...more]];
  if (keyword === 'SMTP_CHECK') return [[entry('smtp', true, at), ...more]];
  // keepalived queries the SOA record of the root zone by default (check_dns.c).
  if (keyword === 'DNS_CHECK') {
    const type = more.some(({ key }) => key === 'type') ? null : entry('type', 'SOA', at);
    return [[entry('dns', argument ?? '.', at), type, ...more]];
  }
  if (keyword === 'UDP_CHECK') return [[...buildUdpEntries(state.udp, at, notes), ...more]];
  if (argument === null) {
    notes.add('harmless', at, formatStatement(statement), 'the check has no misc_path, so keepalived ignores it too');
    return [];
  }
  const script = entry('script', argument, at);
  return [[script, ...more, ...buildRunAsEntries(state.user, [script], notes)]];
}

function buildUrlEntries(
  keyword: string,
  statement: Statement,
  state: CheckerState,
  notes: ImportNotes,
): CheckEntries[] {
  const { at } = statement;
  if (state.urls.length === 0) notes.add('lost', at, formatStatement(statement), 'the check has no url block');
  const kind = keyword === 'SSL_GET' ? 'https' : 'http';
  const settings = { kind, virtualhost: state.virtualhost, sni: state.sni } as const;
  return state.urls.map((url) => [...parseUrl(url, settings, notes), ...state.more]);
}

/**
 * Builds the entries that say where and how often a health check connects. The port is omitted if it equals lvsctl's
 * default.
 */
function buildTargetAndTiming(
  state: CheckerState,
  inherited: InheritedCheckSettings,
  keyword: string,
  at: Origin,
): CheckEntries {
  const hasPort = keyword !== 'PING_CHECK' && keyword !== 'MISC_CHECK' && state.port !== inherited.ownPort;
  const port = hasPort && state.port !== null ? entry('port', state.port, at) : null;
  return [
    port,
    state.connect === null ? null : entry('connect', map(state.connect), at),
    state.from.length === 0 ? null : entry('from', map(...state.from), at),
    ...resolveTiming(keyword, state.timing, inherited.serviceTiming, at),
  ];
}
