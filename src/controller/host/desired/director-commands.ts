/** Lists the commands from the topology that a director runs. */

import { listExecutedFiles } from '../../../model/config/command-executable-paths.ts';
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { Argv } from '../../../model/config/vrrp-instance.ts';
import { listTrackedObjects } from '../../../model/config/vrrp-tracked-objects.ts';
import type { DesiredDirector } from './desired-host.ts';

export function listRootScripts(config: Config, director: string): DesiredDirector['rootScripts'] {
  const scripts = listTrackedObjects(config, director).scripts.map(({ name, run, user }) => ({
    name: `script ${name}`,
    user,
    commands: [run],
  }));
  const instances = config.instances.filter(({ speakers }) =>
    speakers.some((speaker) => speaker.director === director),
  );
  const groups = config.syncGroups.filter(({ members }) => instances.some(({ name }) => members.includes(name)));
  const notified = [...instances, ...groups].map(({ name, notify }) => ({
    name: `a notify command of ${name}`,
    user: notify.user,
    commands: [notify.master, notify.backup, notify.fault, notify.stop, notify.any].filter(
      (command) => command !== null,
    ),
  }));
  const checked = config.services.flatMap(listCheckScripts);
  const services = config.services.map(({ name, quorum, notify }) => ({
    name: `a quorum or notify command of service ${name}`,
    user: notify.user,
    commands: [quorum.up, quorum.down, notify.up, notify.down].filter((command) => command !== null),
  }));
  return [...scripts, ...notified, ...checked, ...services].flatMap(({ name, user, commands }) => {
    const files = [...new Set(commands.flatMap(listExecutedFiles))];
    return user === 'root' && files.length > 0 ? [{ name, files }] : [];
  });
}

/**
 * Returns the script checks of a service. Duplicates are removed, because the configuration has a copy of each check
 * for every realserver.
 */
function listCheckScripts({
  name,
  realservers,
  sorry,
}: ServiceConfig): { name: string; user: string; commands: Argv[] }[] {
  const all = [...realservers.flatMap(({ checks }) => checks), ...(sorry?.kind === 'host' ? sorry.checks : [])];
  const scripts = all.flatMap((checkConfig) => (checkConfig.kind === 'script' ? [checkConfig] : []));
  const commands = new Map(scripts.map((script) => [JSON.stringify([script.user, script.run]), script]));
  return [...commands.values()].map(({ user, run }) => ({
    name: `a script check of service ${name}`,
    user,
    commands: [run],
  }));
}
