/** The unit that opens the firewall again after a reboot, and after whatever loads the host's own rules. */
import { MANAGED_PATHS } from './managed-file.ts';

export const FIREWALL_UNIT = 'lvs-firewall.service';

/** Units of distributions that load a host's rules, and forget ours by it. */
const FIREWALL_LOADER_UNITS =
  'nftables.service netfilter-persistent.service iptables.service ip6tables.service ufw.service firewalld.service';

/** Restarted and reloaded with any of them (systemd.unit(5)), and wanted by them, since a stop of theirs stops it, too. */
export function renderFirewallUnit(): string {
  return `[Unit]
Description=LVS: what the cluster needs of this host's firewall
After=local-fs.target ${FIREWALL_LOADER_UNITS}
PartOf=${FIREWALL_LOADER_UNITS}
ReloadPropagatedFrom=${FIREWALL_LOADER_UNITS}

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${MANAGED_PATHS.firewallScript} start
ExecReload=${MANAGED_PATHS.firewallScript} start
ExecStop=${MANAGED_PATHS.firewallScript} stop

[Install]
WantedBy=multi-user.target ${FIREWALL_LOADER_UNITS}
`;
}
