/** Sends signals to PIDs that a test has read or looked up. */

/** kill(2) takes 0 for the caller's own group and -1 for all processes, so a missing PID must not get that far. */
function requirePid(pid: number | string | undefined): number {
  if (!(Number(pid) > 1)) throw new Error(`cannot send a signal, because ${JSON.stringify(pid)} is not a PID`);
  return Number(pid);
}

export function signalProcess(pid: number | string | undefined, signal: NodeJS.Signals = 'SIGTERM'): void {
  process.kill(requirePid(pid), signal);
}

export function signalGroup(leader: number | string | undefined, signal: NodeJS.Signals = 'SIGTERM'): void {
  process.kill(-requirePid(leader), signal);
}
