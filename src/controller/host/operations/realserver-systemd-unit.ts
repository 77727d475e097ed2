/** Starts and stops the systemd units that restore a realserver's VIPs, tunnels and routes. */
import type { DesiredHost } from '../desired/desired-host.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import { needsRealserverUnit } from '../desired/realserver-boot-script.ts';
import { REALSERVER_UNIT } from '../desired/realserver-unit.ts';
import { needsRouteWatcher, ROUTE_WATCHER_UNIT } from '../desired/route-watcher.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import {
  type Change,
  type Operation,
  type OperationContext,
  runCommand,
  toOperationResult,
} from './host-operation-interface.ts';
import { buildDesiredFiles } from './managed-files.ts';

/** Stops the route watcher before its script changes. It would otherwise restore what the apply removes. */
export const stopRouteWatcher: Operation = {
  name: 'former route watcher',
  done: 'stopped lvs-routes.service',
  decide(desired, facts, context) {
    if (!isWatcherOutdated(desired, facts, context)) return { nothing: 'no outdated watcher is running' };
    return toOperationResult(
      [{ sign: '~', what: `${ROUTE_WATCHER_UNIT} stopped`, why: 'its script changes' }],
      [runCommand('systemctl', 'stop', ROUTE_WATCHER_UNIT)],
      '',
    );
  },
};

/** Enables and starts the units. lvsctl has already added the settings to the running system at this point. */
export const realserverUnitOperation: Operation = {
  name: 'realserver unit',
  done: 'updated the units that restore the settings at boot',
  decide(desired, facts, context) {
    if (!needsRealserverUnit(desired.placed)) return { nothing: 'not needed' };
    const names = [REALSERVER_UNIT, ...(needsRouteWatcher(desired.placed) ? [ROUTE_WATCHER_UNIT] : [])];
    const stopped = isWatcherOutdated(desired, facts, context) ? ROUTE_WATCHER_UNIT : null;
    const disabled = names.filter((name) => !facts.units[name]?.enabled);
    const inactive = names.filter((name) => !facts.units[name]?.active || name === stopped);
    return toOperationResult(
      [
        ...disabled.map((name): Change => ({ sign: '+', what: `${name} enabled`, why: 'would not start at boot' })),
        ...inactive.map(
          (name): Change => ({
            sign: '+',
            what: `${name} started`,
            why: name === stopped ? 'with its new script' : 'not active',
          }),
        ),
      ],
      [
        ...disabled.map((name) => runCommand('systemctl', 'enable', '--quiet', name)),
        ...inactive.map((name) => runCommand('systemctl', 'start', name)),
      ],
      'enabled and active',
    );
  },
};

function isWatcherOutdated(desired: DesiredHost, facts: HostFacts, context: OperationContext): boolean {
  if (!facts.units[ROUTE_WATCHER_UNIT]?.active) return false;
  const path = MANAGED_PATHS.realserverScript;
  const script = buildDesiredFiles(desired, facts, context).find((file) => file.path === path);
  return script?.content !== facts.files[path]?.content;
}
