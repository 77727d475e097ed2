/**
 * The systemd unit that restores lvsctl's firewall rules after a reboot, and after the host reloads its own firewall
 * rules.
 */
import { MANAGED_PATHS, toUnitCommand } from './managed-file.ts';

export const FIREWALL_UNIT = 'lvs-firewall.service';

/** These units load a host's firewall rules, which removes those of lvsctl. */
const FIREWALL_LOADER_UNITS =
  'nftables.service netfilter-persistent.service iptables.service ip6tables.service ufw.service firewalld.service';

export function renderFirewallUnit(): string {
  return renderRulesUnit('LVS: firewall rules for cluster traffic', MANAGED_PATHS.firewallScript, 'removed');
}

/**
 * Renders a unit whose script loads firewall rules. It restarts or reloads whenever one of {@link FIREWALL_LOADER_UNITS}
 * does (systemd.unit(5)). Stopping one of those units also stops this one. They are therefore listed in WantedBy, so
 * that starting them starts it again.
 * @param onStop - what happens to the rules when the unit stops
 */
export function renderRulesUnit(description: string, script: string, onStop: 'removed' | 'kept'): string {
  const command = toUnitCommand(script);
  return `[Unit]
Description=${description}
After=local-fs.target ${FIREWALL_LOADER_UNITS}
PartOf=${FIREWALL_LOADER_UNITS}
ReloadPropagatedFrom=${FIREWALL_LOADER_UNITS}

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${command} start
ExecReload=${command} start
${onStop === 'removed' ? `ExecStop=${command} stop\n` : ''}
[Install]
WantedBy=multi-user.target ${FIREWALL_LOADER_UNITS}
`;
}
