/**
 * Loads validation test cases. Each file in cases/ holds topologies separated by `--- # title`. Lines that start with
 * `#! ` are the expected problems, as `validate` prints them but without the file name. Line numbers start after the
 * title.
 */
import { globSync, readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';

export interface Case {
  readonly title: string;
  readonly text: string;
  readonly expected: readonly string[];
}

export function loadCases(pattern: string, folder: string): Case[] {
  return globSync(pattern, { cwd: folder })
    .sort()
    .flatMap((file) => splitCases(readFileSync(resolve(folder, file), 'utf8'), basename(file, '.yaml')));
}

function splitCases(text: string, file: string): Case[] {
  const [, ...parts] = text.split(/^--- # (.*)\n/m);
  const cases: Case[] = [];
  for (let index = 0; index + 1 < parts.length; index += 2) {
    const lines = (parts[index + 1] ?? '').split('\n');
    const isExpectation = (line: string): boolean => line.startsWith('#! ');
    cases.push({
      title: `${file}: ${parts[index]}`,
      text: lines.filter((line) => !isExpectation(line)).join('\n'),
      expected: lines.filter(isExpectation).map((line) => line.slice(3)),
    });
  }
  return cases;
}
