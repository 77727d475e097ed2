/**
 * The systemd unit that restores lvsctl's firewall rules after a reboot, and after the host reloads its own firewall
 * rules.
 */
import { MANAGED_PATHS, toUnitCommand } from './managed-file.ts';

export const FIREWALL_UNIT = 'lvs-firewall.service';

/** These units load a host's firewall rules, which removes those of lvsctl. */
export const FIREWALL_LOADER_UNITS =
  'nftables.service netfilter-persistent.service iptables.service ip6tables.service ufw.service firewalld.service';

/**
 * Renders lvsctl's firewall unit. It restarts or reloads whenever one of {@link FIREWALL_LOADER_UNITS} does
 * (systemd.unit(5)). Stopping one of those units also stops lvsctl's unit. They are therefore listed in WantedBy, so
 * that starting them starts lvsctl's unit again.
 */
export function renderFirewallUnit(): string {
  return `[Unit]
Description=LVS: firewall rules for cluster traffic
After=local-fs.target ${FIREWALL_LOADER_UNITS}
PartOf=${FIREWALL_LOADER_UNITS}
ReloadPropagatedFrom=${FIREWALL_LOADER_UNITS}

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${toUnitCommand(MANAGED_PATHS.firewallScript)} start
ExecReload=${toUnitCommand(MANAGED_PATHS.firewallScript)} start
ExecStop=${toUnitCommand(MANAGED_PATHS.firewallScript)} stop

[Install]
WantedBy=multi-user.target ${FIREWALL_LOADER_UNITS}
`;
}
