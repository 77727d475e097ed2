/** Parsers for secrets and commands. */

import * as z from 'zod/mini';
import { toNamedSettings } from '../describe/setting.ts';
import { type Argv, argvSchema, dictionary, literalSecret } from '../field-schemas.ts';
import type { SecretSource, TextsOrSecrets } from '../secret-source.ts';
import { toShellCommand } from '../shell-command.ts';
import {
  alternatives,
  mapped,
  named,
  reportMismatch,
  strictList,
  type ValueParser,
  withSchema,
} from './combinators.ts';
import { HAS_REFERENCE, NOT_A_STRING, scalar, textOrNumber } from './scalars.ts';
import { createNodeError, describeNode, type RawScalar } from './yaml-node-tree.ts';

const SECRET = 'a secret: ${env:NAME}, ${file:path}, ${cmd:command} or a literal string';
const LITERAL_VARIABLE = 'the value looks like an environment variable, but the text itself is used as the secret';
const REFERENCE = /^\$\{(env|file|cmd):([^}]+)\}$/;

/**
 * Parses a secret. The whole value is either a reference (`${env:NAME}`, `${file:path}` or `${cmd:command line}`) or
 * the secret itself.
 */
export const secret: ValueParser<SecretSource> = {
  expected: SECRET,
  json: { type: ['string', 'number'] },
  schema: literalSecret(z.string()),
  children: [],
  parse(raw, findings) {
    if (raw.kind !== 'scalar' || raw.value === null) return reportMismatch(raw, SECRET, findings);
    const [, source, value] = REFERENCE.exec(raw.source) ?? [];
    if (source !== undefined && value !== undefined) return { source: source as 'env' | 'file' | 'cmd', value };
    const problem = findLiteralProblem(raw);
    if (/^\$[A-Z_][A-Z\d_]*$/.test(raw.source))
      findings.push({
        ...createNodeError(raw, LITERAL_VARIABLE, '${env:NAME} to read a variable'),
        severity: 'warning',
      });
    // The source of a number has its leading zeros.
    if (problem === undefined) return { source: 'literal', value: raw.source.replaceAll('$${', '${') };
    findings.push(createNodeError(raw, `the value ${problem}`, SECRET));
    return undefined;
  },
};

function findLiteralProblem({ value, source }: RawScalar): string | undefined {
  if (typeof value === 'boolean') return NOT_A_STRING.because;
  if (source === '') return 'is empty';
  if (/^\$\{\w+\}$/.test(source)) return 'does not name its source; for an environment variable, write ${env:NAME}';
  return /(?<!\$)\$\{/.test(source)
    ? 'mixes a secret reference with other text; a reference such as ${env:NAME} must be the whole value'
    : undefined;
}

/** Parses a mapping of texts and secret references. Literal text is no secret, so that it is not masked everywhere. */
export function textsOrSecrets(name: ValueParser<string>, literal: ValueParser<string>): ValueParser<TextsOrSecrets> {
  const value: ValueParser<string | SecretSource> = {
    ...literal,
    expected: `${literal.expected}, or a secret reference such as \${env:NAME}`,
    parse(raw, findings) {
      const hasReference = raw.kind === 'scalar' && /(?<!\$)\$\{/.test(raw.source);
      return (hasReference ? secret : literal).parse(raw, findings);
    },
  };
  return {
    ...mapped(named(name, value), Object.fromEntries),
    schema: dictionary(z.union([z.string(), literalSecret(z.string())], 'text or a secret')),
    describe: (values: object) => toNamedSettings(Object.entries(values)),
  };
}

const COMMAND = 'a command: a list of a program and its arguments, or a string that a shell runs';

/** Parses a shell string. `${NAME}` is left to the shell, because it cannot be mistaken for a secret reference. */
const shellString = scalar<Argv>(COMMAND, { type: 'string', pattern: '\\S' }, ({ value }) => {
  if (typeof value !== 'string' || value.trim() === '') return undefined;
  if (/(?<!\$)\$\{(env|file|cmd):/.test(value)) return HAS_REFERENCE;
  if (value.includes('\0')) return { because: 'contains a NUL byte' };
  if (/^[-+]/.test(value)) return { because: 'starts with an option instead of a program' };
  return toShellCommand(value.replaceAll('$${', () => '${'));
});

const words = strictList(textOrNumber, 1);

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
export const argv: ValueParser<Argv> = withSchema(
  alternatives(COMMAND, { list: argumentList, scalar: shellString }),
  argvSchema,
);
