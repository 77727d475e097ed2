/** `lvsctl import --from`: connects to the directors and reads what the import needs. */

import type { Login } from '../../convert/keepalived/import/directors-section.ts';
import type { DirectorFile } from '../../convert/keepalived/import/import-keepalived.ts';
import { resolveInventoryHosts } from '../../inventory/resolve-hosts.ts';
import { createConnectionResolver, createOperatorConnect, type SshOptions } from '../../load/host-connections.ts';
import type { InventoryOptions } from '../../load/inventory-options.ts';
import { readInventory } from '../../load/load-inventory.ts';
import { readKeepalivedDirector } from '../../load/read-keepalived-director.ts';
import { readSudoPassword } from '../../load/sudo-password.ts';
import { refuseUnusable } from '../../load/unusable-hosts.ts';
import { EXIT, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import { FatalHostError, HostError, toHostFailure } from '../../reach/host-failure.ts';
import type { Connect, HostConnection } from '../../transport/ssh/connection.ts';

export interface HostInput {
  readonly files: readonly DirectorFile[];
  readonly logins: ReadonlyMap<string, Login>;
}

/**
 * Reads all directors in parallel.
 * @param targets - each as `[NAME=][USER@]HOST`
 * @throws FatalHostError if a director cannot be read, because a topology of the others would be incomplete
 */
export async function readFromHosts(
  targets: readonly string[],
  options: InventoryOptions & SshOptions,
  output: Output,
): Promise<HostInput> {
  const logins = parseTargets(targets);
  const known = resolveInventoryHosts(await readInventory(options.inventory ?? [], options), [...logins.keys()]);
  refuseUnusable(known);
  const connectionTo = createConnectionResolver(null);
  const connect = await createOperatorConnect(options);
  const results = await Promise.all(
    [...logins].map(async ([name, { host, user }]) => {
      const listed = known.find((candidate) => candidate.name === name);
      const base: HostConnection = listed
        ? connectionTo(listed)
        : { name, readBecomePassword: () => readSudoPassword(null) };
      const settings = { ...base, address: host ?? base.address, user: user ?? base.user };
      return readDirector(connect, settings).catch((error) => toHostFailure(name, error));
    }),
  );
  const [worst, ...others] = results
    .filter((result) => 'kind' in result)
    .toSorted((a, b) => toExitCode([b.kind]) - toExitCode([a.kind]));
  for (const { message, hints } of others) output.error([message, ...hints].join('\n  '));
  if (worst !== undefined) throw new FatalHostError(worst);
  return { files: results.filter((result) => 'file' in result), logins };
}

async function readDirector(connect: Connect, target: HostConnection): Promise<DirectorFile> {
  const connection = await connect(target);
  try {
    const { conf, host } = await readKeepalivedDirector(connection);
    const { config } = host.keepalived;
    if (conf === null && host.ipvs.text === '')
      throw new HostError(target.name, `nothing to import: ${config} does not exist, and the IPVS table is empty`, [
        'check that the host is a director',
      ]);
    return { director: target.name, file: conf ?? { name: `${target.name}:${config}`, text: '' }, host };
  } finally {
    await connection.close().catch(() => undefined);
  }
}

const TARGET = /^(?:([A-Za-z0-9][\w.-]{0,62})=)?(?:(\w[\w.-]*)@)?([A-Za-z0-9][\w.:-]*)$/;

/** Maps the name of each director to the SSH settings that the name does not imply. */
function parseTargets(targets: readonly string[]): Map<string, Login> {
  const logins = new Map<string, Login>();
  for (const target of targets) {
    const [, given, user, host] = TARGET.exec(target) ?? [];
    const name = given ?? host;
    if (name === undefined || host === undefined || /^[\d.]+$|:/.test(name) || /^[^:]*:[^:]*$/.test(host))
      throw new Failure(EXIT.badInput, `--from '${target}': expected a host name, or NAME=[USER@]ADDRESS`, [
        'example: --from lb1=root@10.0.0.11; set a port in ~/.ssh/config or in an inventory (-i)',
      ]);
    if (logins.has(name)) throw new Failure(EXIT.badInput, `--from names ${name} twice`, ['name each director once']);
    logins.set(name, { ...(host === name ? {} : { host }), ...(user === undefined ? {} : { user }) });
  }
  return logins;
}
