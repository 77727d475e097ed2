/** The steps that both demos share. They print the commands that a user would type. */
import { resolve } from 'node:path';
import { execa } from 'execa';
import { getLabPaths } from '../../vm-lab/lab-paths.ts';

export const ROOT = resolve(import.meta.dirname, '../..');
export const LVSCTL = resolve(ROOT, 'bin/lvsctl');
export const LAB = 'demo';
/** Long enough that a busy machine alone does not make a request fail. */
export const REQUEST_TIMEOUT_MS = 2000;
export const REQUEST_COUNT = 300;
export const RECOVERY_TIMEOUT_MS = 60_000;

export const paths = getLabPaths(LAB);

export function printHeading(text: string): void {
  console.log(process.stdout.isTTY ? `\n\x1b[1m# ${text}\x1b[0m` : `\n# ${text}`);
}

/** Prints the command line and runs lvsctl with its output on the terminal. Throws unless it exits with code 0. */
export async function lvsctl(args: readonly string[]): Promise<void> {
  const words = args.map((word) => (word.includes(' ') ? `'${word}'` : word));
  console.log(
    `$ lvsctl ${words.join(' ')}`.replaceAll(paths.inventory, '~/.local/state/lvsctl/lab/demo/inventory.yaml'),
  );
  const { exitCode } = await execa(LVSCTL, args, { stdio: 'inherit', reject: false, cwd: ROOT });
  if (exitCode !== 0) throw new Error(`lvsctl ${args[0]} exited with code ${exitCode}`);
}

export function check(isTrue: boolean, claim: string): void {
  console.log(`${isTrue ? 'OK' : 'FAILED'}: ${claim}`);
  if (!isTrue) throw new Error(`this check did not pass: ${claim}`);
}
