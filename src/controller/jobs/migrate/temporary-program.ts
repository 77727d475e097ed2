/** Runs one of the small native programs on a director that does not have the agent yet. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runCommand } from '../../host/operations/host-operation-interface.ts';
import type { Architecture } from '../../release/node-binary.ts';
import { findPackageRoot } from '../../release/package-root.ts';
import type { Command } from '../../transport/shell/command.ts';
import { extractErrorCause } from '../../transport/shell/error-cause.ts';
import type { Connection } from '../../transport/ssh/connection.ts';

export interface TrialHost {
  readonly connection: Connection;
  readonly architecture: Architecture | null;
}

/** Thrown if a verification cannot run on a host. The connection can still be used. */
export class TrialError extends Error {}

/** The agent runs from /opt too, whereas /tmp and /run are often mounted with noexec. */
const FOLDER_TEMPLATE = '/opt/lvsctl-check.XXXXXX';

/**
 * Copies a program to the host, passes its path to `work`, and removes it again.
 * @throws TrialError or ConnectionFailure
 */
export async function withTemporaryProgram<Result>(
  { connection, architecture }: TrialHost,
  name: string,
  work: (path: string) => Promise<Result>,
): Promise<Result> {
  const content = await readFile(join(findPackageRoot(), 'dist/native', String(architecture), name)).catch(() => {
    throw new TrialError(`this lvsctl has no ${name} for the processor of the director`);
  });
  const folder = (await runOrThrow(connection, runCommand('mktemp', '-d', FOLDER_TEMPLATE))).trim();
  try {
    await runOrThrow(connection, runCommand('chmod', '0755', folder));
    await connection.upload(`${folder}/${name}`, content, { size: content.length, mode: 0o755 });
    return await work(`${folder}/${name}`);
  } finally {
    await connection.runScript([{ name: 'clean up', commands: [runCommand('rm', '-rf', folder)] }]).catch(() => {});
  }
}

/**
 * Returns the output of a command.
 * @throws TrialError if the command fails, or ConnectionFailure
 */
export async function runOrThrow(connection: Connection, command: Command): Promise<string> {
  const { steps, failed } = await connection.runScript([{ name: 'verification', commands: [command] }], {
    cutsOutput: true,
  });
  if (failed) throw new TrialError(extractErrorCause(failed.stderr));
  if (steps[0]?.truncated) throw new TrialError('the output is too large');
  return steps[0]?.stdout ?? '';
}
