/** The `file` module creates and removes directories, links and empty files, and sets their mode and owner. */
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { assignVariables, parseFailure, quoteExpanding, quoteHostPath } from '../host-scripts/write-file.ts';

export const file = defineHostModule({
  name: 'file',
  hostLocal: true,
  arguments: {
    path: { type: 'str', required: true, aliases: ['dest', 'name'] },
    /** The desired state of the path. If omitted, only the mode and owner of the existing path are set. */
    state: { type: 'str', choices: ['absent', 'directory', 'file', 'hard', 'link', 'touch'] },
    src: { type: 'str' },
    mode: { type: 'mode' },
    owner: { type: 'str' },
    group: { type: 'str' },
    force: { type: 'bool', default: false },
    follow: { type: 'bool', default: true },
    recurse: { type: 'bool', default: false },
    modification_time: { type: 'str', choices: ['preserve', 'now'] },
    access_time: { type: 'str', choices: ['preserve', 'now'] },
  },
  step({ path, src, state = 'any', ...args }) {
    if ((state === 'link' || state === 'hard') && src === undefined) return `state: ${state} requires src`;
    if (args.recurse && state !== 'directory' && state !== 'any') return 'recurse requires state: directory';
    const preserved = [args.modification_time, args.access_time].map((time) => time === 'preserve');
    const values = {
      state: args.recurse ? 'directory' : state,
      mode: args.mode,
      owner: args.owner,
      group: args.group,
      force: args.force,
      follow: args.follow,
      recurse: args.recurse,
      touch: preserved[0] ? (preserved[1] ? 'keep' : '-a') : preserved[1] ? '-m' : '-c',
    };
    return joinShellLines(
      assignVariables(values),
      sh`src=${quoteExpanding(src ?? '')}; dest=${quoteHostPath(path)}`,
      SCRIPT,
    );
  },
  result(output, { state }) {
    const fields = parseStepOutput(output.stdout);
    const dest = fields.get('dest') ?? '';
    return { changed: fields.has('changed'), path: dest, dest, state: state ?? 'file', ...parseFailure(output) };
  },
});

const SCRIPT: ShellText = {
  shell: `
case $dest in ?*/) dest=\${dest%/} ;; esac
print_field dest "$dest"
exists() { [ -e "$dest" ] || [ -L "$dest" ]; }

# What chown -c prints, and where, differs between implementations, so the attributes are compared instead.
sum_attributes() { find "$dest" -exec stat -c '%u %g %a' {} + | cksum; }
set_attributes_recursively() {
  if checking; then
    [ -z "$({
      [ -z "$owner" ] || find "$dest" ! -user "$owner"
      [ -z "$group" ] || find "$dest" ! -group "$group"
      case $mode in '' | *[!0-7]*) ;; *) find "$dest" ! -type l ! -perm "$mode" ;; esac
    } 2>/dev/null)" ] || changed
    return
  fi
  lvs_before=$(sum_attributes)
  { [ -z "$owner$group" ] || chown -Rh -- "$owner\${group:+:$group}" "$dest"; } &&
    { [ -z "$mode" ] || chmod -R -- "$mode" "$dest"; } || fail "cannot change the owner or mode of the files in $dest"
  [ "$(sum_attributes)" = "$lvs_before" ] || changed
}

case $state in
  any) exists || fail "$dest does not exist" ;;
  file) [ -f "$dest" ] || fail "$dest does not exist or is not a regular file" ;;
  absent)
    [ "$dest" = / ] && fail 'refusing to remove the root directory /'
    exists || exit 0
    changed
    checking || rm -rf -- "$dest" || fail "cannot remove $dest"
    exit 0
    ;;
  directory)
    if ! [ -d "$dest" ]; then
      exists && fail "$dest exists but is not a directory"
      make_folder "$dest" "$mode" "$owner" "$group"
    fi
    ;;
  link)
    if ! [ "$(readlink -- "$dest")" = "$src" ]; then
      if [ -d "$dest" ] && ! [ -L "$dest" ]; then fail "$dest is a directory"; fi
      if [ "$force" = 0 ]; then
        if exists && ! [ -L "$dest" ]; then fail "$dest is a file; set force: true to replace it"; fi
        (cd -- "\${dest%/*}/" && [ -e "$src" ]) || fail "$src does not exist; set force: true to create the link anyway"
      fi
      changed
      checking || { rm -f -- "$dest.lvsctl-new" && ln -s -- "$src" "$dest.lvsctl-new" && mv -fT -- "$dest.lvsctl-new" "$dest"; } ||
        fail "cannot create $dest"
    fi
    ;;
  hard)
    [ -e "$src" ] || fail "$src does not exist"
    if ! [ "$dest" -ef "$src" ]; then
      if [ "$force" = 0 ] && exists; then fail "$dest already exists; set force: true to replace it"; fi
      changed
      checking || ln -f -- "$src" "$dest" || fail "cannot create $dest"
    fi
    ;;
  touch)
    if ! exists; then
      changed
      checking || : >"$dest" || fail "cannot write $dest"
    elif [ "$touch" != keep ]; then
      changed
      checking || touch "$touch" -- "$dest" || fail "cannot write $dest"
    fi
    ;;
esac
if [ "$follow" = 1 ] && [ -L "$dest" ] && [ -e "$dest" ]; then dest=$(readlink -f -- "$dest"); fi
exists || exit 0
[ "$recurse" = 1 ] && set_attributes_recursively
set_attributes "$dest" "$mode" "$owner" "$group"`,
};
