/** Converts a `url { … }` block of HTTP_GET or SSL_GET into the entries of a health check. */

import { parseAddress } from '../../../../model/address.ts';
import { compileBodyPattern, path as requestPath } from '../../../../model/config/checks/http.ts';
import { hostName } from '../../../../model/config/parser/network-values.ts';
import { type Entry, entry, type Item, value } from '../../editable-yaml-tree.ts';
import { convertFromPcre, hasEndAnchor } from '../pcre-pattern.ts';
import { escapeSecretSyntax, getBlockStatements, type KeywordHandlers, readBlock } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { reportIgnored } from './numbers.ts';
import { SKIPPED_IN_URL } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { isAccepted, readText } from './text-values.ts';
import { splitQuotedWords } from './tokenizer.ts';

export interface UrlSettings {
  readonly kind: 'http' | 'https';
  readonly virtualhost: Entry | null;
  /** The name to send in the TLS handshake, or whether to send the name of the virtual host. */
  readonly sni: Entry | boolean;
}

export function parseVirtualHost(statement: Statement, notes: ImportNotes): Entry | null {
  return readText('host', hostName, statement, notes);
}

export function parseUrl(url: Statement, settings: UrlSettings, notes: ImportNotes): (Entry | null)[] {
  const { kind, sni } = settings;
  const found = new Map<string, Statement>();
  const statuses: Item[] = [];
  const regexOptions: string[] = [];
  const remember = (line: Statement): void => void found.set(line.words[0] ?? '', line);
  const handlers: KeywordHandlers = {
    path: remember,
    digest: (line) => {
      if (found.has('digest')) reportIgnored(line, 'it uses only the first digest', notes);
      else if (/^[\da-f]{32}$/i.test(line.words[1] ?? '')) remember(line);
      else reportIgnored(line, 'it expects 32 hex digits', notes);
    },
    regex: remember,
    regex_no_match: remember,
    regex_options: ({ words }) => void regexOptions.push(...words.slice(1)),
    virtualhost: remember,
    status_code: (line) => void statuses.push(...parseStatuses(line, notes)),
  };
  readBlock(getBlockStatements(url), handlers, SKIPPED_IN_URL, notes);
  const [path, digest, regex, virtualhost] = ['path', 'digest', 'regex', 'virtualhost'].map((key) => found.get(key));
  const host = virtualhost === undefined ? settings.virtualhost : parseVirtualHost(virtualhost, notes);
  return [
    entry(kind, path === undefined ? '/' : escapeSecretSyntax(parsePath(path, notes)), (path ?? url).at),
    host,
    buildSniEntry(sni, host),
    // keepalived does not verify certificates (check_ssl.c).
    kind === 'https' ? entry('verify', false, url.at) : null,
    statuses.length === 0 ? null : entry('status', { kind: 'list', items: statuses }, statuses[0]?.at),
    digest === undefined ? null : entry('md5', digest.words[1] ?? '', digest.at),
    regex === undefined ? null : buildBodyEntry(regex, regexOptions, found.has('regex_no_match'), notes),
  ];
}

function parsePath(statement: Statement, notes: ImportNotes): string {
  const { at, text, words } = statement;
  const [, word = ''] = words;
  if (words.length > 2)
    notes.add('decide', at, text, 'keepalived ignores the words after the path, so they are not imported');
  if (isAccepted(requestPath, word)) return word;
  const path = `/${word.replace(/^(https?:\/\/[^/]*)?\/?/i, '').replace(/[\s\0]/g, encodeURIComponent)}`;
  const reason = `keepalived requests '${word}' as it is, but lvsctl needs a path such as /healthz; the topology has ${path}`;
  notes.add('lost', at, formatStatement(statement), reason);
  return path;
}

function parseStatuses({ words, at }: Statement, notes: ImportNotes): Item[] {
  return words.slice(1).flatMap((word) => {
    const [min = 0, max = min] = /^\d+(-\d+)?$/.test(word) ? word.split('-').map(Number) : [];
    if (min >= 100 && min <= max && max <= 599) return { draft: value(min === max ? min : `${min}-${max}`), at };
    notes.add('decide', at, `status_code ${word}`, 'keepalived also ignores this code; it expects 100 to 599');
    return [];
  });
}

function buildSniEntry(sni: Entry | boolean, host: Entry | null): Entry | null {
  if (typeof sni !== 'boolean') return sni;
  const isName = host?.draft.kind === 'value' && parseAddress(String(host.draft.value)) === undefined;
  return sni && isName ? entry('sni', host.draft, host.at) : null;
}

function buildBodyEntry(
  { text, words, at }: Statement,
  options: readonly string[],
  isNegated: boolean,
  notes: ImportNotes,
): Entry | null {
  const key = isNegated ? 'not_body' : 'body';
  const { pattern, untranslatable } = convertFromPcre((splitQuotedWords(text) ?? words)[1] ?? '', options);
  if (pattern === '' && isNegated) {
    notes.add('lost', at, text, 'an empty pattern matches every page, so this check never passes in keepalived');
    return null;
  }
  if (untranslatable !== undefined)
    notes.add('lost', at, text, `JavaScript's regular expressions do not have ${untranslatable}; rewrite \`${key}\``);
  if (hasEndAnchor(pattern)) notes.add('lost', at, text, END_ANCHOR_REASON);
  if (matchesStatusLine(pattern)) notes.add('decide', at, text, STATUS_LINE_REASON);
  return entry(key, escapeSecretSyntax(pattern), at);
}

const END_ANCHOR_REASON = 'in keepalived, an anchor never matches at the end of the body; in lvsctl, it does';
const STATUS_LINE_REASON =
  'keepalived can also find this pattern in the status line, but lvsctl searches only the body; check the page';

function matchesStatusLine(pattern: string): boolean {
  try {
    return ['HTTP/1.0 200 OK', 'HTTP/1.1 200 OK'].some((line) => compileBodyPattern(pattern).test(line));
  } catch {
    // Validation reports an invalid pattern.
    return false;
  }
}
