/** Converts the checkers of a keepalived `real_server` into topology health checks. */
import { parseAddress } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, map, type Origin, values } from '../../editable-yaml-tree.ts';
import {
  escapeSecretSyntax,
  formatDuration,
  formatStatement,
  getBlockStatements,
  isOn,
  type KeywordHandlers,
  parseAddressArgument,
  parseCommand,
  parseInteger,
  parseSecondsAsMs,
  readBlock,
} from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { SKIPPED_IN_CHECKER, SKIPPED_IN_URL } from './skipped-keywords.ts';
import type { Statement } from './statement-parser.ts';

/** The timing settings of a health check, indexed by their key in the topology. */
export type Timing = Readonly<Record<string, Entry>>;

/** What a check inherits from its real_server. */
export interface InheritedCheckSettings {
  readonly timing: Timing;
  readonly virtualhost: Entry | null;
  /** The port that keepalived's checker connects to by default. */
  readonly port: number | null;
  /** The port that lvsctl's check would use by default. */
  readonly ownPort: number | null;
}

/**
 * Returns the handlers for the timing keywords, which are valid in a virtual_server, a real_server and a checker. The
 * handlers store the parsed values in `state`.
 */
export function createTimingHandlers(state: { timing: Timing }, notes: ImportNotes): KeywordHandlers {
  const put = (at: Origin, key: string, value: string | number | undefined): void => {
    if (value !== undefined) state.timing = { ...state.timing, [key]: entry(key, value, at) };
  };
  const time = (key: string) => (statement: Statement) => {
    const ms = parseSecondsAsMs(statement, notes);
    put(statement.at, key, ms === undefined ? undefined : formatDuration(ms));
  };
  const count = (key: string) => (statement: Statement) => put(statement.at, key, parseInteger(statement, notes));
  return {
    delay_loop: time('interval'),
    connect_timeout: time('timeout'),
    misc_timeout: time('timeout'),
    warmup: time('warmup'),
    delay_before_retry: time('retry_delay'),
    retry: count('retries'),
    nb_get_retry: count('retries'),
  };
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
  sni: boolean;
  readonly urls: Statement[];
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
    urls: [],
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
    ...createTimingHandlers(state, notes),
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
      virtualhost: (statement) => parseVirtualHost(statement, state),
    },
    SMTP_CHECK: { helo_name: text('helo') },
    DNS_CHECK: {
      name: (statement) => {
        state.argument = { kind: 'value', value: escapeSecretSyntax(statement.words[1] ?? '.') };
      },
      type: text('type'),
    },
    MISC_CHECK: {
      misc_path: (statement) => {
        state.argument = parseCommand(statement, notes) ?? null;
      },
      misc_dynamic: (statement) => {
        if (isOn(statement)) state.more.push(entry('sets_weight', true, statement.at));
      },
      user: text('user'),
    },
    UDP_CHECK: {
      payload: (statement) => {
        const hex = entry('hex', statement.words.slice(1).join(''), statement.at);
        state.argument = map(hex);
      },
      require_reply: (statement) => {
        const hex = statement.words.slice(1).join('');
        if (hex !== '') state.more.push(entry('expect', hex, statement.at));
      },
    },
  };
  const ssl: KeywordHandlers = {
    enable_sni: (statement) => {
      state.sni = isOn(statement);
    },
  };
  return keyword === 'SSL_GET' ? { ...handlersByKind['HTTP_GET'], ...ssl } : (handlersByKind[keyword] ?? {});
}

function parseVirtualHost(statement: Statement, state: { virtualhost: Entry | null }): void {
  state.virtualhost = entry('host', escapeSecretSyntax(statement.words[1] ?? ''), statement.at);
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
  if (argument === null) {
    notes.add(
      'lost',
      at,
      formatStatement(statement),
      keyword === 'UDP_CHECK'
        ? 'the UDP check has no payload; keepalived then sends random data, but lvsctl requires a fixed payload'
        : 'the check has no usable misc_path',
    );
    return [];
  }
  return [[entry(keyword === 'UDP_CHECK' ? 'udp' : 'script', argument, at), ...more]];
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
  return state.urls.map((url) => {
    const found = new Map<string, Entry>();
    const host = { virtualhost: state.virtualhost };
    const handlers: KeywordHandlers = {
      path: (line) => void found.set('path', entry(kind, escapeSecretSyntax(line.words[1] ?? '/'), line.at)),
      digest: (line) => void found.set('digest', entry('md5', line.words[1] ?? '', line.at)),
      status_code: (line) =>
        void found.set('status', entry('status', values(line.words.slice(1).map(parseStatus), line.at), line.at)),
      regex: (line) => void found.set('regex', entry('body', escapeSecretSyntax(line.words[1] ?? ''), line.at)),
      virtualhost: (line) => parseVirtualHost(line, host),
    };
    readBlock(getBlockStatements(url), handlers, SKIPPED_IN_URL, notes);
    const path = found.get('path') ?? entry(kind, '/', url.at);
    const rest = ['status', 'digest', 'regex'].map((key) => found.get(key) ?? null);
    const name = host.virtualhost?.draft;
    const isName = name?.kind === 'value' && parseAddress(String(name.value)) === undefined;
    const sni = state.sni && isName ? entry('sni', name, at) : null;
    // keepalived does not verify certificates (check_ssl.c).
    const verify = kind === 'https' ? entry('verify', false, at) : null;
    return [path, host.virtualhost, sni, verify, ...rest, ...state.more];
  });
}

function parseStatus(word: string): number | string {
  return /^\d+$/.test(word) ? Number(word) : word;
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
  const order = ['interval', 'timeout', 'retries', 'retry_delay', 'warmup'];
  return [
    port,
    state.connect === null ? null : entry('connect', map(state.connect), at),
    state.from.length === 0 ? null : entry('from', map(...state.from), at),
    ...order.map((key) => state.timing[key] ?? null),
  ];
}
