/**
 * Shell functions available to every script, defined once per persistent shell. They work in dash, bash and busybox,
 * and use builtins where possible. The `lvs_` prefix is reserved; steps must not redefine such names.
 */

/**
 * The shell code that defines the common functions. Like every script that lvsctl sends, the code is one compound
 * command, so the shell runs none of it if the transfer is interrupted.
 */
export const PRELUDE = String.raw`{
set -u
LC_ALL=C
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL PATH
umask 077
cd /

# lvs_mark KIND STEP [STATUS COMMAND]: prints a frame on stdout and stderr
lvs_mark() {
  printf '\036%s %s %s %s %s\n' "$lvs_nonce" "$1" "$2" "$3" "$4"
  printf '\036%s %s %s %s %s\n' "$lvs_nonce" "$1" "$2" "$3" "$4" >&2
}

# lvs_ok CODE...: succeeds if the previous command exited with one of these codes
lvs_ok() {
  lvs_status=$?
  for lvs_code; do
    [ "$lvs_status" = "$lvs_code" ] && return 0
  done
  return "$lvs_status"
}

# lvs_late MESSAGE: fails as the previous command did, and prints the message if timeout(1) has ended that command
lvs_late() {
  lvs_status=$?
  [ "$lvs_status" != 124 ] || printf '%s\n' "$1" >&2
  return "$lvs_status"
}

# lvs_folder FOLDER: creates the folder with mode 0755, as package managers do
lvs_folder() {
  [ -d "$1" ] && return 0
  umask 022
  mkdir -p -- "$1"
  lvs_status=$?
  umask 077
  return "$lvs_status"
}

# lvs_clear FILE: removes the file or link if it exists
lvs_clear() {
  if [ -e "$1" ] || [ -L "$1" ]; then rm -f -- "$1"; fi
}

# lvs_write PATH NEW FOLDER UMASK MODE CONTENT; noclobber opens NEW with O_EXCL, so a planted link is never followed
lvs_write() {
  if [ -d "$1" ]; then
    printf '%s: is a folder\n' "$1" >&2
    return 1
  fi
  lvs_folder "$3" && lvs_clear "$2" || return
  umask "$4"
  set -C
  printf %s "$6" >"$2"
  lvs_status=$?
  set +C
  umask 077
  if [ "$lvs_status" = 0 ] && { [ -z "$5" ] || chmod "$5" "$2"; } && sync -d "$2" && mv -f -- "$2" "$1"; then
    return 0
  fi
  rm -f -- "$2"
  return 1
}

# lvs_sync_folders FOLDER...; without an option, the sync of uutils ignores its arguments and syncs every file system
lvs_sync_folders() {
  case $(sync --version 2>/dev/null) in
    *GNU*) sync "$@" ;;
    *) sync -f "$@" ;;
  esac
}

# lvs_remove PATH
lvs_remove() {
  lvs_clear "$1"
}

# lvs_link PATH NEW FOLDER TARGET; tries mv -T first, because plain mv would move NEW into the folder that PATH points to
lvs_link() {
  lvs_folder "$3" && lvs_clear "$2" || return
  ln -s -- "$4" "$2" || return
  mv -fT -- "$2" "$1" 2>/dev/null && return 0
  rm -f -- "$2"
  if [ -d "$1" ] && ! [ -L "$1" ]; then
    printf '%s: is a folder\n' "$1" >&2
    return 1
  fi
  ln -sfn -- "$4" "$1"
}
}
`;
