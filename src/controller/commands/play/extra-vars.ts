/** Parses `-e` (--extra-vars): `key=value …`, JSON, YAML, or a file (`@vars.yml`). */

import { readFileSync } from 'node:fs';
import { parseYamlDocument } from '../../../model/config/parser/yaml-document.ts';
import { formatProblem } from '../../../model/config/validation-problem.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Variables } from '../../playbook/definition/playbook.ts';
import { splitCommandLine } from '../../playbook/definition/split-command-line.ts';
import { toPlainValue } from '../../playbook/parse/source-file.ts';

/**
 * Parses all `-e` arguments into one set of variables. Later arguments override earlier ones.
 * @throws Failure (bad input) if an argument cannot be parsed
 */
export function parseExtraVars(args: readonly string[]): Variables {
  return Object.assign({}, ...args.map(parseExtraVarsArgument));
}

function parseExtraVarsArgument(text: string): Variables {
  if (text.startsWith('@')) return parseMapping(readVarsFile(text.slice(1)), text.slice(1));
  if (/^\s*[{[]/.test(text)) return parseMapping(text, '-e');
  const words = splitCommandLine(text);
  if (words === null) throw new Failure(EXIT.badInput, `-e ${text}: missing closing quote`);
  return Object.fromEntries(
    words.map((word) => {
      const [, key, value] = /^([A-Za-z_]\w*)=([\s\S]*)$/.exec(word) ?? [];
      if (key === undefined) throw new Failure(EXIT.badInput, `-e ${word}: expected key=value, JSON, or @file`);
      return [key, value];
    }),
  );
}

function readVarsFile(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    throw new Failure(EXIT.badInput, `-e @${file}: cannot read the file`);
  }
}

function parseMapping(text: string, file: string): Variables {
  const { root, findings } = parseYamlDocument(text, 'ansible');
  const [first] = findings;
  if (first !== undefined) throw new Failure(EXIT.badInput, formatProblem({ file, ...first }));
  const value = root === null ? {} : toPlainValue(root);
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Variables;
  throw new Failure(EXIT.badInput, `${file}: expected a mapping of variable names to values`);
}
