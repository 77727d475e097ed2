/** Checks whether non-root users can modify a program that will run as root, or any folder or link in its path. */
import { listCandidatePaths } from '../../../model/command-environment.ts';
import { quote } from '../../transport/shell/quote.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

/** For each unsafe program, the first component of its resolved path that non-root users can modify. */
export type UnsafePathComponents = Readonly<Record<string, string>>;

/**
 * Checks the path permissions of all programs with a single namei(1) call. namei, from util-linux, follows links in the
 * same way as the kernel. For a program that is found by name, each path that the search tries is checked.
 */
export const rootProgramsFact: Fact<readonly string[], UnsafePathComponents> = {
  name: 'root programs',
  script: (programs) => `namei -l ${programs.map(renderTriedPaths).join(' ')} 2>/dev/null
:`,
  parse(printed) {
    const found: Record<string, string> = {};
    let program = '';
    const lines = splitNonEmptyLines(printed);
    for (const [index, line] of lines.entries()) {
      if (line.startsWith('f: ')) program = line.slice(3);
      else if (isWritableByOthers(line, lines[index + 1])) found[program] ??= parseComponentName(line);
    }
    return found;
  },
};

/** Returns shell words for the paths at which a program is looked up. A name that needs quotes gets all paths. */
function renderTriedPaths(program: string): string {
  const paths = listCandidatePaths(program).map(quote).join(' ');
  if (!/^[\w.+-]+$/.test(program)) return paths;
  return `$(for f in ${paths}; do echo "$f"; [ ! -f "$f" ] || [ ! -x "$f" ] || break; done)`;
}

/** The mode, owner, group and name in a line of namei. A missing component has no mode, and does not match. */
const NAMEI_LINE = /^ *([a-zA-Z-])[r-][w-][xsS-][r-]([w-])[xsS-][r-]([w-])([xtT-]) +(\S+) +\S+ +(.+)$/;

/**
 * Whether non-root users can modify this path component. A folder with the sticky bit is safe if the next component
 * exists, because other users cannot replace root's entries in it. The mode of a symbolic link is irrelevant.
 */
function isWritableByOthers(line: string, nextLine = ''): boolean {
  const [, type, group, others, last, owner] = NAMEI_LINE.exec(line) ?? [];
  if (type === undefined) return false;
  const isForeign = owner !== 'root';
  const isSticky = type === 'd' && (last === 't' || last === 'T') && NAMEI_LINE.test(nextLine);
  return isForeign || (type !== 'l' && !isSticky && (group === 'w' || others === 'w'));
}

function parseComponentName(line: string): string {
  const [, , , , , , name = ''] = NAMEI_LINE.exec(line) ?? [];
  return name.split(' -> ')[0] ?? name;
}
