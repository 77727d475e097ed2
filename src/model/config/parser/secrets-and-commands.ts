/** Parsers for secrets and commands. */
import type { SecretSource } from '../secret-source.ts';
import type { Argv } from '../vrrp-instance.ts';
import { list, mapped, reportMismatch, type ValueParser } from './combinators.ts';
import { scalar, textOrNumber } from './scalars.ts';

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

const argumentList = list(textOrNumber, 1);
const COMMAND = 'a command written as a list: the absolute path of a program, followed by its arguments';

/** Parses a command: the absolute path of a program, followed by its arguments. The command is run without a shell. */
export const argv: ValueParser<Argv> = {
  ...mapped(argumentList, (value): Argv => value),
  expected: COMMAND,
  parse(raw, findings) {
    if (raw.kind !== 'list' || raw.items.length === 0) return reportMismatch(raw, COMMAND, findings);
    const value = argumentList.parse(raw, findings);
    const [program] = raw.items;
    if (value === undefined || value[0] === undefined) return undefined;
    if (value[0].startsWith('/') || program === undefined) return value;
    findings.push({
      ...program.position,
      path: program.path,
      message: `'${value[0]}' is not an absolute path`,
      expected: 'the absolute path of a program, because commands run without a shell or PATH lookup',
      suggestion: null,
      severity: 'error',
    });
    return undefined;
  },
};
