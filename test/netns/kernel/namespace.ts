/** Runs test programs in temporary network namespaces, and provides helpers for those programs. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readlinkSync } from 'node:fs';
import { execa } from 'execa';
import { WITH_OWN_PROC } from '../../sandbox/sandbox.ts';

/** A little less than the timeout of a test, so that the failure shows the program's output. */
const PROGRAM_TIMEOUT_MS = 110_000;

/**
 * Runs a program from this folder in a new network namespace, and also in a new user namespace unless run as root.
 * @returns the JSON that the program printed after `RESULT `
 * @throws Error with the program's output if it printed no result
 */
export async function runInNamespace(program: string): Promise<Record<string, unknown>> {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
  const args = [
    ...user,
    '--net',
    '--pid',
    '--fork',
    '--kill-child',
    '--mount',
    WITH_OWN_PROC,
    process.execPath,
    `${import.meta.dirname}/${program}`,
  ];
  const { all, timedOut } = await execa('unshare', args, { all: true, reject: false, timeout: PROGRAM_TIMEOUT_MS });
  const line = /^RESULT (.*)$/m.exec(all)?.[1];
  if (line === undefined) throw new Error(`${program} ${timedOut ? 'timed out' : 'gave no RESULT'}:\n${all}`);
  return JSON.parse(line);
}

/** Runs `ip` with space-separated arguments. */
export function ip(args: string): void {
  execFileSync('ip', args.split(' '));
}

export function printResult(result: unknown): void {
  console.log(`RESULT ${JSON.stringify(result)}`);
}

/** Lists this process's sockets by their kernel names. Ignores the runtime's own pipes and event descriptors. */
export function listOpenSockets(): string[] {
  return readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      const name = readlinkSync(`/proc/self/fd/${fd}`, 'utf8');
      return name.startsWith('socket:') ? [name] : [];
    } catch {
      return []; // Closed since the listing, like the descriptor used to read the folder.
    }
  });
}
