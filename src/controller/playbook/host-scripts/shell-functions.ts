/**
 * Shell functions that every module's step can call, in addition to those of the shell prelude, and the parser for
 * their output. The code is POSIX sh and runs in dash, bash and busybox. In check mode `$lvs_check` is 1, and the
 * functions only report changes.
 */

/**
 * A step prints `KEY VALUE` lines. A multi-line value follows its key, with `|` before each line:
 *
 * changed 1
 * before
 * |first line
 */
export const HOST_FUNCTIONS = `
# say KEY [VALUE]
say() { printf '%s %s\\n' "$1" "$2"; }

# changed: says it, and writes down which handlers are to run, in case that nobody lives to call them
changed() {
  say changed 1
  checking || lvs_note
}
lvs_note() { :; }

# checking: whether nothing may be changed
checking() { [ "$lvs_check" = 1 ]; }

# say_file KEY FILE: its first 64 KiB; an empty line behind it if it ended with a newline
say_file() {
  say "$1" ''
  [ -s "$2" ] || return 0
  head -c 65536 -- "$2" | sed 's/^/|/'
  printf '\\n'
}

# fail SENTENCE: ends the step
fail() {
  say failed "$1"
  exit 1
}

# own_attributes PATH MODE OWNER GROUP: brings them to what is wanted; an empty word: as it is
own_attributes() {
  [ -n "$2$3$4" ] || return 0
  lvs_now=$(stat -c '%a %U %G %u %g' -- "$1" 2>/dev/null) || { checking && return 0; fail "$1 is not there"; }
  # shellcheck disable=SC2086
  lvs_compare() { lvs_m=$1 lvs_u=$2 lvs_g=$3 lvs_uid=$4 lvs_gid=$5; }
  lvs_compare $lvs_now
  if { [ -n "$3" ] && [ "$3" != "$lvs_u" ] && [ "$3" != "$lvs_uid" ]; } ||
    { [ -n "$4" ] && [ "$4" != "$lvs_g" ] && [ "$4" != "$lvs_gid" ]; }; then
    changed
    checking || chown -h -- "$3\${4:+:$4}" "$1" || fail "the owner of $1 cannot be changed"
  fi
  [ -n "$2" ] && ! [ -L "$1" ] || return 0
  lvs_want=\${2#0}
  lvs_want=\${lvs_want#0}
  [ "$lvs_want" = "$lvs_m" ] && return 0
  case $2 in
    *[!0-7]*)
      # Symbolic: only chmod knows what it comes to.
      if checking; then return 0; fi
      chmod -- "$2" "$1" || fail "the mode of $1 cannot be changed"
      [ "$(stat -c %a -- "$1")" = "$lvs_m" ] || changed
      ;;
    *)
      changed
      checking || chmod -- "$2" "$1" || fail "the mode of $1 cannot be changed"
      ;;
  esac
}

# make_folder PATH MODE OWNER GROUP: with those on the way to it; all that are made get mode and owner, as in Ansible
make_folder() {
  if [ -z "$1" ] || [ -d "$1" ]; then return 0; fi
  changed
  checking && return 0
  make_folder "\${1%/*}" "$2" "$3" "$4"
  # With two slashes at its end it has been made by now.
  [ -d "$1" ] || mkdir -- "$1" || fail "$1 cannot be made"
  own_attributes "$1" "$2" "$3" "$4"
}

# into_folder NAME MODE OWNER GROUP: if $dest is a folder, it becomes the file of this name in it; MODE is for one that is made
into_folder() {
  case $dest in
    */)
      make_folder "\${dest%/}" "$2" "$3" "$4"
      dest=$dest$1
      ;;
    *) if [ -d "$dest" ]; then dest=$dest/$1; fi ;;
  esac
}

# has_content PATH: whether it is what the function \`content\` prints. Costs a quarter of put_file, and mostly it is.
has_content() { [ -f "$1" ] && content | cmp -s - "$1"; }

# put_file PATH [MODE]: its content becomes what comes by stdin, atomically; mode and owner of a file that is there stay, a new
# one has MODE (0644). Says nothing if it is that already. Behind a pipe it is a process of its own: "… | put_file P || exit 1".
# $lvs_backup = 1: keeps the old one. $lvs_validate: a function that judges the new one.
put_file() {
  [ -d "$1" ] && fail "$1 is a folder"
  if checking; then
    if [ -e "$1" ] && cmp -s - "$1"; then return 0; fi
    changed
    [ "$lvs_diff" = 1 ] && say_file before "$1"
    return 0
  fi
  [ -d "\${1%/*}/" ] || fail "the folder \${1%/*} is not there"
  lvs_new="\${1%/*}/.\${1##*/}.lvsctl-new"
  rm -f -- "$lvs_new"
  if [ -e "$1" ]; then cp -p -- "$1" "$lvs_new" || fail "nothing can be written beside $1"; fi
  (umask 077 && cat >"$lvs_new") || spoilt "$1 cannot be written"
  if ! [ -e "$1" ]; then
    chmod -- "\${2:-0644}" "$lvs_new" || spoilt "$2 is no mode"
  elif cmp -s -- "$lvs_new" "$1"; then
    rm -f -- "$lvs_new"
    return 0
  fi
  changed
  [ "$lvs_diff" = 1 ] && say_file before "$1"
  if [ -n "\${lvs_validate-}" ]; then
    "$lvs_validate" "$lvs_new" >&2 || spoilt "the new content of $1 was judged to be wrong"
  fi
  if [ "\${lvs_backup-}" = 1 ] && [ -e "$1" ]; then
    lvs_kept="$1.$$.$(date +%Y-%m-%d@%H:%M:%S~)"
    cp -p -- "$1" "$lvs_kept" && say backup_file "$lvs_kept"
  fi
  sync "$lvs_new" && mv -f -- "$lvs_new" "$1" || spoilt "$1 cannot be written"
}

# spoilt SENTENCE: ends the step without leaving $lvs_new behind
spoilt() {
  rm -f -- "$lvs_new"
  fail "$1"
}
`;

/** Parses the `KEY VALUE` output of a step. If a key is repeated, its last value wins. */
export function parseStepOutput(stdout: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  let key = '';
  let text: string[] = [];
  for (const line of stdout.replace(/\n$/, '').split('\n')) {
    if (line.startsWith('|')) text.push(line.slice(1));
    // After a multi-line value, an empty line represents its trailing newline.
    else if (line === '') text.push('');
    else {
      const space = line.indexOf(' ');
      key = space === -1 ? line : line.slice(0, space);
      values.set(key, space === -1 ? '' : line.slice(space + 1));
      text = [];
    }
    if (text.length > 0) values.set(key, text.join('\n'));
  }
  return values;
}
