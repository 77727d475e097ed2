/** The `file` module creates and removes directories, links and empty files, and sets their mode and owner. */
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { assignVariables, parseFailure, quoteHostPath } from '../host-scripts/write-file.ts';

export const file = defineHostModule({
  name: 'file',
  hostLocal: true,
  arguments: {
    path: { type: 'str', required: true, aliases: ['dest', 'name'] },
    /** If omitted, only the mode and owner of the existing path are set. */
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
    if ((state === 'link' || state === 'hard') && src === undefined) return `state: ${state} needs src`;
    if (args.recurse && state !== 'directory' && state !== 'any') return 'recurse is for state: directory';
    const preserved = [args.modification_time, args.access_time].map((time) => time === 'preserve');
    const values = {
      src,
      state: args.recurse ? 'directory' : state,
      mode: args.mode,
      owner: args.owner,
      group: args.group,
      force: args.force,
      follow: args.follow,
      recurse: args.recurse,
      touch: preserved[0] ? (preserved[1] ? 'keep' : '-a') : preserved[1] ? '-m' : '-c',
    };
    return joinShellLines(assignVariables(values), sh`dest=${quoteHostPath(path)}`, SCRIPT);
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
say dest "$dest"
there() { [ -e "$dest" ] || [ -L "$dest" ]; }

# chown and chmod say what they change; in check mode find looks for what they would.
own_all() {
  if checking; then
    lvs_all=$({
      [ -z "$owner" ] || find "$dest" ! -user "$owner"
      [ -z "$group" ] || find "$dest" ! -group "$group"
      case $mode in '' | *[!0-7]*) ;; *) find "$dest" ! -type l ! -perm "$mode" ;; esac
    } 2>/dev/null)
  else
    lvs_all=$({
      [ -z "$owner$group" ] || chown -Rhc -- "$owner\${group:+:$group}" "$dest"
    } && { [ -z "$mode" ] || chmod -Rc -- "$mode" "$dest"; }) || fail "what is below $dest cannot be changed"
  fi
  [ -z "$lvs_all" ] || changed
}

case $state in
  any) there || fail "$dest is not there" ;;
  file) [ -f "$dest" ] || fail "$dest is not there, or no file" ;;
  absent)
    [ "$dest" = / ] && fail 'that is the root of all files'
    there || exit 0
    changed
    checking || rm -rf -- "$dest" || fail "$dest cannot be removed"
    exit 0
    ;;
  directory)
    if ! [ -d "$dest" ]; then
      there && fail "$dest is there, and no folder"
      make_folder "$dest" "$mode" "$owner" "$group"
    fi
    ;;
  link)
    if ! [ "$(readlink -- "$dest")" = "$src" ]; then
      if [ -d "$dest" ] && ! [ -L "$dest" ]; then fail "$dest is a folder"; fi
      if [ "$force" = 0 ]; then
        if there && ! [ -L "$dest" ]; then fail "$dest is a file; force: true replaces it"; fi
        (cd -- "\${dest%/*}/" && [ -e "$src" ]) || fail "$src is not there; force: true makes the link all the same"
      fi
      changed
      checking || { rm -f -- "$dest.lvsctl-new" && ln -s -- "$src" "$dest.lvsctl-new" && mv -fT -- "$dest.lvsctl-new" "$dest"; } ||
        fail "$dest cannot be made"
    fi
    ;;
  hard)
    [ -e "$src" ] || fail "$src is not there"
    if ! [ "$dest" -ef "$src" ]; then
      if [ "$force" = 0 ] && there; then fail "$dest is there; force: true replaces it"; fi
      changed
      checking || ln -f -- "$src" "$dest" || fail "$dest cannot be made"
    fi
    ;;
  touch)
    if ! there; then
      changed
      checking || : >"$dest" || fail "$dest cannot be written"
    elif [ "$touch" != keep ]; then
      changed
      checking || touch "$touch" -- "$dest" || fail "$dest cannot be written"
    fi
    ;;
esac
if [ "$follow" = 1 ] && [ -L "$dest" ] && [ -e "$dest" ]; then dest=$(readlink -f -- "$dest"); fi
there || exit 0
[ "$recurse" = 1 ] && own_all
own_attributes "$dest" "$mode" "$owner" "$group"`,
};
