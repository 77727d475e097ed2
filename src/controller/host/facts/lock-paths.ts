/** The location of the cluster lock on a director. */
export const LOCK_FOLDER = '/run/lvsctl.lock';

/** Names the shell that holds the cluster lock. It is read with the facts, so it needs no extra round trip. */
export const LOCK_SHELL_FILE = `${LOCK_FOLDER}/shell`;

/** The lock for the managed files of one host, which several clusters can share. */
export const HOST_LOCK_FOLDER = '/run/lvsctl-host.lock';
