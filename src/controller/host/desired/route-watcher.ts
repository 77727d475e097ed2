/**
 * The service that restores a realserver's routes, rules and tunnels while the host is running. The kernel deletes the
 * routes of an interface that loses its address or goes down, and a network manager then adds only its own routes.
 */
import { RETURN_TABLE, type RealserverNetwork } from './desired-host.ts';
import { MANAGED_PATHS, toUnitCommand } from './managed-file.ts';
import { REALSERVER_UNIT } from './realserver-unit.ts';
import { GRE_DEVICE } from './tunnels.ts';

export const ROUTE_WATCHER_UNIT = 'lvs-routes.service';

/** Direct routing needs no watcher, because its VIPs are on lo, which depends on no other interface. */
export function needsRouteWatcher({ tunnel, tunnel6, gre, returnRoute }: RealserverNetwork): boolean {
  return tunnel || tunnel6 || Boolean(gre) || returnRoute !== null;
}

/** Only those for VIPs and tunnels, because on a director the agent changes others during a failover. */
export function isWatchedSysctl(key: string): boolean {
  return /\.arp_(?:ignore|announce)$/.test(key) || key.includes('.tunl0.') || key.includes(`.${GRE_DEVICE}.`);
}

/**
 * The shell function `watch` of the realserver's script. It runs `start` again after each network change.
 * - Deletion events are ignored, because the reconfiguration of an interface always ends with additions.
 * - Events that `start` itself causes are ignored too.
 * - `timeout 1 cat` discards the rest of a burst of events.
 * - The function exits if the script file has been replaced, because an older lvsctl does not stop the service first.
 */
export const WATCH_FUNCTION = `watch() { # runs \`start\` again whenever an interface is reconfigured
  booting= version=$(cksum <"$0")
  { echo begin; exec ip -o monitor link address route; } | while read -r event; do
    case "$event " in *Deleted* | *' advmss '* | *' table ${RETURN_TABLE} '* | *'::/1 '*) continue ;; esac
    timeout 1 cat >/dev/null
    [ "$(cksum <"$0")" = "$version" ] || { kill $$; exit; }
    start </dev/null
  done
  return 1
}
`;

/** Exit code 64 gets no restart: after an apply by release 0.1.0, the script has no `watch` command. */
export function renderRouteWatcherUnit(): string {
  return `[Unit]
Description=LVS realserver: restore routes after network changes
BindsTo=${REALSERVER_UNIT}
After=${REALSERVER_UNIT}
StartLimitIntervalSec=0

[Service]
ExecStart=${toUnitCommand(MANAGED_PATHS.realserverScript)} watch
Restart=always
RestartSec=5
RestartPreventExitStatus=64

[Install]
WantedBy=${REALSERVER_UNIT}
`;
}
