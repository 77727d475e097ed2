/** The verifications that observe the director, and so do not rely on how lvsctl understands keepalived.conf. */

import { listKeepalivedScripts } from '../../convert/keepalived/keepalived-scripts.ts';
import { scriptLinesFact } from '../../host/facts/keepalived.ts';
import { combineFindings, type Findings } from '../../jobs/migrate/findings.ts';
import { findSandboxWarnings, listSandboxedNotifyCommands } from '../../jobs/migrate/sandboxed-notify-commands.ts';
import { verifyAdvertisements } from '../../jobs/migrate/verify-advertisements.ts';
import { type ScriptVerification, verifyScripts } from '../../jobs/migrate/verify-scripts.ts';
import { type KeepalivedDirector, readFact } from '../../load/read-keepalived-director.ts';

/** @throws HostError or ConnectionFailure */
export async function verifyBehaviour(
  subject: Omit<ScriptVerification, 'keepalivedScripts'>,
  { parsed, host }: KeepalivedDirector,
): Promise<Findings> {
  const { config, director, facts, connection } = subject;
  const addresses = host.addresses.map(({ address }) => address);
  const keepalivedScripts = listKeepalivedScripts(config, parsed);
  const commands = listSandboxedNotifyCommands(config, director);
  const paths = [...new Set(commands.flatMap((command) => command.paths))];
  return combineFindings([
    await verifyAdvertisements(config, director, { connection, architecture: facts.system.architecture }, addresses),
    await verifyScripts({ ...subject, keepalivedScripts }),
    { warnings: findSandboxWarnings(commands, await readFact(connection, scriptLinesFact, { paths, pattern: '.' })) },
  ]);
}
