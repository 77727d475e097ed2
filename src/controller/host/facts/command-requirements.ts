/** Finds the users, groups and files that the commands of the topology need but a director lacks. */
import { listCandidatePaths } from '../../../model/command-environment.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface CommandRequirements {
  readonly users: readonly string[];
  readonly groups: readonly string[];
  /** Executable files, each as an absolute path or as a name in the PATH of commands. */
  readonly programs: readonly string[];
  readonly scripts: readonly string[];
}

export const missingRequirementsFact: Fact<CommandRequirements, CommandRequirements> = {
  name: 'command requirements',
  script({ users, groups, programs, scripts }) {
    const require = (kind: string, name: string, test: string): string =>
      `${test} || printf '${kind} %s\\n' ${quote(name)}`;
    const isExecutable = (path: string): string => `{ [ -f ${quote(path)} ] && [ -x ${quote(path)} ]; }`;
    return [
      ...users.map((name) => require('user', name, `getent passwd ${quote(name)} >/dev/null`)),
      ...groups.map((name) => require('group', name, `getent group ${quote(name)} >/dev/null`)),
      ...programs.map((file) => require('program', file, listCandidatePaths(file).map(isExecutable).join(' || '))),
      ...scripts.map((path) => require('script', path, `[ -e ${quote(path)} ]`)),
      ':',
    ].join('\n');
  },
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const list = (kind: string): string[] =>
      lines.filter((line) => line.startsWith(`${kind} `)).map((line) => line.slice(kind.length + 1));
    return { users: list('user'), groups: list('group'), programs: list('program'), scripts: list('script') };
  },
};
