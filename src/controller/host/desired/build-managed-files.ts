/** Builds the complete set of files that lvsctl manages on a host. */

import { LAST_RESORT_INTERFACE, LEASE_INTERFACE } from '../../../model/config/bgp.ts';
import { SYNC_TUNNEL } from '../../../model/config/connection-sync.ts';
import type { FirewallAcceptRule } from '../../../model/firewall/accept-chains.ts';
import { AGENT_PATHS, renderAgentUnit, renderUnconfinedUnit, renderVrrpUnit } from './agent-units.ts';
import {
  type ClusterShare,
  type DesiredDirector,
  type DesiredHost,
  EMPTY_REALSERVER_NETWORK,
  type RealserverNetwork,
} from './desired-host.ts';
import { hasUnconfinedCommand } from './director-commands.ts';
import { renderDrainCommand } from './drain-command.ts';
import { renderDrainAnswerUnit, renderDrainSocket, renderDrainUnit } from './drain-units.ts';
import { buildFirewallScriptFile, formatRuleRecord, isFirewalldRule } from './firewall-script.ts';
import { renderFirewallUnit } from './firewall-unit.ts';
import { OPTIONAL_MODULE_PREFIX, renderModuleOptions, renderModulesFile } from './kernel-modules-file.ts';
import { createManagedFile, type Digest, MANAGED_PATHS, type ManagedFile, RECORD_MARK } from './managed-file.ts';
import { listNetworkRecords } from './network-records.ts';
import { needsRealserverUnit, renderRealserverScript } from './realserver-boot-script.ts';
import { renderRealserverUnit } from './realserver-unit.ts';
import { readDrainSettings, readRetrySettings } from './restart-settings.ts';
import { renderRetryScript, renderRetryUnit } from './retry-script.ts';
import { needsRouteWatcher, renderRouteWatcherUnit } from './route-watcher.ts';
import { GRE_DEVICE, IPV6_DEVICE } from './tunnels.ts';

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
            renderRealserverScript(
              desired.placed,
              desired.sysctls,
              preexisting,
              readDrainSettings(desired.restarts) !== undefined,
            ),
          ),
          file(MANAGED_PATHS.realserverUnit, 0o644, renderRealserverUnit()),
        ]
      : []),
    ...(needsRouteWatcher(desired.placed)
      ? [file(MANAGED_PATHS.routeWatcherUnit, 0o644, renderRouteWatcherUnit())]
      : []),
    ...buildRestartFiles(desired, digest),
    ...(desired.director ? buildDirectorFiles(desired.director, traits, digest) : []),
  ];
}

function buildRestartFiles({ restarts }: DesiredHost, digest: Digest): ManagedFile[] {
  const [retry, drain] = [readRetrySettings(restarts), readDrainSettings(restarts)];
  const files: readonly (readonly [path: string, mode: number, body: string | undefined])[] = [
    [MANAGED_PATHS.retryScript, 0o755, retry && renderRetryScript(retry, digest)],
    [MANAGED_PATHS.retryUnit, 0o644, retry && renderRetryUnit()],
    [MANAGED_PATHS.drainCommand, 0o755, drain && renderDrainCommand(drain)],
    [MANAGED_PATHS.drainAnswerUnit, 0o644, drain && renderDrainAnswerUnit()],
    [MANAGED_PATHS.drainSocket, 0o644, drain && renderDrainSocket()],
    [MANAGED_PATHS.drainUnit, 0o644, drain && renderDrainUnit(drain.timeoutS)],
  ];
  return files.flatMap(([path, mode, body]) => (body === undefined ? [] : createManagedFile(path, mode, body, digest)));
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

/** By default, systemd-networkd deletes foreign rules and routes when it restarts (networkd.conf(5)). */
const NETWORKD_CONFIG = `[Network]
ManageForeignRoutingPolicyRules=no
ManageForeignRoutes=no
`;

/** NetworkManager must ignore the tunnel devices and the agent's own interfaces. */
function listManagedInterfaces({ placed, director }: DesiredHost): string[] {
  const tunnels = [...(placed.tunnel6 ? [IPV6_DEVICE] : []), ...(placed.gre ? [GRE_DEVICE] : [])];
  const dummies = director?.bgp ? [LEASE_INTERFACE, LAST_RESORT_INTERFACE] : [];
  const sync = director?.hasSyncTunnel ? [SYNC_TUNNEL.device] : [];
  return ['tunl0', ...tunnels, ...(director?.virtualInterfaces ?? []), ...dummies, ...sync];
}

function renderNetworkManagerConfig(interfaces: readonly string[]): string {
  return `[keyfile]
unmanaged-devices+=${interfaces.map((name) => `interface-name:${name}`).join(';')}
`;
}

/**
 * Returns the file that records what each cluster needs on a host, or '' if no cluster needs anything. With it, an
 * apply of one cluster can keep the settings of the others without knowing their topologies.
 */
function renderSharesFile(shares: readonly ClusterShare[]): string {
  return shares
    .flatMap((share) => listShareRecords(share).map((record) => `${RECORD_MARK} for ${share.cluster} ${record}\n`))
    .join('');
}

function listShareRecords(share: ClusterShare): string[] {
  const { isDirector, placed, sysctls, virtualSysctls, modules, opened, restarts = [] } = share;
  return [
    ...(isDirector ? ['director'] : []),
    ...listNetworkRecords(placed),
    ...Object.entries(sysctls).map(([key, value]) => `sysctl ${key} ${value}`),
    ...Object.entries(virtualSysctls).map(([key, value]) => `virtual sysctl ${key} ${value}`),
    ...modules.map(({ name, required }) => `module ${name}${required ? '' : ' optional'}`),
    ...opened.map(formatRuleRecord),
    ...restarts.map((record) => `restart ${record}`),
  ];
}

/**
 * The script that runs before the agent starts. It loads the kernel modules and sets the sysctls that lvsctl manages.
 * systemd normally does this at boot, but that can fail in three ways: modules-load may be disabled, a later sysctl.d
 * file may override lvsctl's file, or the net.ipv4.vs keys may not exist yet.
 *
 * The agent sets temporary sysctl values during a drain or a planned failover. The script skips the sysctls while such
 * values are set, because they must survive a restart of the agent.
 */
export function renderDirectorScript(): string {
  return `#!/bin/sh
[ ! -r ${MANAGED_PATHS.modules} ] || while read -r module; do
  module=\${module#'${OPTIONAL_MODULE_PREFIX}'}
  case $module in '' | '#'*) ;; *) modprobe -q "$module" ;; esac
done <${MANAGED_PATHS.modules}
! grep -qs '"before"' ${AGENT_PATHS.temporarySysctls} || exit 0
for program in /usr/lib/systemd/systemd-sysctl /lib/systemd/systemd-sysctl; do
  [ ! -x "$program" ] || exec "$program" ${MANAGED_PATHS.sysctl}
done
`;
}

/** The value before lvsctl changed it, or null if the key's module was not loaded. */
export type OriginalSysctls = Readonly<Record<string, string | null>>;

/**
 * Returns lvsctl's sysctl.d file: the values for the next boot, and the original values for a later restore.
 * @param transient - sysctls of interfaces that exist only while the agent runs; no original value is saved for them
 */
export function renderSysctlFile(
  sysctls: Readonly<Record<string, string>>,
  originals: OriginalSysctls,
  transient: Readonly<Record<string, string>> = {},
): string {
  const keys = Object.keys(sysctls);
  const records = keys.map((key) => {
    const before = originals[key];
    return before == null ? `${RECORD_MARK} was ${key}` : `${RECORD_MARK} was ${key} ${before}`;
  });
  // With a leading minus sign, a key that does not exist yet (its module loads later) is not an error (sysctl.d(5)).
  const settings = Object.entries({ ...transient, ...sysctls }).map(([key, value]) => `-${key} = ${value}`);
  return `${[...records, ...settings].join('\n')}\n`;
}
