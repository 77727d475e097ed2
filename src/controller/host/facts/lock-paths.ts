/** The location of the cluster lock on a director. */
export const LOCK_FOLDER = '/run/lvsctl.lock';

/**
 * The file that identifies the shell process that holds the cluster lock. lvsctl reads this file together with the
 * host's other small files, so detecting a lock needs no extra round trip.
 */
export const LOCK_SHELL_FILE = `${LOCK_FOLDER}/shell`;

/** The lock for the managed files of one host, which several clusters can share. */
export const HOST_LOCK_FOLDER = '/run/lvsctl-host.lock';
