/** Renders docs/reference/findings.md from the table of findings. */
import { FINDINGS, JUDGES } from '../../src/model/finding-table.ts';
import { formatCode, formatPage, formatTable } from './markdown.ts';

const INTRODUCTION = `A *finding* is something that lvsctl or an agent has found wrong. This page lists the codes, and what each command does
about them. \`lvsctl explain CODE\` prints one entry, and [JSON output](json-output.md) describes the fields. In scripts,
match the code, because the message can change between releases. A released code is never renamed or reused.`;

const EFFECTS = `| Effect | Meaning |
|---|---|
| stop | The command refuses or fails. \`doctor\` counts a problem, and \`top\` shows \`FAILING\`. |
| stop if certain | It stops if the severity of the finding is \`failure\`, and otherwise warns. |
| stop if serving | Like \`stop if certain\`, but only if the director has clients that the finding affects. |
| warn | The command reports the finding, and goes on. |
| (empty) | The command ignores the finding. |

Before a director gets traffic, a finding stops the command only if the director that has the traffic does not share
it. A finding with the severity \`not-verified\` is never a problem for \`doctor\` or \`top\`.`;

const SOURCES = {
  state: 'The state of the cluster',
  path: 'The path of a request',
  host: 'One host',
  agent: 'The alarms of an agent',
};

export function renderFindingsPage(): string {
  const judges = Object.keys(JUDGES) as (keyof typeof JUDGES)[];
  const sections = Object.entries(SOURCES).flatMap(([prefix, title]) => {
    const rows = Object.entries(FINDINGS)
      .filter(([code]) => code.startsWith(`${prefix}.`))
      .map(([code, [grades, , meaning]]) => [
        formatCode(code),
        meaning,
        ...judges.map((judge) => (grades[judge] === 'ignore' ? '' : grades[judge])),
      ]);
    return [`## ${title}`, formatTable(['Code', 'Meaning', ...judges], rows)];
  });
  const columns = formatTable(['Column', 'Applies to'], Object.entries(JUDGES));
  return formatPage('Findings', 'src/model/finding-table.ts', [INTRODUCTION, columns, EFFECTS, ...sections]);
}
