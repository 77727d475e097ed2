/** Prepares the command of `maintain --local`: its checks, its environment and the folder for its records. */
import { join } from 'node:path';
import { LocalJobs } from '../../jobs/maintain/local-jobs.ts';
import { type LoadedCluster, sha256Hex } from '../../load/load-cluster.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import { LOCK_TOKEN_VARIABLE } from '../../reach/lock.ts';
import { getStateFolder } from '../../state-folder.ts';

/** Returns the jobs of the cluster. Its directors identify it, because staging and production often share a name. */
export function openLocalJobs({ config, targets }: LoadedCluster): LocalJobs {
  const directors = targets
    .filter(({ wanted }) => wanted.director !== null)
    .map(({ connection: { name, address, fallbackAddress, port, proxyCommand, jump } }) =>
      JSON.stringify([name, address, fallbackAddress, port, proxyCommand, jump]),
    );
  const id = sha256Hex(JSON.stringify([config.cluster, directors.sort()])).slice(0, 16);
  return new LocalJobs(join(getStateFolder(), 'maintenance', id));
}

export function buildLocalEnvironment(cluster: string, lockToken: string): NodeJS.ProcessEnv {
  return { ...process.env, LVS_CLUSTER: cluster, [LOCK_TOKEN_VARIABLE]: lockToken };
}

/** @throws Failure (lock held) in a local command, because the inner run would undrain the hosts of the outer run */
export function refuseNestedMaintenance(cluster: string): void {
  if (process.env[LOCK_TOKEN_VARIABLE] === undefined || process.env['LVS_CLUSTER'] !== cluster) return;
  throw new Failure(EXIT.lockHeld, `cannot maintain ${cluster} from the command of another lvsctl maintain --local`, [
    'the hosts in $LVS_HOSTS are already drained; work on them directly, for example with lvsctl play',
  ]);
}

/**
 * Looks for an Ansible command that would change hosts outside the batch. In double quotes, the user's shell replaces
 * `$LVS_HOSTS` with nothing, and Ansible reads an empty limit as all hosts.
 * @throws Failure (bad input) if the limit is empty
 */
export function checkLocalCommand(command: string, output: Output, option = '--local'): void {
  const hint = `put the command in single quotes, so that your shell keeps the variable: ${option} 'ansible-playbook patch.yml --limit "$LVS_HOSTS"'`;
  if (command.includes('LVS_HOSTS') || !/(?:^|[\s/;&|(])ansible(?:-playbook)?\s/.test(command)) return;
  if (/\s(?:--limit|-l)(?:[\s=]*(?:""|'')(?:\s|$)|=?\s*$|=\s)/.test(command))
    throw new Failure(EXIT.badInput, `${option}: the limit is empty, so Ansible would also change hosts in service`, [
      hint,
    ]);
  output.warn(`${option}: the command does not use $LVS_HOSTS, so Ansible may also change hosts that are in service`);
  output.note(`hint: ${hint}`);
}
