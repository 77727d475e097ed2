/**
 * The `lineinfile` module adds, replaces or removes a line in a file. As in Ansible, the line is found by a regex or a
 * string, and the last match is used by default.
 */
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { toGrepArguments, toSedReplacement } from '../definition/posix-regex.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { assignVariables, quoteHostPath, toFileResult, writeFileScript } from '../host-scripts/write-file.ts';

export const lineinfile = defineHostModule({
  name: 'lineinfile',
  hostLocal: true,
  arguments: {
    path: { type: 'str', required: true, aliases: ['dest', 'destfile', 'name'] },
    regexp: { type: 'regex', aliases: ['regex'] },
    search_string: { type: 'str' },
    line: { type: 'str', aliases: ['value'] },
    state: { type: 'str', choices: ['present', 'absent'], default: 'present' },
    backrefs: { type: 'bool', default: false },
    insertafter: { type: 'regex' },
    insertbefore: { type: 'regex' },
    firstmatch: { type: 'bool', default: false },
    create: { type: 'bool', default: false },
    owner: { type: 'str' },
    group: { type: 'str' },
    mode: { type: 'mode' },
    backup: { type: 'bool', default: false },
    validate: { type: 'str' },
  },
  conflict(written) {
    if (written.has('insertafter') && written.has('insertbefore'))
      return 'accepts insertafter or insertbefore, but not both';
    if (written.has('regexp') && written.has('search_string')) return 'accepts regexp or search_string, but not both';
    if (written.has('backrefs') && !written.has('regexp')) return 'requires regexp when backrefs is set';
    return ['regexp', 'search_string', 'line'].some((key) => written.has(key))
      ? null
      : 'requires line, regexp or search_string';
  },
  step({ path, regexp, search_string, line, insertafter, insertbefore, ...args }) {
    if (args.state === 'present' && line === undefined) return "state: present requires 'line'";
    const [options = '', pattern = ''] = regexp === undefined ? [] : toGrepArguments(regexp);
    const anchor = insertbefore ?? insertafter ?? 'EOF';
    const [besideOptions, besidePattern] = toGrepArguments(anchor);
    const substitution = args.backrefs && regexp !== undefined ? toSedReplacement(regexp, line ?? '') : { sed: '' };
    if ('problem' in substitution) return substitution.problem;
    const side =
      anchor === 'BOF' ? 'begin' : anchor === 'EOF' ? 'end' : insertbefore === undefined ? 'after' : 'before';
    return joinShellLines(
      assignVariables({
        options,
        pattern,
        search: search_string,
        line,
        side,
        besideOptions,
        besidePattern,
        sed: substitution.sed,
        state: args.state,
        firstmatch: args.firstmatch,
        create: args.create,
      }),
      sh`dest=${quoteHostPath(path)}`,
      SCRIPT,
      writeFileScript(sh`edited`, args),
    );
  },
  result(output) {
    const fields = parseStepOutput(output.stdout);
    const result = toFileResult(output, fields.get('after') ?? null);
    return result.changed && !result.failed ? { ...result, msg: fields.get('did') ?? '' } : result;
  },
});

const SCRIPT: ShellText = {
  shell: `
from=$dest
if ! [ -e "$dest" ]; then
  [ "$state" = absent ] && exit 0
  [ "$create" = 1 ] || fail "$dest does not exist; set create: true to create it"
  from=/dev/null
  checking || [ -d "\${dest%/*}/" ] || mkdir -p -- "\${dest%/*}" || fail "cannot create \${dest%/*}"
fi
# numbers GREP-OPTION...: prints the numbers of the matching lines
numbers() { grep -n "$@" -- "$from" | cut -d : -f 1; }
pick_match() { if [ "$firstmatch" = 1 ]; then head -n 1; else tail -n 1; fi; }
wanted() {
  if [ -n "$pattern" ]; then numbers -E$options -e "$pattern"
  elif [ -n "$search" ]; then numbers -F -e "$search"
  elif [ "$1" = exact ]; then numbers -xF -e "$line"
  fi
}
if [ "$state" = absent ]; then
  at=$(wanted exact)
  do=drop
  # shellcheck disable=SC2086
  count() { echo $#; }
  did="$(count $at) line(s) removed"
else
  at=$(wanted | pick_match)
  do=replace
  did='line replaced'
  if [ -n "$at" ] && [ -n "$sed" ]; then
    line=$(sed -n "\${at}p" "$from" | sed -E -e "$sed" -e 's/^[^\\n]*\\n//' -e 's/\\n[^\\n]*$//')
  elif [ -z "$at" ] && [ -n "$sed" ]; then
    do=nothing
  elif [ -z "$at" ]; then
    at=$(numbers -xF -e "$line" | tail -n 1)
    if [ -z "$at" ]; then
      did='line added'
      do=$side
      case $side in before | after)
        at=$(numbers -E$besideOptions -e "$besidePattern" | pick_match)
        [ -n "$at" ] || do=end
        ;;
      esac
    fi
  fi
fi
print_field did "$did"
# A missing final newline is preserved, unless this task writes the last line.
ended=0
[ -z "$(tail -c 1 "$from")" ] && ended=1
at=$(printf ' %s ' $at)
edited() {
  line=$line ended=$ended at=$at awk -v what="$do" '
    function put(text, own) { if (count++) printf "\\n"; printf "%s", text; isours = own; last = NR }
    BEGIN { line = ENVIRON["line"]; at = ENVIRON["at"]; ended = ENVIRON["ended"] }
    NR == 1 && what == "begin" { put(line, 1) }
    { here = index(at, " " NR " ") }
    here && what == "drop" { next }
    here && what == "before" { put(line, 1) }
    here && what == "replace" { put(line, 1); next }
    { put($0, 0) }
    here && what == "after" { put(line, 1) }
    END {
      if (what == "end" || (what == "begin" && NR == 0)) put(line, 1)
      if (count && (isours || ended == 1 || last < NR)) printf "\\n"
    }' "$from"
}
if [ "$lvs_diff" = 1 ]; then
  print_field after ''
  edited | head -c 65536 | sed 's/^/|/'
  printf '\\n'
fi`,
};
