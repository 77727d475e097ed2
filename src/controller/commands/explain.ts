/** `lvsctl explain`: describes a topology key, or the code of a finding. */

import { Command } from 'commander';
import { explainKey, type KeyDoc } from '../../model/config/explain-keys.ts';
import { suggestName } from '../../model/config/suggest-name.ts';
import { FINDINGS, type FindingCode, isFindingCode, JUDGES, type Judge } from '../../model/finding-table.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput, type GlobalOptions, type Output } from '../output/output.ts';
import type { Style } from '../output/style.ts';

export function explainCommand(): Command {
  return new Command('explain')
    .description('Describes a topology key with its default and an example, or the code of a finding.')
    .argument('<key>', 'a topology key, its path such as vrrp.garp.refresh, or the code of a finding')
    .addHelpText(
      'after',
      `
Examples:
  lvsctl explain advert_interval
  lvsctl explain vrrp.garp.refresh
  lvsctl explain services                list the keys of a section
  lvsctl explain state.no_master         what each command does about this finding`,
    )
    .action((key: string, _options: unknown, command: Command) => {
      const output = createOutput(command.optsWithGlobals<GlobalOptions>());
      if (isFindingCode(key)) return printFinding(key, output);
      const { found, suggestion: similarKey } = explainKey(key);
      const isLikeCode = /^(state|path|host|agent)\./.test(key);
      const suggestion = isLikeCode ? (suggestName(key, Object.keys(FINDINGS)) ?? null) : similarKey;
      if (found.length === 0) {
        const hint =
          suggestion === null
            ? 'to list the keys of a section, run for example `lvsctl explain services`'
            : `did you mean '${suggestion}'?`;
        throw new Failure(EXIT.badInput, `unknown ${isLikeCode ? 'finding' : 'topology key'} '${key}'`, [hint]);
      }
      output.document(found);
      output.text(found.map((doc) => formatKeyDoc(doc, output.style)).join('\n\n'));
    });
}

function printFinding(code: FindingCode, output: Output): void {
  const [{ severity, ...effects }, step, meaning] = FINDINGS[code];
  output.document([{ code, meaning, severity, step, effects }]);
  const rows = (Object.keys(JUDGES) as Judge[]).map((judge) => `  ${effects[judge].padEnd(16)} ${JUDGES[judge]}`);
  output.text([output.style.bold(code), `  ${meaning} Its usual severity is ${severity}.`, ...rows].join('\n'));
}

function formatKeyDoc(doc: KeyDoc, style: Style): string {
  const [path = '', ...others] = doc.paths;
  const rows: readonly (readonly [string, string | null])[] = [
    ['expected', doc.expected],
    ['default', doc.required ? 'none (the key is required)' : doc.default],
    ['reason', doc.reason],
    ['example', `${path.split('.').at(-1)}: ${doc.example}`],
    ['keys', doc.keys.length === 0 ? null : doc.keys.join(', ')],
    ['also', others.length === 0 ? null : others.join(', ')],
  ];
  const lines = rows.flatMap(([label, text]) => (text === null ? [] : [`  ${label.padEnd(9)} ${text}`]));
  return [style.bold(path), `  ${doc.meaning}`, ...lines].join('\n');
}
