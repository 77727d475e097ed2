/**
 * Converts the parsed topology to a Config. It follows references between sections, and applies defaults that depend on
 * other keys.
 */

import { replaceCheckSecrets } from '../check-secrets.ts';
import type { Config, DirectorConfig, RealserverConfig, SshConfig } from '../config.ts';
import { resolveFilePath } from '../file-path.ts';
import type { RawTopology } from '../schema/topology.ts';
import type { TrackScriptConfig } from '../vrrp-instance.ts';
import { resolveAlerts } from './alerts.ts';
import { resolveBgp } from './bgp.ts';
import { resolveConnectionSync, resolveIpvs } from './ipvs-settings.ts';
import type { ResolveContext } from './resolve-context.ts';
import { resolveRunAs } from './run-as.ts';
import { resolveSecretPath } from './secret-source.ts';
import { resolveServices } from './virtual-service.ts';
import { resolveInstances, resolveSyncGroups } from './vrrp-instance.ts';

/**
 * Builds the Config from the parsed topology. A Config is always returned, but it is valid only if no error was
 * reported through `context.report`.
 */
export function resolveConfig(context: ResolveContext): Config {
  const { rawTopology, base } = context;
  return {
    cluster: rawTopology.cluster,
    ssh: resolveSsh(rawTopology.ssh, base),
    inventory: rawTopology.inventory === undefined ? null : resolveFilePath(base, rawTopology.inventory),
    firewall: rawTopology.firewall,
    directors: resolveDirectors(context),
    realservers: resolveRealservers(context),
    ...(rawTopology.external_vips.length > 0 && { externalVips: rawTopology.external_vips }),
    ...(rawTopology.bgp && { bgp: resolveBgp(rawTopology.bgp, context) }),
    scripts: resolveScripts(rawTopology),
    instances: resolveInstances(context),
    syncGroups: resolveSyncGroups(context),
    sync: resolveConnectionSync(rawTopology),
    ipvs: resolveIpvs(rawTopology),
    alerts: resolveAlerts(rawTopology.alerts, base),
    metrics: {
      port: rawTopology.metrics.port ?? null,
      interface: rawTopology.metrics.interface ?? null,
      textfile: rawTopology.metrics.textfile ?? null,
    },
    dns: Object.fromEntries(rawTopology.dns),
    services: resolveServices(context).map((service) =>
      replaceCheckSecrets(service, (secret) => resolveSecretPath(secret, context.base)),
    ),
  };
}

function resolveSsh(raw: RawTopology['ssh'], base: string): SshConfig {
  if (raw === undefined) return {};
  const identity = raw.identity === undefined ? undefined : resolveFilePath(base, raw.identity);
  const { become_password: password, ...others } = raw;
  const becomePassword = password && resolveSecretPath(password, base);
  return Object.fromEntries(
    Object.entries({ ...others, identity, becomePassword }).filter(([, value]) => value !== undefined),
  );
}

function resolveDirectors({ rawTopology, base }: ResolveContext): DirectorConfig[] {
  return rawTopology.directors.map(([name, raw]) => ({
    name,
    dips: raw.dip.flatMap(([interfaceName, addresses]) =>
      addresses.map((address) => ({ interface: interfaceName, address })),
    ),
    vips: raw.vips,
    ssh: resolveSsh(raw.ssh, base),
    sysctl: Object.fromEntries(raw.sysctl),
  }));
}

function resolveRealservers({ rawTopology, base }: ResolveContext): RealserverConfig[] {
  return rawTopology.realservers.map(([name, raw]) => ({
    name,
    rips: raw.rip,
    weight: raw.weight,
    gateway: raw.gateway === 'external' ? null : (raw.gateway ?? null),
    ...(raw.gateway === 'external' && { externalGateway: true }),
    ...(raw.masquerade !== false && { masquerade: raw.masquerade }),
    ...((!raw.managed || raw.ssh === false) && { unmanaged: true }),
    groups: rawTopology.groups.filter(([, members]) => members.includes(name)).map(([group]) => group),
    ssh: raw.ssh === false ? {} : resolveSsh(raw.ssh, base),
    sysctl: Object.fromEntries(raw.sysctl),
  }));
}

function resolveScripts(rawTopology: RawTopology): TrackScriptConfig[] {
  return rawTopology.scripts.map(([name, raw]) => ({
    name,
    run: raw.run,
    intervalMs: raw.interval,
    timeoutMs: raw.timeout ?? raw.interval,
    weight: raw.weight,
    reverse: raw.reverse,
    rise: raw.rise,
    fall: raw.fall,
    ...resolveRunAs(raw),
    start: raw.start,
  }));
}
