/** `lvsctl explain KEY`: prints a topology key's meaning, its default, and the reason for the default. */

import { Command } from 'commander';
import { explainKey, type KeyDoc } from '../../model/config/explain-keys.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput, type GlobalOptions } from '../output/output.ts';
import type { Style } from '../output/style.ts';

export function explainCommand(): Command {
  return new Command('explain')
    .description("Prints a topology key's meaning, default, the reason for the default, and an example.")
    .argument('<key>', 'the topology key to explain: its name, or its path such as vrrp.garp.refresh')
    .addHelpText(
      'after',
      `
Examples:
  lvsctl explain advert_interval
  lvsctl explain vrrp.garp.refresh
  lvsctl explain services                list the keys of a section`,
    )
    .action((key: string, _options: unknown, command: Command) => {
      const output = createOutput(command.optsWithGlobals<GlobalOptions>());
      const { found, suggestion } = explainKey(key);
      if (found.length === 0) {
        const hint =
          suggestion === null
            ? 'to list the keys of a section, run for example `lvsctl explain services`'
            : `did you mean '${suggestion}'?`;
        throw new Failure(EXIT.badInput, `unknown topology key '${key}'`, [hint]);
      }
      output.document(found);
      output.text(found.map((doc) => formatKeyDoc(doc, output.style)).join('\n\n'));
    });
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
