/** Parsers for secrets and commands. */
import type { SecretSource } from '../secret-source.ts';
import { toShellCommand } from '../shell-command.ts';
import type { Argv } from '../vrrp-instance.ts';
import { alternatives, list, reportMismatch, type ValueParser } from './combinators.ts';
import { scalar, textOrNumber } from './scalars.ts';
import { createNodeError, describeNode } from './yaml-node-tree.ts';

const REFERENCE = /^\$\{(env|file|cmd):([^}]+)\}$/;

/**
 * Parses a secret. The whole value is either a reference (`${env:NAME}`, `${file:path}` or `${cmd:command line}`) or
 * the secret itself.
 */
export const secret = scalar<SecretSource>(
  'a secret: ${env:NAME}, ${file:path}, ${cmd:command} or a literal string',
  { type: 'string' },
  (raw) => {
    if (typeof raw.value !== 'string') return undefined;
    const [, source, value] = REFERENCE.exec(raw.value) ?? [];
    if (source !== undefined && value !== undefined) return { source: source as 'env' | 'file' | 'cmd', value };
    if (/(?<!\$)\$\{/.test(raw.value))
      return {
        because: 'mixes a secret reference with other text; a reference such as ${env:NAME} must be the whole value',
      };
    return raw.value === '' ? undefined : { source: 'literal', value: raw.value.replaceAll('$${', '${') };
  },
);

const COMMAND = 'a command: a list of a program and its arguments, or a string that a shell runs';

/** Parses a shell string. `${NAME}` is left to the shell, because it cannot be mistaken for a secret reference. */
const shellString = scalar<Argv>(COMMAND, { type: 'string', pattern: '\\S' }, ({ value }) => {
  if (typeof value !== 'string' || value.trim() === '') return undefined;
  if (/(?<!\$)\$\{(env|file|cmd):/.test(value))
    return {
      because:
        'contains a secret reference, which this key does not support; if you mean the literal text ${, write $${',
    };
  if (value.includes('\0')) return { because: 'contains a NUL byte' };
  if (/^[-+]/.test(value)) return { because: 'starts with an option instead of a program' };
  return toShellCommand(value.replaceAll('$${', () => '${'));
});

const words = list(textOrNumber, 1);

const argumentList: ValueParser<Argv> = {
  ...words,
  parse(raw, findings) {
    const first = raw.kind === 'list' ? raw.items[0] : undefined;
    if (first === undefined) return reportMismatch(raw, COMMAND, findings);
    const value = words.parse(raw, findings);
    const program = value?.[0];
    if (program === undefined) return undefined;
    if (program.startsWith('/') || /^[^\s/]+$/.test(program)) return value;
    const [problem, expected] = /\s/.test(program)
      ? ['is not the name of a program', 'each argument as its own list item, or the whole command as a string']
      : ['is not an absolute path', 'an absolute path, or the name of a program in the PATH'];
    findings.push(createNodeError(first, `${describeNode(first)} ${problem}`, expected));
    return undefined;
  },
};

/** Parses a command. A list runs without a shell, and a program without a slash is looked up in the PATH. */
export const argv: ValueParser<Argv> = alternatives(COMMAND, { list: argumentList, scalar: shellString });
