/** Command-line options that several commands share: host selection, service selection and the lock timeout. */

import { type Command, Option } from 'commander';
import { parseDuration } from '../../../model/config/duration.ts';
import type { ClusterOptions, LoadedCluster } from '../../load/load-cluster.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';

export interface SelectionOptions extends ClusterOptions {
  /** The value of --service: the name of the only service to change. */
  readonly service?: string | undefined;
  readonly listHosts?: boolean;
  readonly lockWait?: string;
}

export function addLimitOptions(command: Command): Command {
  return command
    .option(
      '--limit <hosts>',
      'select hosts by name, group, glob or @failed; combine them as a,b (in a or b), a,&b (in both) or a,!b (in a but not in b)',
    )
    .option('--list-hosts', 'list the selected hosts and do nothing else');
}

export function addRenameOption(command: Command): Command {
  return command.addOption(
    new Option(
      '--rename-from <cluster>',
      'take over the hosts of the cluster with this name, to give it the name in the topology',
    ).conflicts('service'),
  );
}

export function addLockWaitOption(command: Command): Command {
  return command.option(
    '--lock-wait <duration>',
    'how long to wait for another run to release the cluster lock',
    '20s',
  );
}

/**
 * Returns --lock-wait in milliseconds.
 * @throws Failure (bad input) if it is not a duration
 */
export function parseLockWait({ lockWait = '20s' }: SelectionOptions): number {
  const ms = parseDuration(lockWait);
  if (ms === undefined)
    throw new Failure(EXIT.badInput, `--lock-wait ${lockWait}: expected a duration such as 30s or 5m`);
  return ms;
}

export function listHosts({ config, targets }: LoadedCluster, output: Output): number {
  const hosts = targets.map(({ wanted: { host, director } }) => ({
    host,
    role: director === null ? 'realserver' : 'director',
  }));
  output.document({ schema: 1, cluster: config.cluster, hosts });
  output.text(hosts.map(({ host }) => host).join('\n'));
  return EXIT.success;
}

/** Commander argument parser that collects the values of a repeatable option. */
export function collectRepeated(value: string, previous: string[] = []): string[] {
  return [...previous, value];
}
