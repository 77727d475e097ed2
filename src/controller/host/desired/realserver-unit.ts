/** The systemd unit that restores a realserver's VIPs, tunnels and routes after a reboot. */
import { MANAGED_PATHS, toUnitCommand } from './managed-file.ts';

export const REALSERVER_UNIT = 'lvs-realserver.service';

/** The boot script exits with this code (EX_TEMPFAIL) if it cannot reach its gateway yet. The route watcher goes on. */
export const ROUTE_PENDING_CODE = 75;

/**
 * The place of the boot script among a host's units. Health checks go to the RIP, so they pass without the VIP or the
 * return route. Applications must therefore start later, and they wait for network.target. That target is passive, and
 * orders nothing unless a unit wants it (systemd.special(7)).
 */
export const BOOT_ORDER = `After=systemd-modules-load.service systemd-sysctl.service network-pre.target
After=networking.service NetworkManager.service systemd-networkd.service
Wants=network.target
Before=network.target docker.service podman-restart.service`;

export function renderRealserverUnit(): string {
  return `[Unit]
Description=LVS realserver: VIPs, tunnels and return routes
${BOOT_ORDER}

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${toUnitCommand(MANAGED_PATHS.realserverScript)} start
ExecStop=${toUnitCommand(MANAGED_PATHS.realserverScript)} stop
SuccessExitStatus=${ROUTE_PENDING_CODE}
TimeoutStartSec=90

[Install]
WantedBy=multi-user.target
`;
}
