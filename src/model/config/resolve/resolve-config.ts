/**
 * Converts the parsed topology to a Config. It follows references between sections, and applies defaults that depend on
 * other keys.
 */

import type { AlertsConfig, Config, DirectorConfig, RealserverConfig, SshConfig } from '../config.ts';
import { resolveFilePath } from '../file-path.ts';
import { smtp, webhook } from '../schema/alerts.ts';
import { director, realserver } from '../schema/hosts.ts';
import { selfDrainSettings } from '../schema/self-drain.ts';
import { type RawTopology, topology } from '../schema/topology.ts';
import { script } from '../schema/track-script.ts';
import { syncGroup } from '../schema/vrrp-instance.ts';
import { mapSecrets } from '../secret-source.ts';
import { resolveBgp } from './bgp.ts';
import { resolveConnectionSync, resolveIpvs } from './ipvs-settings.ts';
import type { ResolveContext } from './resolve-context.ts';
import { resolveServices } from './virtual-service.ts';
import { resolveInstances } from './vrrp-instance.ts';

/**
 * Builds the Config from the parsed topology. A Config is always returned, but it is valid only if no error was
 * reported through `context.report`.
 */
export function resolveConfig(given: ResolveContext): Config {
  const { base } = given;
  const rawTopology = mapSecrets(given.rawTopology, (secret) =>
    secret.source === 'file' ? { ...secret, value: resolveFilePath(base, secret.value) } : secret,
  );
  const context = { ...given, rawTopology };
  return {
    ...topology.store(rawTopology),
    ssh: resolveSsh(rawTopology.ssh, base),
    inventory: rawTopology.inventory === undefined ? null : resolveFilePath(base, rawTopology.inventory),
    directors: resolveDirectors(context),
    realservers: resolveRealservers(context),
    ...(rawTopology.bgp && { bgp: resolveBgp(rawTopology.bgp, context) }),
    ...(rawTopology.self_drain && { selfDrain: selfDrainSettings.store(rawTopology.self_drain) }),
    scripts: rawTopology.scripts.map(([name, raw]) => ({ name, ...script.store(raw) })),
    instances: resolveInstances(context),
    syncGroups: rawTopology.sync_groups.map(([name, raw]) => ({ name, ...syncGroup.store(raw) })),
    sync: resolveConnectionSync(rawTopology),
    ipvs: resolveIpvs(rawTopology),
    alerts: resolveAlerts(rawTopology.alerts),
    dns: Object.fromEntries(rawTopology.dns),
    services: resolveServices(context),
  };
}

function resolveSsh(raw: RawTopology['ssh'], base: string): SshConfig {
  if (raw === undefined) return {};
  const identity = raw.identity === undefined ? undefined : resolveFilePath(base, raw.identity);
  const { become_password: becomePassword, ...others } = raw;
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
    ...director.store(raw),
    ssh: resolveSsh(raw.ssh, base),
    sysctl: Object.fromEntries(raw.sysctl),
  }));
}

function resolveRealservers({ rawTopology, base }: ResolveContext): RealserverConfig[] {
  const memberships = Map.groupBy(
    rawTopology.groups.flatMap(([group, members]) => [...new Set(members)].map((member) => ({ group, member }))),
    ({ member }) => member,
  );
  return rawTopology.realservers.map(([name, raw]) => ({
    name,
    ...realserver.store(raw),
    gateway: raw.gateway === 'external' ? null : (raw.gateway ?? null),
    ...(raw.gateway === 'external' && { externalGateway: true }),
    ...((!raw.managed || raw.ssh === false) && { unmanaged: true }),
    groups: (memberships.get(name) ?? []).map(({ group }) => group),
    ssh: raw.ssh === false ? {} : resolveSsh(raw.ssh, base),
    sysctl: Object.fromEntries(raw.sysctl),
  }));
}

const MAIL_PORTS = { required: 465, starttls: 587, none: 25 } as const;

function resolveAlerts({ smtp: mail, webhook: hook }: RawTopology['alerts']): AlertsConfig {
  const ownSmtp = mail && {
    ...smtp.store(mail),
    server: mail.server.host,
    port: mail.server.port ?? MAIL_PORTS[mail.tls],
  };
  const ownWebhook = hook && {
    ...(hook.url.source === 'literal' ? { url: hook.url.value } : { url: '', urlReference: hook.url }),
    headers: Object.fromEntries(hook.headers),
    ...webhook.store(hook),
  };
  return { smtp: ownSmtp ?? null, webhook: ownWebhook ?? null };
}
