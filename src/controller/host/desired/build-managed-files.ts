/** Builds the complete set of files that lvsctl manages on a host. */

import { LAST_RESORT_INTERFACE, LEASE_INTERFACE } from '../../../model/config/bgp.ts';
import { renderAgentUnit, renderUnconfinedUnit, renderVrrpUnit } from './agent-units.ts';
import { renderSharesFile } from './cluster-shares-file.ts';
import {
  type DesiredDirector,
  type DesiredHost,
  EMPTY_REALSERVER_NETWORK,
  type FirewallAcceptRule,
  type RealserverNetwork,
} from './desired-host.ts';
import { renderDirectorScript } from './director-boot-script.ts';
import { hasUnconfinedCommand } from './director-commands.ts';
import { buildFirewallScriptFile, isFirewalldRule } from './firewall-script.ts';
import { renderFirewallUnit } from './firewall-unit.ts';
import { renderModuleOptions, renderModulesFile } from './kernel-modules-file.ts';
import { createManagedFile, type Digest, MANAGED_PATHS, type ManagedFile } from './managed-file.ts';
import { needsRealserverUnit, renderRealserverScript } from './realserver-boot-script.ts';
import { renderRealserverUnit } from './realserver-unit.ts';
import { needsRouteWatcher, renderRouteWatcherUnit } from './route-watcher.ts';
import { type OriginalSysctls, renderSysctlFile } from './sysctl-file.ts';
import { GRE_DEVICE, IPV6_DEVICE } from './tunnels.ts';

/** The properties of a host on which its files depend. */
export interface HostTraits {
  /** A running network manager may remove the addresses, routes and rules that lvsctl adds, unless told to keep them. */
  readonly networkd: boolean;
  readonly networkManager: boolean;
  readonly deniesExecmem?: boolean;
  /** The size of the IPVS connection table that suits this host. null keeps the kernel's default. */
  readonly connectionTableBits?: number | null;
}

export function buildManagedFiles(
  desired: DesiredHost,
  originals: OriginalSysctls,
  traits: HostTraits,
  digest: Digest,
  acceptRules: readonly FirewallAcceptRule[] = [],
  preexisting: RealserverNetwork = EMPTY_REALSERVER_NETWORK,
): ManagedFile[] {
  const file = (path: string, mode: number, body: string) => createManagedFile(path, mode, body, digest);
  const modules = renderModulesFile(desired.modules);
  const moduleOptions = renderModuleOptions(desired.director, traits.connectionTableBits ?? null);
  const needsRealserverScript = needsRealserverUnit(desired.placed);
  const shares = renderSharesFile(desired.shares ?? []);
  const virtualSysctls = (desired.director ?? desired.shares?.find(({ isDirector }) => isDirector))?.virtualSysctls;
  const managesNetwork = needsRealserverScript || desired.director !== null;
  return [
    // The file that records each cluster's settings is written first. Even after an interrupted run, it is then known
    // which cluster needs each setting.
    ...(shares === '' ? [] : [file(MANAGED_PATHS.shares, 0o644, shares)]),
    ...(Object.keys(desired.sysctls).length > 0
      ? [file(MANAGED_PATHS.sysctl, 0o644, renderSysctlFile(desired.sysctls, originals, virtualSysctls))]
      : []),
    ...(modules === '' ? [] : [file(MANAGED_PATHS.modules, 0o644, modules)]),
    ...(moduleOptions === '' ? [] : [file(MANAGED_PATHS.moduleOptions, 0o644, moduleOptions)]),
    ...(managesNetwork && traits.networkd ? [file(MANAGED_PATHS.networkd, 0o644, NETWORKD_CONFIG)] : []),
    ...(managesNetwork && traits.networkManager
      ? [file(MANAGED_PATHS.networkManager, 0o644, renderNetworkManagerConfig(listManagedInterfaces(desired)))]
      : []),
    ...buildFirewallFiles(acceptRules, digest),
    ...(needsRealserverScript
      ? [
          file(
            MANAGED_PATHS.realserverScript,
            0o755,
            renderRealserverScript(desired.placed, desired.sysctls, preexisting),
          ),
          file(MANAGED_PATHS.realserverUnit, 0o644, renderRealserverUnit()),
        ]
      : []),
    ...(needsRouteWatcher(desired.placed)
      ? [file(MANAGED_PATHS.routeWatcherUnit, 0o644, renderRouteWatcherUnit())]
      : []),
    ...(desired.director ? buildDirectorFiles(desired.director, traits, digest) : []),
  ];
}

function buildDirectorFiles(
  director: DesiredDirector,
  { deniesExecmem = false }: HostTraits,
  digest: Digest,
): ManagedFile[] {
  return [
    createManagedFile(MANAGED_PATHS.directorScript, 0o755, renderDirectorScript(), digest),
    createManagedFile(MANAGED_PATHS.agentUnit, 0o644, renderAgentUnit(deniesExecmem), digest),
    createManagedFile(MANAGED_PATHS.vrrpUnit, 0o644, renderVrrpUnit(deniesExecmem), digest),
    ...(hasUnconfinedCommand(director)
      ? [createManagedFile(MANAGED_PATHS.unconfinedUnit, 0o644, renderUnconfinedUnit(), digest)]
      : []),
  ];
}

function buildFirewallFiles(acceptRules: readonly FirewallAcceptRule[], digest: Digest): ManagedFile[] {
  if (acceptRules.length === 0) return [];
  const script = buildFirewallScriptFile(acceptRules, digest);
  const unit = createManagedFile(MANAGED_PATHS.firewallUnit, 0o644, renderFirewallUnit(), digest);
  return acceptRules.every(isFirewalldRule) ? [script] : [script, unit];
}

/**
 * The configuration that tells systemd-networkd to keep rules and routes that it did not create. By default, networkd
 * deletes them whenever it restarts (networkd.conf(5)).
 */
const NETWORKD_CONFIG = `[Network]
ManageForeignRoutingPolicyRules=no
ManageForeignRoutes=no
`;

/**
 * Returns the interfaces that NetworkManager must ignore: the tunnel devices and the agent's own interfaces.
 */
function listManagedInterfaces({ placed, director }: DesiredHost): string[] {
  const tunnels = [...(placed.tunnel6 ? [IPV6_DEVICE] : []), ...(placed.gre ? [GRE_DEVICE] : [])];
  const dummies = director?.bgp ? [LEASE_INTERFACE, LAST_RESORT_INTERFACE] : [];
  return ['tunl0', ...tunnels, ...(director?.virtualInterfaces ?? []), ...dummies];
}

function renderNetworkManagerConfig(interfaces: readonly string[]): string {
  return `[keyfile]
unmanaged-devices+=${interfaces.map((name) => `interface-name:${name}`).join(';')}
`;
}
