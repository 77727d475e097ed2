/** Describes what a wrong sysctl value means for clients. The agent's alarms, `plan` and `doctor` share these texts. */
import { toSingleLine } from './single-line-text.ts';

/** The effect of any other value than `wanted`. The first match is used, and a null value matches any wanted value. */
const EFFECTS: readonly (readonly [key: RegExp, wanted: string | null, effect: string])[] = [
  [/^net\.ipv4\.ip_forward$/, '1', 'NAT is down'],
  [/^net\.ipv6\.conf\.all\.forwarding$/, '1', 'IPv6 NAT is down'],
  [/^net\.ipv4\.vs\.conntrack$/, '1', 'source NAT and stateful firewall rules miss balanced connections'],
  [/^net\.ipv4\.vs\.backup_only$/, '0', 'IPVS forwards nothing while connection sync runs'],
  [/^net\.ipv4\.vs\.expire_nodest_conn$/, '0', 'connections are reset as soon as a realserver leaves the table'],
  [/^net\.ipv4\.vs\.conn_reuse_mode$/, '3', 'drained realservers can get new connections'],
  [/^net\.ipv4\.vs\.expire_quiescent_template$/, '1', 'persistent clients stay on drained and failed realservers'],
  [/^net\.ipv4\.vs\.sync_(threshold|refresh_period)$/, null, 'a failover can reset connections'],
  [/^net\.ipv4\.vs\./, null, 'IPVS does not work as the topology specifies'],
  [/^net\.ipv4\.conf\.[^.]+\.arp_ignore$/, '1', 'the host can answer ARP for a VIP that belongs to another host'],
  [/^net\.ipv4\.conf\.[^.]+\.rp_filter$/, '2', 'the host can drop packets for a VIP'],
  [/^net\.ipv4\.conf\.[^.]+\.accept_local$/, '1', 'the host drops packets that come from its own VIP'],
];

/** Returns what happens to traffic if the sysctl does not have the wanted value, or null if no effect is known. */
export function findSysctlEffect(key: string, wanted: string): string | null {
  return EFFECTS.find(([pattern, value]) => pattern.test(key) && (value ?? wanted) === wanted)?.[2] ?? null;
}

/** Returns a sentence without a full stop, such as `ip_forward is 0, must be 1: NAT is down`. */
export function describeSysctlDrift(key: string, actual: string, wanted: string, effect: string | null): string {
  const name = key === 'net.ipv4.ip_forward' ? 'ip_forward' : key;
  return toSingleLine(`${name} is ${actual}, must be ${wanted}${effect === null ? '' : `: ${effect}`}`);
}
