/** Reads keepalived's configuration and the facts that it depends on from a director. Changes nothing there. */
import { posix } from 'node:path';
import type { DirectorHost } from '../convert/keepalived/import/director-host.ts';
import { parseDirector } from '../convert/keepalived/import/director-source.ts';
import { ImportNotes } from '../convert/keepalived/import/import-notes.ts';
import type { KeepalivedConfig } from '../convert/keepalived/import/keepalived-config.ts';
import { listCommandPaths } from '../convert/keepalived/import/keepalived-control.ts';
import type { IncludeResolver, SourceFile } from '../convert/keepalived/import/preprocessor.ts';
import { parseStatements, type Statement } from '../convert/keepalived/import/statement-parser.ts';
import { RETURN_TABLE } from '../host/desired/desired-host.ts';
import { ALL_RULES, firewallFact } from '../host/facts/firewall.ts';
import type { Fact } from '../host/facts/host-fact-interface.ts';
import { ipvsRulesFact } from '../host/facts/ipvs-rules.ts';
import { keepalivedFact, matchingFilesFact, scriptLinesFact } from '../host/facts/keepalived.ts';
import { networkFact } from '../host/facts/network.ts';
import { HostError } from '../reach/host-failure.ts';
import { extractErrorCause } from '../transport/shell/error-cause.ts';
import type { Connection } from '../transport/ssh/connection.ts';

export interface KeepalivedDirector {
  /** keepalived.conf, named `DIRECTOR:PATH`, or null if the file does not exist. */
  readonly conf: SourceFile | null;
  readonly host: DirectorHost;
  readonly parsed: KeepalivedConfig;
}

/** @throws HostError if a file cannot be read, or ConnectionFailure */
export async function readKeepalivedDirector(connection: Connection): Promise<KeepalivedDirector> {
  const keepalived = await readFact(connection, keepalivedFact, {});
  const files = new RemoteFiles(connection);
  const [conf = null] = await files.fetch(keepalived.config.replaceAll(/[*?[\\]/g, '\\$&'));
  const statements = conf === null ? [] : await files.parseWithIncludes(conf, keepalived.configId);
  const network = { table: RETURN_TABLE, destinations: [], interfaces: [], ipv6: false };
  const host = {
    keepalived,
    include: files.include,
    addresses: (await readFact(connection, networkFact, network)).addresses,
    ipvs: await readFact(connection, ipvsRulesFact, null),
    markRules: (await readFact(connection, firewallFact, ALL_RULES)).markRules,
    scriptLines: await readFact(connection, scriptLinesFact, {
      paths: listCommandPaths(statements),
      pattern: 'keepalived',
    }),
  };
  const environment = { include: files.include, hostName: keepalived.configId, isOnDirector: true };
  const source = { name: connection.host.name, conf, rules: [], host };
  return { conf, host, parsed: parseDirector(source, environment, new ImportNotes()).keepalived };
}

/** @throws HostError if the script fails, or ConnectionFailure */
export async function readFact<Query, Result>(
  connection: Connection,
  fact: Fact<Query, Result>,
  query: Query,
): Promise<Result> {
  const { steps, failed } = await connection.runScript([{ name: fact.name, text: fact.script(query) }], {
    cutsOutput: true,
  });
  const cause = steps[0]?.truncated ? 'the output is too large' : failed && extractErrorCause(failed.stderr);
  if (cause !== null) throw new HostError(connection.host.name, `reading ${fact.name} failed: ${cause}`);
  return fact.parse(steps[0]?.stdout ?? '');
}

/** Each round reads one more level of includes. An included file may also define the name of a later one. */
const MAX_INCLUDE_ROUNDS = 16;

/** The files of a director that have been read so far, by the pattern that matched them. */
class RemoteFiles {
  readonly #connection: Connection;
  readonly #prefix: string;
  readonly #files = new Map<string, readonly SourceFile[]>();
  readonly #missing = new Set<string>();

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#prefix = `${connection.host.name}:`;
  }

  /** The parser cannot wait for a file, so the resolver records the patterns that it cannot answer yet. */
  readonly include: IncludeResolver = (pattern, from) => {
    const absolute = posix.resolve(posix.dirname(from.slice(this.#prefix.length)), pattern);
    const found = this.#files.get(absolute);
    if (found === undefined) this.#missing.add(absolute);
    return found ?? 'the includes are nested too deeply';
  };

  async fetch(pattern: string): Promise<readonly SourceFile[]> {
    const contents = await readFact(this.#connection, matchingFilesFact, expandBraces(pattern));
    const files = Object.entries(contents).map(([path, text]) => ({ name: `${this.#prefix}${path}`, text }));
    this.#files.set(pattern, files);
    this.#missing.delete(pattern);
    return files;
  }

  async parseWithIncludes(conf: SourceFile, hostName: string): Promise<Statement[]> {
    for (let round = 0; ; round++) {
      const statements = parseStatements(conf, { include: this.include, hostName }, new ImportNotes());
      if (this.#missing.size === 0 || round === MAX_INCLUDE_ROUNDS) return statements;
      for (const pattern of [...this.#missing]) await this.fetch(pattern);
    }
  }
}

/** Expands `{a,b}`, which keepalived's patterns support (GLOB_BRACE) but a POSIX shell does not. */
function expandBraces(pattern: string): string[] {
  const [, before, choices = '', after] = /^(.*?)\{([^{}]*)\}(.*)$/s.exec(pattern) ?? [];
  return before === undefined
    ? [pattern]
    : choices.split(',').flatMap((choice) => expandBraces(before + choice + after));
}
