/**
 * The default time limit of a notify command. A command that runs longer is assumed to hang, because typical commands
 * only announce an address to a router or a cloud API.
 */
export const DEFAULT_NOTIFY_TIMEOUT_MS = 30_000;
