/** The location of the cluster lock on a director. */
export const LOCK_FOLDER = '/run/lvsctl.lock';

/**
 * Identifies the shell that holds the lock. It is read with the other small files, so detecting a lock needs no extra
 * round trip.
 */
export const LOCK_SHELL_FILE = `${LOCK_FOLDER}/shell`;
