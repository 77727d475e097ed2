/** Computes what a director needs for NAT: forwarding, the modules for source NAT, and the FTP helper. */
import { type Family, getFamily } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { listUntrackedListeners } from '../../../model/config/connection-tracking.ts';
import { acceptsTcpPort, FTP_PORT, listHelperPorts, needsConntrackRule } from '../../../model/config/ftp-helper.ts';
import { getServiceFamily } from '../../../model/config/listeners.ts';
import { listMasqueradedAddresses } from '../../../model/config/masquerading.ts';
import type { DesiredDirector, DesiredModule } from './desired-host.ts';

/** Returns the address families in which the director forwards packets from realservers. */
export function listForwardedFamilies(config: Config): Family[] {
  const translated = config.services.filter(
    ({ mode, sorry }) => mode === 'nat' || (sorry?.kind === 'host' && sorry.mode === 'nat'),
  );
  return [...new Set([...translated.map(getServiceFamily), ...listMasqueradedFamilies(config)])].sort();
}

function listMasqueradedFamilies(config: Config): Family[] {
  return listMasqueradedAddresses(config).map(({ rip }) => getFamily(rip));
}

function listNatRuleFamilies(config: Config): Family[] {
  const services = config.services.filter((service) => service.sourceNat !== undefined || needsConntrackRule(service));
  return [...services.map(getServiceFamily), ...listMasqueradedFamilies(config)];
}

/** The iptables modules are optional, because the agent uses them only if the kernel lacks nf_tables. */
export function listNatModules(config: Config): DesiredModule[] {
  const families = listNatRuleFamilies(config);
  const untracked = new Set(listUntrackedListeners(config).map(({ address }) => getFamily(address)));
  const iptables = [
    ...(families.includes(4) ? ['iptable_nat'] : []),
    ...(families.includes(6) ? ['ip6table_nat'] : []),
    ...(families.length > 0 ? ['xt_conntrack', 'xt_nat', 'xt_MASQUERADE'] : []),
    ...(untracked.has(4) ? ['iptable_raw'] : []),
    ...(untracked.has(6) ? ['ip6table_raw'] : []),
    ...(untracked.size > 0 ? ['xt_CT'] : []),
  ];
  return [
    ...(listHelperPorts(config.services).length > 0 ? [{ name: 'ip_vs_ftp', required: true }] : []),
    ...iptables.map((name) => ({ name, required: false })),
  ];
}

export function buildNatSettings(config: Config): Pick<DesiredDirector, 'ftpHelper' | 'hasNatRules'> {
  const ports = listHelperPorts(config.services);
  const excludedPorts = config.services
    .filter(({ mode, ftpPorts }) => mode === 'nat' && ftpPorts !== undefined)
    .flatMap((service) => [
      ...(acceptsTcpPort(service, FTP_PORT) ? [FTP_PORT] : []),
      ...service.listen.flatMap(({ protocol, port }) => (protocol === 'tcp' ? [port] : [])),
    ])
    .filter((port) => !ports.includes(port));
  return {
    ...(ports.length + excludedPorts.length > 0 && { ftpHelper: { ports, excludedPorts } }),
    ...(listNatRuleFamilies(config).length > 0 && { hasNatRules: true }),
  };
}
