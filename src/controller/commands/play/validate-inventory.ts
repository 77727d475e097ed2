/** Stops a playbook before its first task if the inventory cannot describe a host that the playbook needs. */
import { InventoryError } from '../../inventory/inventory-error.ts';
import type { ListedHost } from '../../inventory/resolve-hosts.ts';
import { refuseUnusable } from '../../load/unusable-hosts.ts';
import type { Playbook, Task, Variables } from '../../playbook/definition/playbook.ts';
import type { PlaybookHosts } from './load-hosts.ts';
import { matchPlayHosts } from './validate-hosts.ts';
import { listLoginTasks } from './validate-unmanaged.ts';

/**
 * Checks the variable files of the selected hosts, and their connection variables if a task certainly logs in.
 * @param isSelected - tests whether the tags of the run select a task
 * @throws Failure (bad input)
 */
export function refuseUnusableHosts(
  playbook: Playbook,
  playHosts: PlaybookHosts,
  vars: Variables,
  isSelected: (task: Task) => boolean = () => true,
): void {
  for (const play of playbook.plays) {
    const logsIn = play.sections.flat().flatMap(listLoginTasks).some(isSelected);
    const hosts = matchPlayHosts(play, playHosts, vars).flatMap((name) => playHosts.settings.get(name) ?? []);
    refuseUnusable(hosts.map((host) => (logsIn ? host.resolve() : { name: host.name, unusable: findFileError(host) })));
  }
}

function findFileError({ listed }: ListedHost): string | null {
  try {
    void listed?.definitions;
    return null;
  } catch (error) {
    if (error instanceof InventoryError) return error.message;
    throw error;
  }
}
