/**
 * Exports a topology as one keepalived.conf per director, for keepalived 2.2 and later. Settings that keepalived cannot
 * express are reported with their key path. `lvsctl import` can read the result.
 */

import type { Config } from '../../../../model/config/config.ts';
import { isSyncActive, listIpvsSysctls } from '../../../../model/config/connection-sync.ts';
import {
  DIRECTOR_KEYWORDS,
  HOST_KEYWORDS,
  TOPOLOGY_KEYWORDS,
} from '../../../../model/config/keywords/keyword-table.ts';
import { omitUnusedDestinations, selectDirectorConfig } from '../../../../model/config/per-director.ts';
import { applySyncGroupSettings } from '../../../../model/config/sync-group.ts';
import type { ServiceConfig } from '../../../../model/config/virtual-service.ts';
import { toSingleLine } from '../../../../model/single-line-text.ts';
import { type ConfNode, formatConf, formatSeconds, includeIf } from './conf-syntax.ts';
import { createKeyWriter } from './key-writer.ts';
import { type UnsupportedSetting, UnsupportedSettings } from './unsupported-settings.ts';
import { buildServiceBlocks } from './virtual-server-blocks.ts';
import { buildInstanceBlocks, buildScriptBlock, buildSyncGroupBlock, omitInstancesWithoutVips } from './vrrp-blocks.ts';

export interface ExportResult {
  readonly files: readonly { readonly director: string; readonly text: string }[];
  /** The settings that could not be exported. */
  readonly untold: readonly UnsupportedSetting[];
}

/**
 * Converts the configuration to one keepalived.conf per director.
 * @param config the configuration; if `secrets` is `shown`, its secret references must already be resolved
 * @param secrets whether to write passwords into the files
 */
export function exportKeepalived(config: Config, secrets: 'shown' | 'left out'): ExportResult {
  const unsupported = new UnsupportedSettings();
  reportClusterSettings(config, secrets, unsupported);
  const files = config.directors.map(({ name }) => ({
    director: name,
    text: formatConf(buildDirectorBlocks(selectDirectorConfig(config, name), name, secrets === 'shown', unsupported)),
  }));
  return { files, untold: unsupported.all };
}

function buildDirectorBlocks(
  config: Config,
  director: string,
  includeSecrets: boolean,
  unsupported: UnsupportedSettings,
): readonly ConfNode[] {
  const { instances, scripts, syncGroups, services } = omitInstancesWithoutVips(config, unsupported);
  const own = instances.flatMap((instance) => {
    const router = instance.speakers.find((speaker) => speaker.director === director);
    // keepalived takes over a sync group only if each member would, so each needs the settings of the whole group.
    return router === undefined ? [] : [{ instance: applySyncGroupSettings(config, instance), speaker: router }];
  });
  const names = new Set(own.map(({ instance }) => instance.name));
  const tracked = new Set(own.flatMap(({ instance }) => instance.track.scripts.map(({ name }) => name)));
  const exported = new Map(
    scripts
      .filter(({ name }) => tracked.has(name))
      .flatMap((script) => {
        const block = buildScriptBlock(script, unsupported);
        return block === null ? [] : [[script, block] as const];
      }),
  );
  return [
    ['global_defs', buildGlobalLines(config, director, unsupported)],
    ...buildSslBlock(services, includeSecrets, unsupported),
    ...exported.values(),
    ...syncGroups
      .filter(({ members }) => members.some((member) => names.has(member)))
      .map((group) => buildSyncGroupBlock(group, unsupported)),
    ...own.flatMap(({ instance, speaker: router }) => {
      const pass = includeSecrets ? (instance.authentication?.pass.value ?? null) : null;
      return buildInstanceBlocks(instance, router, pass, [...exported.keys()], unsupported);
    }),
    ...services.flatMap((service) => buildServiceBlocks(omitUnusedDestinations(service), unsupported)),
  ];
}

/**
 * Builds the lines of `global_defs`. The `lvs_sync_daemon` line names no vrrp_instance, so that every director runs
 * both the master and the backup sync daemon, as it does with lvsctl.
 */
function buildGlobalLines(config: Config, director: string, unsupported: UnsupportedSettings): readonly ConfNode[] {
  const { sync, ipvs, directors, services, instances } = config;
  const { tcp, tcpFin, udp } = ipvs.timeoutsMs;
  const timeouts = [
    ...(tcp === null ? [] : [`tcp ${formatSeconds(tcp)}`]),
    ...(tcpFin === null ? [] : [`tcpfin ${formatSeconds(tcpFin)}`]),
    ...(udp === null ? [] : [`udp ${formatSeconds(udp)}`]),
  ];
  const syncInterface = sync.interface ?? directors.find(({ name }) => name === director)?.dips.at(-1)?.interface;
  const isSynced = isSyncActive(config) && syncInterface !== undefined && services.length > 0;
  const garpIntervalMs = Math.max(0, ...instances.map(({ garp }) => garp.intervalMs));
  const daemon = `id ${sync.id} maxlen ${sync.maxlen} port ${sync.port} ttl ${sync.ttl} group ${sync.group}`;
  return [
    `router_id ${director}`,
    'enable_script_security',
    ...includeIf(garpIntervalMs > 0, `vrrp_garp_interval ${formatSeconds(garpIntervalMs)}`),
    ...includeIf(ipvs.onStart === 'flush', 'lvs_flush'),
    ...includeIf(ipvs.onStop === 'flush', 'lvs_flush_on_stop'),
    ...includeIf(timeouts.length > 0, `lvs_timeouts ${timeouts.join(' ')}`),
    ...(isSynced
      ? [
          ...listSyncSysctlComments(config),
          `lvs_sync_daemon ${unsupported.formatName(syncInterface, 'sync.interface')} ${daemon}`,
        ]
      : []),
  ];
}

/** Names the sysctls that decide when a connection is synced. keepalived.conf has no statement for them. */
function listSyncSysctlComments(config: Config): string[] {
  const sysctls = Object.entries(listIpvsSysctls(config)).filter(([key]) =>
    /sync_(refresh_period|threshold)$/.test(key),
  );
  return [
    '# To sync connections as the topology does, set these sysctls in /etc/sysctl.d:',
    ...sysctls.map(([key, value]) => `#   ${key} = ${toSingleLine(value)}`),
  ];
}

function reportClusterSettings(config: Config, secrets: string, unsupported: UnsupportedSettings): void {
  const { directors, instances, metrics, realservers } = config;
  createKeyWriter(TOPOLOGY_KEYWORDS, config, (key) => key, unsupported)();
  unsupported.addIf(metrics.port !== null || metrics.textfile !== null, 'metrics', 'keepalived has no metrics');
  unsupported.addIf(
    new Set(instances.map(({ garp }) => garp.intervalMs)).size > 1,
    'vrrp',
    'keepalived has one `garp.interval` for all instances; the longest one is used',
  );
  for (const host of directors) createKeyWriter(DIRECTOR_KEYWORDS, host, `directors.${host.name}`, unsupported)();
  for (const host of realservers) createKeyWriter(HOST_KEYWORDS, host, `realservers.${host.name}`, unsupported)();
  if (secrets === 'shown') return;
  for (const { name, authentication } of instances)
    unsupported.addIf(
      authentication !== null,
      `vrrp.${name}.authentication`,
      'the password is omitted; use --secrets to include it',
    );
}

/** Returns an empty list if no check has a client certificate or its own CAs. */
function buildSslBlock(
  services: readonly ServiceConfig[],
  includeSecrets: boolean,
  unsupported: UnsupportedSettings,
): ConfNode[] {
  const uses = services.flatMap(({ name, realservers }) =>
    realservers
      .flatMap(({ checks }) => checks.filter((check) => check.kind === 'https'))
      .map(({ ca, clientCertificate: client }) => ({ path: `services.${name}.checks`, ca, client })),
  );
  const chosen = uses.find(({ client }) => client !== undefined) ?? uses.find(({ ca }) => ca !== undefined);
  if (chosen === undefined) return [];
  const { path, ca, client } = chosen;
  for (const use of uses)
    unsupported.addIf(
      JSON.stringify([use.ca, use.client]) !== JSON.stringify([ca, client]),
      use.path,
      `keepalived has one \`ca\` and \`client_certificate\` for all HTTPS checks; those of the first such check in ${path} are used`,
    );
  const password = client?.password?.value ?? null;
  unsupported.addIf(
    password !== null && !includeSecrets,
    path,
    'the password of the client certificate is omitted; use --secrets to include it',
  );
  const lines = [
    ...unsupported.formatWord('ca', ca ?? null, path),
    ...unsupported.formatWord('certificate', client?.cert ?? null, path),
    ...unsupported.formatWord('key', client?.key ?? null, path),
    ...unsupported.formatWord('password', includeSecrets ? password : null, path),
  ];
  return [['SSL', lines]];
}
