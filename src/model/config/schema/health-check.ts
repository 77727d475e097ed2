/**
 * Schema of health checks. The allowed keys depend on the kind of check. The parser therefore detects the kind first,
 * and then parses the mapping with the keys of that kind.
 */

import type { CheckKind } from '../health-check.ts';
import {
  defaulted,
  optional,
  type Parsed,
  record,
  reportMismatch,
  required,
  type ValueParser,
} from '../parser/combinators.ts';
import { absolutePath, flag, notBareNumber, oneOf, onlyTrue, text } from '../parser/scalars.ts';
import { argv } from '../parser/secrets-and-commands.ts';
import { buildKeywordSchema } from '../parser/spellings.ts';
import { createNodeError, type Raw } from '../parser/yaml-node-tree.ts';
import { suggestName } from '../suggest-name.ts';
import type { Finding } from '../validation-problem.ts';
import { commonCheckFields } from './check-timing-and-target.ts';
import { hostName, httpFields, line, path } from './http-check.ts';
import { runAsFields } from './run-as.ts';
import { tcpCheck } from './tcp-check.ts';
import { tlsFields } from './tls-check.ts';
import { udpCheck } from './udp-check.ts';

export const domainName = text(
  'a domain name of at most 253 characters (1 to 63 in each label), or . for the root',
  /^(?!.{255})(?:\.|(?:[!-\-/-[\]-~]{1,63}\.){0,126}[!-\-/-[\]-~]{1,63}\.?)$/,
);
const smtpHelo = optional(
  hostName,
  "the director's name",
  'The host name to send in the SMTP HELO command.',
  'lb.example.com',
);

const kinds = {
  tcp: tcpCheck,
  http: record('an http check', {
    http: required(path, 'HTTP check: requests this path using HTTP/1.1.', '/healthz'),
    ...httpFields,
    ...commonCheckFields,
  }),
  https: record('an https check', {
    https: required(path, 'HTTPS check: requests this path over TLS.', '/'),
    ...tlsFields,
    ...httpFields,
    ...commonCheckFields,
  }),
  smtp: record('an smtp check', {
    smtp: required(
      onlyTrue,
      'SMTP check: the server must greet with 220, and reply 250 to HELO and 221 to QUIT.',
      'true',
    ),
    helo: smtpHelo,
    ...commonCheckFields,
  }),
  dns: record('a dns check', {
    dns: required(
      notBareNumber(domainName),
      'DNS check: queries this name over UDP. The response must come from the queried server, match the query, and have the code NOERROR.',
      'example.com',
    ),
    type: defaulted(
      oneOf('A', 'AAAA', 'CNAME', 'MX', 'NS', 'PTR', 'SOA', 'SRV', 'TXT'),
      'A',
      'The DNS record type to query.',
      'The default is an A record (IPv4 address), because it is the most common record type.',
      'A',
    ),
    expect: optional(
      line,
      'none, so any response without an error code passes the check, even if it has no records',
      'For a DNS check: the address, name or text that one record of the queried type must contain. For MX, SOA and SRV records, give one field, or all fields separated by spaces. If the UDP response is truncated and does not contain the value, the query is repeated over TCP within the same timeout.',
      '192.0.2.1',
    ),
    ...commonCheckFields,
  }),
  udp: udpCheck,
  ping: record('a ping check', {
    ping: required(onlyTrue, 'Ping check: sends an ICMP or ICMPv6 echo request and requires a reply.', 'true'),
    ...commonCheckFields,
  }),
  script: record('a script check', {
    script: required(
      argv,
      "Script check: runs this command on the director for each realserver, with the realserver's address in the environment variable LVS_ADDRESS. Exit code 0 means that the realserver is up. If the command times out, its process group is killed and the check fails. The agent refuses to run the command as root if other users can modify the program.",
      '[/usr/local/bin/check-app]',
    ),
    sets_weight: defaulted(
      flag,
      'false',
      "Lets the script's exit code set the realserver's weight, like keepalived's misc_dynamic. Exit code 0 means up, with the configured weight. Exit code 1 means down. An exit code N from 2 to 255 means up, with weight N minus 2. If several checks set a weight, the lowest weight applies. A drain, or a weight set by an operator, overrides the weight from the script.",
      'By default a script cannot change the weight, because weights normally come from the topology.',
      'true',
    ),
    ...runAsFields,
    ...commonCheckFields,
  }),
  file: record('a file check', {
    file: required(
      absolutePath,
      'File check: passes while this file exists on the director. If the agent cannot access the file, the check fails.',
      '/run/app.up',
    ),
    ...commonCheckFields,
  }),
} satisfies Record<CheckKind['kind'], unknown>;

type Kinds = typeof kinds;
export type RawCheck = { [K in keyof Kinds]: { readonly kind: K } & Parsed<Kinds[K]> }[keyof Kinds];

/** The kinds of check that need no argument, and can therefore be written as a single word. */
const BARE_KINDS = ['tcp', 'ping', 'smtp'] as const;
const KINDS = Object.keys(kinds) as (keyof Kinds)[];
const EXPECTED = `a check: { KIND: argument, … }, where KIND is one of ${KINDS.join(', ')}; or just one of the words ${BARE_KINDS.join(', ')}`;

function parseCheck(raw: Raw, findings: Finding[]): RawCheck | undefined {
  if (raw.kind === 'list') return reportMismatch(raw, EXPECTED, findings);
  if (raw.kind === 'scalar') return parseBare(raw, findings);
  const found = KINDS.filter((kind) => raw.entries.has(kind));
  const [kind] = found;
  if (kind === undefined) {
    const keys = [...raw.entries.keys()];
    const suggestion = keys.map((key) => suggestName(key, KINDS)).find((candidate) => candidate !== null) ?? null;
    findings.push(
      createNodeError(
        raw,
        `the check has no kind: none of its keys (${keys.join(', ')}) is a kind of check`,
        EXPECTED,
        suggestion,
      ),
    );
    return undefined;
  }
  if (found.length > 1) {
    findings.push(
      createNodeError(
        raw,
        `the check has more than one kind: ${found.join(' and ')}`,
        'a separate check for each kind',
      ),
    );
    return undefined;
  }
  const value = kinds[kind].parse(raw, findings);
  return value === undefined ? undefined : ({ kind, ...value } as RawCheck);
}

function parseBare(raw: Raw, findings: Finding[]): RawCheck | undefined {
  const word = raw.kind === 'scalar' ? raw.source : '';
  const kind = BARE_KINDS.find((candidate) => candidate === word.toLowerCase());
  if (kind === undefined) return reportMismatch(raw, EXPECTED, findings, suggestName(word, BARE_KINDS));
  const argument: Raw = { ...raw, kind: 'scalar', value: true, source: 'true' };
  const value = kinds[kind].parse({ ...raw, kind: 'map', entries: new Map([[kind, argument]]) }, findings);
  return value === undefined ? undefined : ({ kind, ...value } as RawCheck);
}

export const check: ValueParser<RawCheck> = {
  expected: EXPECTED,
  json: { anyOf: [buildKeywordSchema(BARE_KINDS), ...KINDS.map((kind) => kinds[kind].json)] },
  children: KINDS.map((kind) => ({ step: '', field: null, parser: kinds[kind] })),
  parse: parseCheck,
};
