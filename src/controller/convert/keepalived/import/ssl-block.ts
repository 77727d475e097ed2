/** Converts keepalived's global `SSL { … }` block, which applies to all SSL_GET checkers (check_ssl.c). */
import { type Draft, type Entry, entry, type Item, map } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax, getBlockStatements, readBlock } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import type { KeepalivedService } from './keepalived-service.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

const PASSWORD_VARIABLE = 'CHECK_KEY_PASSWORD';

/** Adds the files of the last `SSL` block to every HTTPS check of the services. */
export function applySslBlock(
  statements: readonly Statement[],
  services: readonly KeepalivedService[],
  notes: ImportNotes,
): readonly KeepalivedService[] {
  const block = statements.findLast(({ words }) => words[0] === 'SSL');
  if (block === undefined) return services;
  if (!services.flatMap(listChecks).some(isHttpsCheck)) {
    notes.add('harmless', block.at, formatStatement(block), 'no checker is an SSL_GET, so keepalived does not use it');
    return services;
  }
  const entries = parseSslBlock(block, notes);
  const addEntries = (check: Draft): Draft => (isHttpsCheck(check) ? map(...check.entries, ...entries) : check);
  const addToSharedChecks = (part: Entry): Entry => {
    const items = listCheckItems(part).map((item) => ({ ...item, draft: addEntries(item.draft) }));
    return items.length === 0 ? part : { ...part, draft: { kind: 'list', items } };
  };
  return services.map((service) => ({
    ...service,
    parts: service.parts.map(addToSharedChecks),
    destinations: service.destinations.map((server) => ({ ...server, checks: server.checks.map(addEntries) })),
  }));
}

function listChecks({ parts, destinations }: KeepalivedService): Draft[] {
  return [...parts.flatMap(listCheckItems).map(({ draft }) => draft), ...destinations.flatMap(({ checks }) => checks)];
}

function listCheckItems({ key, draft }: Entry): readonly Item[] {
  return key === 'checks' && draft.kind === 'list' ? draft.items : [];
}

function isHttpsCheck(check: Draft): check is Extract<Draft, { kind: 'map' }> {
  return check.kind === 'map' && check.entries.some(({ key }) => key === 'https');
}

function parseSslBlock(block: Statement, notes: ImportNotes): (Entry | null)[] {
  const found = new Map<string, Statement>();
  const remember = (line: Statement): void => void found.set(line.words[0] ?? '', line);
  const handlers = { ca: remember, certificate: remember, key: remember, password: remember };
  readBlock(getBlockStatements(block), handlers, {}, notes);
  const toPathEntry = (key: string, keyword: string): Entry | null => {
    const line = found.get(keyword);
    return line === undefined ? null : entry(key, escapeSecretSyntax(line.words[1] ?? ''), line.at);
  };
  // keepalived verifies no certificate, but OpenSSL completes the chain of the client certificate from `ca`.
  const [ca, cert, key] = [toPathEntry('ca', 'ca'), toPathEntry('cert', 'certificate'), toPathEntry('key', 'key')];
  if (cert !== null && key !== null)
    return [
      ca,
      entry('client_certificate', map(cert, key, buildPasswordEntry(found.get('password'), notes)), block.at),
    ];
  if (cert !== null || key !== null)
    notes.add('harmless', block.at, formatStatement(block), 'keepalived also needs both `certificate` and `key`');
  return [ca];
}

function buildPasswordEntry(line: Statement | undefined, notes: ImportNotes): Entry | null {
  if (line === undefined) return null;
  const why = `the secret is not copied into the topology; set the environment variable ${PASSWORD_VARIABLE} to it, or use another \${env:…}, \${file:…} or \${cmd:…} reference`;
  notes.add('decide', line.at, formatStatement(line), why);
  return entry('password', `\${env:${PASSWORD_VARIABLE}}`, line.at);
}
