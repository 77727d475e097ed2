/** Adds our key to an error about a word of keepalived or HAProxy, and a correct example to an error about a shape. */

import { mapKeyPaths } from '../explain-keys.ts';
import type { RawProblem } from '../validation-problem.ts';
import { listRows, splitWords } from './keyword-row.ts';
import { CHECK_KEYWORDS, HAPROXY_WORDS, SHARED_CHECK_KEYWORDS, TOPOLOGY_KEYWORDS } from './keyword-table.ts';

export interface Translation {
  readonly program: 'keepalived' | 'HAProxy';
  readonly word: string;
  /** The path of our key. `*` stands for a name. */
  readonly steps: readonly string[];
  readonly value: string;
}

export function listTranslations(): Translation[] {
  const paths = mapKeyPaths();
  const checkers = Object.values(CHECK_KEYWORDS).flatMap(({ words, keys }) =>
    keys.slice(0, 1).map((row) => ({ ...row, words })),
  );
  const rows = [
    ...[TOPOLOGY_KEYWORDS, SHARED_CHECK_KEYWORDS, ...Object.values(CHECK_KEYWORDS)].flatMap(listRows),
    ...checkers,
  ];
  const translate = (program: Translation['program'], words: string, path: string, example: string): Translation[] =>
    splitWords(words).map(([word, value = example]) => ({ program, word, steps: path.split('.'), value }));
  return [
    ...rows.flatMap(({ field, words }) =>
      (paths.get(field) ?? []).flatMap((path) => translate('keepalived', words, path, field.example)),
    ),
    ...[...paths].flatMap(([{ example }, own]) =>
      own.flatMap((path) => translate('HAProxy', HAPROXY_WORDS[path] ?? '', path, example)),
    ),
  ];
}

const normalize = (word: string): string =>
  word
    .toLowerCase()
    .replaceAll('-', '_')
    .replace(/^option /, '');

/** Returns the findings without their hints. Each example is shown only with the first error that it is for. */
export function explainFindings(findings: readonly RawProblem[]): RawProblem[] {
  const hasWords = findings.some(({ hint }) => hint?.words !== undefined);
  const byWord = Map.groupBy(hasWords ? listTranslations() : [], ({ word }) => normalize(word));
  const shown = new Set<string>();
  const meant = new Set<string>();
  const explained = findings.map(({ hint = {}, ...finding }): RawProblem => {
    const candidates = (hint.words ?? []).flatMap((word) => byWord.get(normalize(word)) ?? []);
    const translated = translateFinding(finding, candidates, hint.knownKeys);
    if (translated !== undefined) meant.add(translated.meant);
    if (translated !== undefined || hint.example === undefined || shown.has(hint.example))
      return translated?.finding ?? finding;
    shown.add(hint.example);
    return { ...finding, expected: `${finding.expected}; for example, \`${hint.example}\`` };
  });
  // The error about the other program's word is enough; our key is not also reported as missing.
  return explained.filter(({ path, message }) => !meant.has(path) || !message.startsWith('required key'));
}

const isAt = ({ steps }: Translation, place: readonly string[]): boolean =>
  steps.every((step, index) => step === '*' || step === place[index]);
const describePlace = (path: string): string => (path === '' ? ' at the top level' : ` under ${path}`);

/** Chooses the key that is nearest to the place of the error. `meant` is its path. */
function translateFinding(
  finding: RawProblem,
  candidates: readonly Translation[],
  knownKeys: readonly string[] | undefined,
): { readonly finding: RawProblem; readonly meant: string } | undefined {
  const isKey = knownKeys !== undefined;
  const written = finding.path.split('.').slice(0, isKey ? -1 : undefined);
  const place = written.map((step) => step.replace(/\[\d+\]$/, ''));
  const countShared = ({ steps }: Translation): number =>
    steps.findIndex(
      (step, index) => index === steps.length - 1 || index === place.length || (step !== '*' && step !== place[index]),
    );
  const [best] = candidates.toSorted((a, b) => countShared(b) - countShared(a) || a.steps.length - b.steps.length);
  if (best === undefined) return undefined;
  const shared = countShared(best);
  const key = best.steps.at(-1) as string;
  const isHere = shared === best.steps.length - 1 && shared === place.length;
  const isOurWord = key === best.word;
  // A key of a service's realserver is easily put in the top-level section of the same name.
  const isHost = place[0] === 'realservers' && best.steps.at(-2) === 'realservers';
  // The key may belong to another kind of check. Elsewhere, a suggestion for a typing error is more likely right.
  const fitsKey = isHere
    ? knownKeys?.includes(key)
    : finding.suggestion === null && (shared > 0 || !isOurWord || isHost);
  if (isKey ? !fitsKey : isOurWord || !(isHere || isAt(best, place))) return undefined;
  const parent = [...written.slice(0, shared), ...best.steps.slice(shared, -1)].join('.').replaceAll('*', 'NAME');
  const where = isHere || !isKey ? '' : describePlace(parent);
  return { finding: describeTranslation(finding, best, isKey, where), meant: parent === '' ? key : `${parent}.${key}` };
}

function describeTranslation(
  finding: RawProblem,
  { program, word, steps, value }: Translation,
  isKey: boolean,
  where: string,
): RawProblem {
  const key = steps.at(-1);
  const origin = key === word ? '' : `${isKey ? ', which' : `; \`${word}\``} is a word of ${program}`;
  const isEntry = where !== '' && steps.at(-2) === 'realservers';
  const example = isEntry ? `realservers: [{ name: NAME, ${key}: ${value} }]` : `${key}: ${value}`;
  const expected = `the key \`${key}\`${where}, as in \`${example}\``;
  return { ...finding, message: finding.message + origin, expected, suggestion: null };
}
