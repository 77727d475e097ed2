/** The facts about a director that keepalived.conf does not contain, and the addresses that an import takes from them. */
import { type Address, getFamily, isInNetwork, isLinkLocal } from '../../../../model/address.ts';
import type { MarkRule } from '../../../../model/firewall/mark-rules.ts';
import type { IpvsRules } from '../../../host/facts/ipvs-rules.ts';
import type { KeepalivedFacts, ScriptLine } from '../../../host/facts/keepalived.ts';
import type { HostAddress } from '../../../host/facts/network.ts';
import { toPlainValue } from '../../editable-yaml-tree.ts';
import type { DirectorAddress } from './directors-section.ts';
import type { KeepalivedConfig } from './keepalived-config.ts';
import type { IncludeResolver } from './preprocessor.ts';

export interface DirectorHost {
  readonly keepalived: KeepalivedFacts;
  readonly include: IncludeResolver;
  readonly addresses: readonly HostAddress[];
  readonly ipvs: IpvsRules;
  readonly markRules: readonly MarkRule[];
  /** The lines that mention keepalived in the scripts that keepalived runs. */
  readonly scriptLines: readonly ScriptLine[];
}

/**
 * Selects the director's own addresses that the topology needs: one for each family on every interface that carries
 * VRRP or connection sync or leads to a realserver, and each address that is itself a realserver.
 */
export function selectOwnAddresses(
  director: string,
  config: KeepalivedConfig,
  all: readonly HostAddress[],
): DirectorAddress[] {
  const vips = config.instances.flatMap((instance) => instance.vips);
  const rips = config.services.flatMap(({ destinations }) => destinations.map(({ address }) => address));
  const families = new Set([...vips, ...rips].map(getFamily));
  const own = all.filter(({ device, address }) => device !== 'lo' && !isLinkLocal(address) && !vips.includes(address));
  const leadsTo = (targets: readonly Address[]) => (host: HostAddress) =>
    targets.some((target) => isInNetwork(target, host.address, host.prefixLength));
  const interfaces = new Set([
    ...config.instances.flatMap((instance) => instance.interface ?? []),
    ...own.filter(leadsTo([...vips, ...rips])).map(({ device }) => device),
    ...listSyncInterfaces(config),
  ]);
  const primaries = [...(interfaces.size > 0 ? interfaces : own.slice(0, 1).map(({ device }) => device))].flatMap(
    (name) => {
      // The kernel lists the primary address first, and keepalived sends from that one.
      const onInterface = own.filter(({ device }) => device === name);
      const needed = [...families].flatMap(
        (family) => onInterface.find(({ address }) => getFamily(address) === family) ?? [],
      );
      return needed.length > 0 ? needed : onInterface.slice(0, 1);
    },
  );
  const selected = new Set([...primaries, ...own.filter(({ address }) => rips.includes(address))]);
  return [...selected].map(({ device, address }) => ({ director, interface: device, address }));
}

function listSyncInterfaces({ sections }: KeepalivedConfig): string[] {
  const sync = sections.find(({ key }) => key === 'sync')?.draft;
  const name = sync?.kind === 'map' ? sync.entries.find(({ key }) => key === 'interface') : undefined;
  return name === undefined ? [] : [String(toPlainValue(name.draft))];
}
