#!/bin/sh
# with-own-proc.sh COMMAND...: like `unshare --mount-proc`, for a new process and mount namespace, but the kernel's
# settings are read-only. Those in /proc/sys/net stay writable, because they belong to the writer's network namespace.
set -eu
mount -t proc -o nosuid,nodev,noexec proc /proc
mount --bind /proc/sys/net /proc/sys/net
for path in /proc/sys /proc/sysrq-trigger /proc/irq /proc/bus; do
  [ ! -e $path ] || { mount --rbind $path $path; mount -o remount,bind,ro $path; }
done
exec "$@"
