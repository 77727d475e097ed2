/** Where the cluster's lock is on a director (src/controller/cluster/lock.ts). */
export const LOCK_FOLDER = '/run/lvsctl.lock';

/** Names the shell that has taken it. Read with the other small files, so knowing of a lock costs no round trip. */
export const LOCK_SHELL_FILE = `${LOCK_FOLDER}/shell`;
