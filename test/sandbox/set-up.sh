#!/bin/sh
# set-up.sh CHECKOUT CACHE HOME COMMAND...: process 1 of the sandbox (sandbox.ts). Makes the machine's files read-only,
# except CHECKOUT and CACHE, and runs the command.
set -eu
checkout=$1 cache=$2 home=$3 here=$(dirname "$0")
shift 3
# These programs must write below the home folder. Their folders start empty.
states='.local/state/lvsctl .ansible .npm'
for name in $states; do mkdir -p "$home/$name"; done
# These folders can be below one that is about to be hidden.
exec 7<"$checkout" 8<"$cache"
resolver=$(realpath -m /etc/resolv.conf)
resolver_text=$(cat "$resolver" 2>/dev/null || :)

# sshd changes the owner of its terminals in /dev/pts. A mount that fails here is hidden, or closed to this user.
findmnt --raw --noheadings --output TARGET --options rw | grep -vE '^/(proc|dev/pts)(/|$)' | while read -r target; do
  target=$(/usr/bin/printf %b "$target")
  mount -o remount,bind,ro "$target" 2>/dev/null || [ ! -w "$target" ] || ! mountpoint -q "$target"
done
mount -t tmpfs -o mode=755 sandbox /run

# Downloads need the machine's list of packages, its resolver and its network.
export LVSCTL_TEST_MACHINE=/run/machine
mount --mkdir --rbind /var/lib $LVSCTL_TEST_MACHINE/var/lib
case $resolver in /run/*) mkdir -p "${resolver%/*}" && echo "$resolver_text" >"$resolver" ;; esac
: >$LVSCTL_TEST_MACHINE/network
mount --bind /proc/self/ns/net $LVSCTL_TEST_MACHINE/network

mount -t tmpfs -o mode=755 sandbox /var/lib
for folder in /tmp /var/tmp /dev/shm; do mount -t tmpfs sandbox "$folder"; done
keep() { mount --no-canonicalize --mkdir --rbind "/proc/self/fd/$1" "$2" && mount -o remount,bind,rw "$2"; }
keep 7 "$checkout"
keep 8 "$cache"
exec 7<&- 8<&-
for name in $states; do mount --mkdir -t tmpfs -o mode=700 sandbox "$home/$name"; done
cd "$PWD"

# A user namespace, such as a lab's, may mount a /proc only if a complete one exists. This one is covered at once.
mount --mkdir -t proc proc /run/hidden/proc
mount -t tmpfs -o ro sandbox /run/hidden

unset TMPDIR XDG_RUNTIME_DIR XDG_STATE_HOME SSH_AUTH_SOCK
echo 1000 >/proc/self/oom_score_adj
# This shell stays, to collect orphans. When it ends, the kernel kills every process of the sandbox.
"$here/with-own-proc.sh" "$@"
exit
