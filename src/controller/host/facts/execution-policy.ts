/** Reads what can keep a director from running the agent's programs: the mount option noexec, and fapolicyd. */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface ExecutionFacts {
  /** The mount point of the agent's folder, if it has the option noexec. */
  readonly noexecMount?: string;
  /** Absent unless fapolicyd enforces its rules, now or after the next boot. */
  readonly fapolicyd?: {
    readonly rules: readonly string[];
    /** Before version 1.1, all rules are in one file. */
    readonly hasRulesFolder: boolean;
    /** Whether the operator has added the wanted release to the trust files. */
    readonly trustsRelease: boolean;
  };
}

export const executionFact: Fact<{ readonly root: string; readonly release: string }, ExecutionFacts> = {
  name: 'execution policy',
  script: ({ root, release }) => `for d in '${root}/releases' '${root}' /opt /; do [ ! -d "$d" ] || break; done
findmnt -rn -o VFS-OPTIONS,TARGET -T "$d" 2>/dev/null | { while read -r k; do v=$k; done; echo "mount $v"; }
d=/etc/fapolicyd
if [ -d $d ] && ! grep -qsE '^permissive *= *1' $d/fapolicyd.conf &&
  { systemctl is-active --quiet fapolicyd || systemctl is-enabled --quiet fapolicyd; } 2>/dev/null; then
  echo enforcing
  if [ -e $d/fapolicyd.rules ]; then f=$d/fapolicyd.rules; else f=$d/compiled.rules; echo folder; fi
  [ -e $f ] || f="$d/rules.d/*.rules"
  cat $f 2>/dev/null | grep -E '^(allow|deny|%)' | sed 's/^/rule /'
  ! grep -qsF '${root}/releases/${release}/' $d/fapolicyd.trust $d/trust.d/* || echo trusted
fi
:`,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const noexecMount = /^mount \S*\bnoexec\b\S* (.+)$/m.exec(printed)?.[1];
    const rules = lines.flatMap((line) => /^rule (.+)/.exec(line)?.[1] ?? []);
    const fapolicyd = { rules, hasRulesFolder: lines.includes('folder'), trustsRelease: lines.includes('trusted') };
    return { ...(noexecMount && { noexecMount }), ...(lines.includes('enforcing') && { fapolicyd }) };
  },
};
