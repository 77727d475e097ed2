/** Converts the forwarding method, the tunnel and the scheduler of a virtual_server. keepalived compares them with case. */
import { SCHEDULERS } from '../../../../model/config/schema/scheduler.ts';
import { type Draft, entry, map, type Origin, toPlainValue } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import { PORT, reportIgnored, toInteger } from './numbers.ts';
import { FORK_REASON } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

export interface Forwarding {
  readonly mode: string;
  /** The topology's `tunnel`, or null for IP-in-IP. */
  readonly tunnel: Draft | null;
  readonly at: Origin;
}

/** Returns the method that applies after the statement. An invalid part leaves that part of `before` in place. */
export function parseForwarding(
  statement: Statement,
  before: Forwarding | null,
  notes: ImportNotes,
): Forwarding | null {
  const { at, words } = statement;
  const [, method = ''] = words;
  if (/^(NAT|DR|TUN)$/.test(method)) {
    const tunnel = parseTunnel(statement, notes);
    return { mode: method.toLowerCase(), tunnel: tunnel === undefined ? (before?.tunnel ?? null) : tunnel, at };
  }
  if (/^(FNAT|FULLNAT)$/.test(method)) notes.add('lost', at, formatStatement(statement), FORK_REASON);
  else reportIgnored(statement, 'it knows only NAT, DR and TUN in capital letters; its default is NAT', notes);
  return before;
}

export function isSameForwarding(one: Forwarding, other: Forwarding): boolean {
  const describe = ({ mode, tunnel }: Forwarding): string =>
    mode === 'tun' && tunnel !== null ? JSON.stringify(toPlainValue(tunnel)) : mode;
  return describe(one) === describe(other);
}

export function parseScheduler(statement: Statement, notes: ImportNotes): string | undefined {
  const [, name = ''] = statement.words;
  if (SCHEDULERS.some((known) => known === name)) return name;
  return reportIgnored(statement, 'it does not know this scheduler; its default is wlc', notes);
}

interface TunnelOptions {
  readonly type: string;
  readonly checksum: string;
  readonly port: number;
}

/** Parses `type gue port 6080 nocsum`. Returns undefined if keepalived rejects the options (svr_forwarding_handler). */
function parseTunnel(statement: Statement, notes: ImportNotes): Draft | null | undefined {
  const { at, words } = statement;
  const options = readTunnelOptions(words.slice(2));
  if (options === undefined || !isValidTunnel(options)) {
    notes.add('decide', at, formatStatement(statement), 'keepalived also ignores these invalid tunnel options');
    return undefined;
  }
  const { type, checksum, port } = options;
  if (checksum === 'remcsum') notes.add('lost', at, 'remcsum', 'lvsctl does not support remote checksum offload');
  if (type === 'ipip') return null;
  return map(
    entry('type', type, at),
    port > 0 ? entry('port', port, at) : null,
    entry('checksum', checksum === 'csum', at),
  );
}

function readTunnelOptions(rest: string[]): TunnelOptions | undefined {
  let [type, checksum, port] = ['ipip', 'nocsum', 0];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === 'type') type = rest.shift() ?? '';
    else if (word === 'port') port = toInteger(rest.shift() ?? '', { ...PORT, isStrict: true }) ?? -1;
    else checksum = word;
    if (!/^(ipip|gue|gre) (no|rem)?csum$/.test(`${type} ${checksum}`) || port < 0) return undefined;
  }
  return { type, checksum, port };
}

function isValidTunnel({ type, checksum, port }: TunnelOptions): boolean {
  if (type === 'gue') return port > 0;
  return port === 0 && (checksum === 'nocsum' || (type === 'gre' && checksum === 'csum'));
}
