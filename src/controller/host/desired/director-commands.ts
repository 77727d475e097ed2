/** Lists the commands from the topology that a director runs, and what they need on the host. */

import { type ExecutedFile, listExecutedFiles } from '../../../model/config/command-executable-paths.ts';
import type { Config } from '../../../model/config/config.ts';
import type { Argv } from '../../../model/config/field-schemas.ts';
import { listNotifyCommands } from '../../../model/config/schema/notify.ts';
import { pickRunAs, type RunAs } from '../../../model/config/schema/run-as.ts';
import { formatCommand } from '../../../model/config/shell-command.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { listTrackedObjects } from '../../../model/config/vrrp-tracked-objects.ts';
import { findKeepalivedCall } from '../../../model/keepalived-calls.ts';

/** A tracked script, a script check, or the commands of one `notify` section. */
export interface DirectorCommand extends Omit<RunAs, 'env'> {
  readonly name: string;
  readonly files: readonly ExecutedFile[];
  /** The parts of the command lines that stop or start keepalived. */
  readonly keepalivedCalls?: readonly string[];
}

export const PING_GROUP_RANGE = 'net.ipv4.ping_group_range';

export function listDirectorCommands(config: Config, director: string): DirectorCommand[] {
  const instances = config.instances.filter(({ speakers }) =>
    speakers.some((speaker) => speaker.director === director),
  );
  const groups = config.syncGroups.filter(({ members }) => instances.some(({ name }) => members.includes(name)));
  // The configuration has a copy of each check for every realserver.
  return removeDuplicates([
    ...listTrackedObjects(config, director).scripts.flatMap((script) =>
      describeCommands(`script ${script.name}`, script, [script.run]),
    ),
    ...[...instances, ...groups].flatMap(({ name, notify }) =>
      describeCommands(`a notify command of ${name}`, notify, listNotifyCommands(notify)),
    ),
    ...config.services.flatMap(listServiceCommands),
  ]);
}

/**
 * Returns the sysctls that commands need. In the sandbox, ping does not get its file capability. It then uses an ICMP
 * echo socket, which Debian 12 allows to no group. The value is the default of systemd and of most other distributions.
 */
export function buildCommandSysctls(commands: readonly DirectorCommand[]): Record<string, string> {
  const isNeeded = commands.some(({ user, unconfined }) => user !== 'root' && !unconfined);
  return isNeeded ? { [PING_GROUP_RANGE]: '0 2147483647' } : {};
}

export function hasUnconfinedCommand(director: { readonly commands: readonly DirectorCommand[] } | null): boolean {
  return director?.commands.some(({ unconfined }) => unconfined) ?? false;
}

/** @returns an empty list if no command is set */
export function describeCommands(name: string, runAs: RunAs, commands: readonly (Argv | null)[]): DirectorCommand[] {
  const present = commands.filter((command) => command !== null);
  const files = removeDuplicates(present.flatMap((command) => listExecutedFiles(command)));
  const { env: _, ...account } = pickRunAs(runAs);
  const keepalivedCalls = present.flatMap((command) => findKeepalivedCall(formatCommand(command)) ?? []);
  const described = { name, ...account, files, ...(keepalivedCalls.length > 0 && { keepalivedCalls }) };
  return present.length === 0 ? [] : [described];
}

function listServiceCommands({ name, realservers, sorry, quorum, notify }: ServiceConfig): DirectorCommand[] {
  const checks = [...realservers.flatMap(({ checks }) => checks), ...(sorry?.kind === 'host' ? sorry.checks : [])];
  const scripts = removeDuplicates(checks.filter((check) => check.kind === 'script'));
  const shared = realservers.some((realserver) => realserver.notify === undefined) ? [notify.up, notify.down] : [];
  return [
    ...scripts.flatMap((check) => describeCommands(`a script check of service ${name}`, check, [check.run])),
    ...describeCommands(`a quorum or notify command of service ${name}`, notify, [quorum.up, quorum.down, ...shared]),
    ...realservers.flatMap(({ name: realserver, notify: own }) =>
      own ? describeCommands(`a notify command of ${realserver} in service ${name}`, own, [own.up, own.down]) : [],
    ),
  ];
}

function removeDuplicates<Item>(items: readonly Item[]): Item[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}
