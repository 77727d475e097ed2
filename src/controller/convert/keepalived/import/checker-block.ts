/** Converts the checkers of a keepalived `real_server` into topology health checks. */

import { type Address, getFamily } from '../../../../model/address.ts';
import { domainName } from '../../../../model/config/checks/dns.ts';
import { type KindName, usesPort } from '../../../../model/config/health-check.ts';
import { UINT_MAX } from '../../../../model/config/keywords/keyword-row.ts';
import { CHECK_KEYWORDS, CHECKERS } from '../../../../model/config/keywords/keyword-table.ts';
import { hostName } from '../../../../model/config/parser/network-values.ts';
import { type Draft, type Entry, entry, map, value } from '../../editable-yaml-tree.ts';
import { getBlockStatements, type KeywordHandlers, parseAddressArgument, readBlock } from './block-reader.ts';
import { createScriptTimeoutHandler, createTimingHandlers, resolveTiming } from './check-timing.ts';
import { buildRunAsEntries, parseCommand, parseUser } from './commands.ts';
import type { ImportNotes } from './import-notes.ts';
import { createKeyHandlers, type KeyEntries } from './key-reader.ts';
import { PORT, readInteger, readSwitch, reportIgnored } from './numbers.ts';
import { SKIPPED_IN_CHECKER } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { readText } from './text-values.ts';
import { buildUdpEntries, UDP_KEYWORDS, type UdpStatements } from './udp-checker.ts';
import { parseUrl, parseVirtualHost } from './url-block.ts';

export interface InheritedCheckSettings {
  readonly timing: KeyEntries;
  /** The timing of the virtual_server, without the settings of the real_server. */
  readonly serviceTiming: KeyEntries;
  readonly virtualhost: Entry | null;
  readonly scriptUser: Entry;
  readonly address: Address;
  /** The port of the real_server, or 0. */
  readonly port: number;
  /** The last `connect_timeout` above the checker. SMTP_CHECK does not inherit a later one (check_smtp.c). */
  readonly timeoutAbove: Entry | undefined;
}

interface CheckerState {
  readonly timing: KeyEntries;
  virtualhost: Entry | null;
  port: number;
  connect: Entry | null;
  /** The address to which the check connects. SMTP_CHECK gets its default only at the end (check_smtp.c). */
  address: Address | null;
  /** The last `bindto`, unless keepalived rejected it. */
  source: { readonly statement: Statement; readonly address: Address } | null;
  sourcePort: Entry | null;
  readonly more: KeyEntries;
  /** The value of the topology key that selects the check type. For example, the value of `script` is the command. */
  argument: Draft | null;
  sni: Entry | boolean;
  user: Entry;
  readonly urls: Statement[];
  readonly udp: UdpStatements;
}

/** Converts one checker. HTTP_GET and SSL_GET produce one check per `url`. */
export function parseChecker(statement: Statement, inherited: InheritedCheckSettings, notes: ImportNotes): Draft[] {
  const keyword = statement.words[0] ?? '';
  const kind = CHECKERS.get(keyword) as KindName;
  const state: CheckerState = {
    timing: { ...inherited.timing, ...(keyword === 'SMTP_CHECK' && { timeout: inherited.timeoutAbove }) },
    virtualhost: inherited.virtualhost,
    port: inherited.port,
    connect: null,
    address: keyword === 'SMTP_CHECK' ? null : inherited.address,
    argument: null,
    source: null,
    sourcePort: null,
    more: {},
    sni: false,
    user: inherited.scriptUser,
    urls: [],
    udp: {},
  };
  readBlock(
    getBlockStatements(statement),
    {
      ...createKeyHandlers(CHECK_KEYWORDS[kind], state.more, notes),
      ...createCommonHandlers(state, notes),
      ...createKindHandlers(keyword, state, notes),
    },
    SKIPPED_IN_CHECKER,
    notes,
  );
  const checks = buildKindEntries(kind, statement, state, notes);
  const hasPort = usesPort(kind);
  if (hasPort && state.port === 0 && checks.length > 0)
    notes.add('lost', statement.at, formatStatement(statement), NO_PORT_REASON);
  dropUnusableSource(state, state.address ?? inherited.address, notes);
  const { source, sourcePort } = state;
  const from = [source && entry('address', source.address, source.statement.at), hasPort ? sourcePort : null];
  return checks.map((head) =>
    map(
      ...head,
      hasPort && state.port !== 0 ? entry('port', state.port, statement.at) : null,
      state.connect === null ? null : entry('connect', map(state.connect), statement.at),
      from.some(Boolean) ? entry('from', map(...from), statement.at) : null,
      ...resolveTiming(keyword, state.timing, inherited.serviceTiming, statement.at),
    ),
  );
}

/** keepalived ignores a `bindto` of the other address family. In SMTP_CHECK it uses it, and the check always fails. */
function dropUnusableSource(state: CheckerState, target: Address, notes: ImportNotes): void {
  if (state.source === null || getFamily(state.source.address) === getFamily(target)) return;
  const { statement } = state.source;
  const reason = `the address of the check at this line is ${target}, which has the other address family`;
  notes.add('lost', statement.at, formatStatement(statement), reason);
  state.source = null;
}

const CONNECT_FAMILY_REASON =
  'keepalived rejects this line, because the bindto above it has the other address family; the topology connects to this address';

const NO_PORT_REASON =
  'without a port in the real_server or connect_port, keepalived connects to port 0 and the check fails; the topology checks a port of the service, or the usual port';

function createCommonHandlers(state: CheckerState, notes: ImportNotes): KeywordHandlers {
  return {
    ...createTimingHandlers(state.timing, 'checker', notes),
    connect_port: (statement) => {
      state.port = readInteger(statement, PORT, notes) ?? state.port;
    },
    connect_ip: (statement) => {
      const address = parseAddressArgument(statement, notes);
      if (address === undefined) return;
      if (state.source !== null && getFamily(state.source.address) !== getFamily(address))
        notes.add('lost', statement.at, formatStatement(statement), CONNECT_FAMILY_REASON);
      Object.assign(state, { address, connect: entry('address', address, statement.at) });
    },
    bindto: (statement) => {
      const address = parseAddressArgument(statement, notes);
      if (address === undefined) return;
      state.source = { statement, address };
      if (state.address !== null) dropUnusableSource(state, state.address, notes);
    },
    bind_port: (statement) => {
      const port = readInteger(statement, PORT, notes);
      if (port !== undefined) state.sourcePort = entry('port', port, statement.at);
    },
    fwmark: (statement) => {
      const mark = readInteger(statement, { range: [0, UINT_MAX] }, notes);
      if (mark === 0) state.more['mark'] = undefined;
      else if (mark !== undefined) state.more['mark'] = entry('mark', mark, statement.at);
    },
  };
}

function createKindHandlers(keyword: string, state: CheckerState, notes: ImportNotes): KeywordHandlers {
  const handlersByKind: Readonly<Record<string, KeywordHandlers>> = {
    HTTP_GET: {
      url: (statement) => void state.urls.push(statement),
      virtualhost: (statement) => {
        state.virtualhost = parseVirtualHost(statement, notes);
      },
      nb_get_retry: createTimingHandlers(state.timing, 'checker', notes).retry,
    },
    SMTP_CHECK: {
      helo_name: (statement) => {
        const helo = readText('helo', hostName, statement, notes);
        if (helo !== null) state.more['helo'] = helo;
      },
    },
    DNS_CHECK: {
      name: (statement) => {
        const [, name = ''] = statement.words;
        if (state.argument !== null) reportIgnored(statement, 'it uses only the first name', notes);
        else if (/^\..|^.\.|\.\./.test(name))
          reportIgnored(statement, 'it rejects an empty label, and a first label of one letter', notes);
        else state.argument = readText('dns', domainName, statement, notes)?.draft ?? value('.');
      },
      type: (statement) => {
        const type = (statement.words[1] ?? '').toUpperCase();
        if (/^(A|NS|CNAME|SOA|MX|TXT|AAAA)$/.test(type)) state.more['type'] = entry('type', type, statement.at);
        else if (!/^(RRSIG|DNSKEY)$/.test(type)) reportIgnored(statement, 'it does not know this type', notes);
        else notes.add('lost', statement.at, formatStatement(statement), 'lvsctl cannot query this type');
      },
    },
    MISC_CHECK: {
      misc_path: (statement) => {
        state.argument = parseCommand(statement, notes)?.run ?? null;
      },
      misc_timeout: createScriptTimeoutHandler(state.timing, notes),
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
      const isOn = readSwitch(statement, notes);
      if (isOn === false || (isOn && typeof state.sni === 'boolean')) state.sni = isOn;
    },
    sni_name: (statement) => {
      state.sni = statement.words.length === 1 || (readText('sni', hostName, statement, notes) ?? false);
    },
  };
  return keyword === 'SSL_GET' ? { ...handlersByKind['HTTP_GET'], ...ssl } : (handlersByKind[keyword] ?? {});
}

/** keepalived's default. A mail server may treat the director's own name differently. */
const DEFAULT_HELO = 'smtpchecker.keepalived.org';

type CheckEntries = readonly (Entry | null)[];

/**
 * Builds the topology entries that depend on the type of the checker. Returns one list of entries for each check that
 * the checker is converted to.
 */
function buildKindEntries(
  kind: KindName,
  statement: Statement,
  state: CheckerState,
  notes: ImportNotes,
): CheckEntries[] {
  const { at } = statement;
  const { argument } = state;
  const more = Object.values(state.more).filter((found) => found !== undefined);
  const withDefault = (key: string, value: string): Entry | null => (state.more[key] ? null : entry(key, value, at));
  if (kind === 'http' || kind === 'https')
    return buildUrlEntries(kind, statement, state, notes).map((url) => [...url, ...more]);
  if (kind === 'smtp') return [[entry(kind, true, at), withDefault('helo', DEFAULT_HELO), ...more]];
  // keepalived queries the SOA record of the root zone by default (check_dns.c).
  if (kind === 'dns') return [[entry(kind, argument ?? '.', at), withDefault('type', 'SOA'), ...more]];
  if (kind === 'udp') return [[...buildUdpEntries(state.udp, at, notes), ...more]];
  if (kind !== 'script') return [[entry(kind, true, at), ...more]];
  if (argument === null) {
    notes.add('harmless', at, formatStatement(statement), 'the check has no misc_path, so keepalived ignores it too');
    return [];
  }
  const script = entry('script', argument, at);
  return [[script, ...more, ...buildRunAsEntries(state.user, [script], notes)]];
}

function buildUrlEntries(
  kind: 'http' | 'https',
  statement: Statement,
  state: CheckerState,
  notes: ImportNotes,
): CheckEntries[] {
  const { at } = statement;
  const urls = state.urls.filter((url) => getBlockStatements(url).some(({ words }) => words[0] === 'path'));
  for (const url of state.urls) if (!urls.includes(url)) reportIgnored(url, 'the url has no path', notes);
  if (urls.length === 0) reportIgnored(statement, 'the check has no url with a path', notes);
  const reason = `keepalived fetches one of the ${urls.length} urls in each interval, but lvsctl fetches all of them`;
  if (urls.length > 1) notes.add('decide', at, formatStatement(statement), reason);
  const settings = { kind, virtualhost: state.virtualhost, sni: state.sni } as const;
  return urls.map((url) => parseUrl(url, settings, notes));
}
