/** The systemd unit that restores a realserver's VIPs, tunnels and routes after a reboot. */
import { MANAGED_PATHS, toUnitCommand } from './managed-file.ts';

export const REALSERVER_UNIT = 'lvs-realserver.service';

/**
 * Renders the realserver unit. The unit does not wait for network-online.target: a VIP on lo needs no network, and the
 * script retries adding its route for up to a minute. It starts before the container engines, because they cannot
 * publish a port on a VIP that the host does not have yet.
 */
export function renderRealserverUnit(): string {
  return `[Unit]
Description=LVS realserver: VIPs, tunnels and return routes
After=network.target systemd-modules-load.service systemd-sysctl.service
Before=docker.service podman-restart.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${toUnitCommand(MANAGED_PATHS.realserverScript)} start
ExecStop=${toUnitCommand(MANAGED_PATHS.realserverScript)} stop
TimeoutStartSec=90

[Install]
WantedBy=multi-user.target
`;
}
