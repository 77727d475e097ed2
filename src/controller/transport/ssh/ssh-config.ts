/**
 * Reads ~/.ssh/config and /etc/ssh/ssh_config, with their Include files, and looks up hosts. `Match exec` commands are
 * not run.
 */
import { globSync, readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import SSHConfig from 'ssh-config';

/** The ssh_config values that apply to a host, keyed by lower-case keyword. */
export type HostKeywords = Readonly<Record<string, readonly string[]>>;

export interface SshConfigFiles {
  keywordsFor(host: string, user?: string): HostKeywords;
}

/** OpenSSH's limit for nested Include directives. */
const MAX_INCLUDE_DEPTH = 16;

export function readSshConfig(home: string): SshConfigFiles {
  const user = readWithIncludes(join(home, '.ssh/config'), join(home, '.ssh'), home, 0);
  const system = readWithIncludes('/etc/ssh/ssh_config', '/etc/ssh', home, 0);
  return parseSshConfig(`${user}\nHost *\n${system}`);
}

export function parseSshConfig(text: string): SshConfigFiles {
  const config = SSHConfig.parse(text);
  return {
    keywordsFor(host, user) {
      const query = user === undefined ? { Host: host } : { Host: host, User: user };
      const found = config.compute(query, { ignoreCase: true, matchExec: false });
      return Object.fromEntries(
        Object.entries(found).map(([keyword, value]) => [keyword, Array.isArray(value) ? value : [value]]),
      );
    },
  };
}

/**
 * Reads an ssh_config file and replaces its Include directives with the included text. A missing file is treated as
 * empty. The enclosing Host or Match line is repeated after the included text, because that text may have started a
 * different block.
 */
function readWithIncludes(file: string, folder: string, home: string, depth: number): string {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return '';
  }
  let block = 'Host *';
  const lines = text.split(/\r?\n/).map((line) => {
    if (/^\s*(host|match)[\s=]/i.test(line)) block = line;
    const include = /^\s*include[\s=]+(.*)$/i.exec(line)?.[1];
    if (include === undefined) return line;
    if (depth >= MAX_INCLUDE_DEPTH) return '';
    const files = splitArguments(include).flatMap((pattern) =>
      globSync(resolveIncludePath(pattern, folder, home)).sort(),
    );
    return [...files.map((path) => readWithIncludes(path, folder, home, depth + 1)), block].join('\n');
  });
  return lines.join('\n');
}

function splitArguments(text: string): string[] {
  return [...text.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain ?? '');
}

function resolveIncludePath(path: string, folder: string, home: string): string {
  if (path.startsWith('~/')) return join(home, path.slice(2));
  return isAbsolute(path) ? path : join(folder, path);
}
