/** Exports the `vrrp_script`, `vrrp_instance` and `vrrp_sync_group` blocks of one director. */

import { getHostPrefix } from '../../../../model/address.ts';
import type { Config } from '../../../../model/config/config.ts';
import {
  INSTANCE_KEYWORDS,
  NOTIFY_COMMANDS,
  NOTIFY_KEYWORDS,
  SCRIPT_KEYWORDS,
} from '../../../../model/config/keywords/keyword-table.ts';
import type { NotifyConfig } from '../../../../model/config/schema/notify.ts';
import type { VipConfig } from '../../../../model/config/schema/vip.ts';
import { getVirtualInterfaceName } from '../../../../model/config/virtual-mac.ts';
import type {
  InstanceConfig,
  SyncGroupConfig,
  TrackScriptConfig,
  VrrpRouterConfig,
} from '../../../../model/config/vrrp-instance.ts';
import { hasTrackerWith } from '../../../../model/config/vrrp-tracked-objects.ts';
import { formatRoute } from '../../../../model/route.ts';
import { convertScriptWeight } from '../script-weight.ts';
import { type ConfNode, formatSeconds, includeIf, quoteWord } from './conf-syntax.ts';
import { createKeyWriter, type KeyWriter } from './key-writer.ts';
import { buildProcessBlocks } from './track-process-blocks.ts';
import type { UnsupportedSettings } from './unsupported-settings.ts';

/** Returns null if the command cannot be exported. */
export function buildScriptBlock(script: TrackScriptConfig, unsupported: UnsupportedSettings): ConfNode | null {
  const { name, run, weight, reverse } = script;
  const path = `scripts.${name}`;
  const [command] = unsupported.formatCommand('script', run, null, path);
  if (command === undefined) return null;
  const write = createKeyWriter(SCRIPT_KEYWORDS, script, path, unsupported);
  return [
    `vrrp_script ${quoteWord(name)}`,
    [
      command,
      ...write('interval', 'timeout'),
      `weight ${convertScriptWeight(weight, reverse)}${reverse ? ' reverse' : ''}`,
      ...write('rise', 'fall'),
      `user ${unsupported.formatOwner(script, path)}`,
      ...write(),
    ],
  ];
}

export function buildSyncGroupBlock(
  { name, members, notify }: SyncGroupConfig,
  unsupported: UnsupportedSettings,
): ConfNode {
  const path = `sync_groups.${name}.notify`;
  const reason = 'not exported; keepalived has this command only in an instance';
  unsupported.addIf(notify.lowerPriority !== undefined, `${path}.lower_priority`, reason);
  return [
    `vrrp_sync_group ${quoteWord(name)}`,
    [
      ['group', members.map(quoteWord)],
      'sync_group_tracking_weight',
      ...createKeyWriter(NOTIFY_KEYWORDS, notify, path, unsupported)(),
      ...buildNotifyLines({ ...notify, lowerPriority: undefined }, path, unsupported),
    ],
  ];
}

function buildNotifyLines(notify: NotifyConfig, path: string, unsupported: UnsupportedSettings): string[] {
  return NOTIFY_COMMANDS.flatMap(({ key, keyword, name }) =>
    unsupported.formatCommand(keyword, notify[name] ?? null, notify, `${path}.${key}`),
  );
}

/**
 * Builds the `vrrp_instance` block of one director, after the blocks of the processes that it tracks.
 * @param pass the password in plain text, or null to leave it out
 * @param scripts the scripts that the file defines
 */
export function buildInstanceBlocks(
  instance: InstanceConfig,
  router: VrrpRouterConfig,
  pass: string | null,
  scripts: readonly TrackScriptConfig[],
  unsupported: UnsupportedSettings,
): readonly ConfNode[] {
  const { name, version, preempt, advertIntervalMs, notify } = instance;
  const write = createKeyWriter(INSTANCE_KEYWORDS, instance, `vrrp.${name}`, unsupported);
  reportInstanceSettings(instance, write, unsupported);
  const processes = buildProcessBlocks(instance, unsupported);
  const block: ConfNode = [
    `vrrp_instance ${quoteWord(name)}`,
    [
      'state BACKUP',
      `interface ${unsupported.formatName(router.interface, `vrrp.${name}.interface`)}`,
      `virtual_router_id ${instance.vrid}`,
      `priority ${router.priority}`,
      `version ${version}`,
      `advert_int ${formatSeconds(advertIntervalMs)}`,
      ...includeIf(!preempt && router.priority !== 255, 'nopreempt'),
      ...buildPreemptDelayLines(instance, unsupported),
      ...buildTransportLines(instance, router),
      ...buildAuthenticationBlock(instance, pass, unsupported),
      ...includeIf(usesPlainChecksum(instance), '# v3_checksum_as_v2'),
      ...includeIf(instance.virtualMac.enabled, formatUseVmac(instance)),
      ...includeIf(instance.virtualMac.enabled && instance.virtualMac.transmitFrom === 'base', 'vmac_xmit_base'),
      ...write(),
      ...buildTrackBlocks(instance, scripts, unsupported),
      ...includeIf(processes.size > 0, ['track_process', [...processes.keys()]]),
      ...buildAddressBlocks(instance, unsupported),
      ...buildNotifyLines(notify, `vrrp.${name}.notify`, unsupported),
    ],
  ];
  return [...processes.values(), block];
}

/** keepalived's default name is vrrp.VRID for both address families. */
function formatUseVmac(instance: InstanceConfig): string {
  const name = getVirtualInterfaceName(instance);
  return name === `vrrp.${instance.vrid}` ? 'use_vmac' : `use_vmac ${name}`;
}

/**
 * Returns the configuration without the instances that have no advertised VIP, and reports them. keepalived can run such
 * an instance, but `keepalived -t` rejects it.
 */
export function omitInstancesWithoutVips(config: Config, unsupported: UnsupportedSettings): Config {
  const omitted = config.instances.filter(({ vips }) => vips.length === 0).map(({ name }) => name);
  for (const name of omitted)
    unsupported.add(
      `vrrp.${name}`,
      'not exported, because `keepalived -t` rejects an instance without virtual_ipaddress',
    );
  const syncGroups = config.syncGroups.flatMap((group) => {
    const members = group.members.filter((member) => !omitted.includes(member));
    if (members.length >= Math.min(2, group.members.length)) return [{ ...group, members }];
    unsupported.add(`sync_groups.${group.name}`, 'not exported, because fewer than two of its instances are exported');
    return [];
  });
  return { ...config, instances: config.instances.filter(({ name }) => !omitted.includes(name)), syncGroups };
}

const MAX_PREEMPT_DELAY_MS = 1_000_000;

function buildPreemptDelayLines(instance: InstanceConfig, unsupported: UnsupportedSettings): string[] {
  const { name, preempt, preemptDelayMs } = instance;
  if (!preempt || preemptDelayMs === 0) return [];
  if (preemptDelayMs <= MAX_PREEMPT_DELAY_MS) return [`preempt_delay ${formatSeconds(preemptDelayMs)}`];
  const path = `vrrp.${name}.preempt_delay`;
  return [unsupported.formatWholeSeconds('preempt_delay', preemptDelayMs, path, MAX_PREEMPT_DELAY_MS)];
}

function buildAuthenticationBlock(
  { name, authentication }: InstanceConfig,
  pass: string | null,
  unsupported: UnsupportedSettings,
): readonly ConfNode[] {
  if (authentication === null) return [];
  const [line = '# auth_pass PASSWORD'] = unsupported.formatWord('auth_pass', pass, `vrrp.${name}.authentication`);
  return [['authentication', [`auth_type ${authentication.type === 'ah' ? 'AH' : 'PASS'}`, line]]];
}

function buildTransportLines(
  { transport, speakers, foreignPeers, multicastGroup, family }: InstanceConfig,
  router: VrrpRouterConfig,
) {
  const others = speakers.filter((speaker) => speaker !== router).flatMap(({ source }) => source ?? []);
  const source = router.source === null ? [] : [router.source];
  if (transport === 'unicast')
    return [
      ...source.map((address) => `unicast_src_ip ${address}`),
      ['unicast_peer', [...others, ...foreignPeers]] as const,
    ];
  const defaultGroup = family === 4 ? '224.0.0.18' : 'ff02::12';
  return [
    ...source.map((address) => `mcast_src_ip ${address}`),
    ...includeIf(multicastGroup !== defaultGroup, `mcast_dst_ip ${multicastGroup}`),
  ];
}

function buildTrackBlocks(
  { name: instance, track }: InstanceConfig,
  scripts: readonly TrackScriptConfig[],
  unsupported: UnsupportedSettings,
): readonly ConfNode[] {
  const tracked = track.scripts.flatMap(({ name, weight }) => {
    const script = scripts.find((candidate) => candidate.name === name);
    return script === undefined ? [] : [{ name, weight: convertScriptWeight(weight, script.reverse) }];
  });
  const list = (all: readonly { readonly name: string; readonly weight: number }[]) =>
    all.map(({ name, weight }) => `${unsupported.formatName(name, `vrrp.${instance}.track`)} weight ${weight}`);
  return [
    ...includeIf(track.interfaces.length > 0, ['track_interface', list(track.interfaces)]),
    ...includeIf(tracked.length > 0, ['track_script', list(tracked)]),
  ];
}

function buildAddressBlocks(
  { name, vips, extraVips, routes = [] }: InstanceConfig,
  unsupported: UnsupportedSettings,
): readonly ConfNode[] {
  const quoteName = (text: string): string => unsupported.formatName(text, `vrrp.${name}`);
  // `keepalived -t` rejects a tracked route without an interface.
  const routeLines = routes.map(
    (route) =>
      `${formatRoute(route.interface === undefined ? route : { ...route, interface: quoteName(route.interface) })}${route.noTrack || !route.interface ? ' no_track' : ''}`,
  );
  return [
    ['virtual_ipaddress', vips.map((vip) => formatVip(vip, quoteName))],
    ...includeIf(extraVips.length > 0, [
      'virtual_ipaddress_excluded',
      extraVips.map((vip) => formatVip(vip, quoteName)),
    ]),
    ...includeIf(routes.length > 0, ['virtual_routes', routeLines]),
  ];
}

function formatVip(
  { address, prefixLength, interface: interfaceName, label, scope, broadcast, noTrack }: VipConfig,
  quoteName: (text: string) => string,
): string {
  return [
    prefixLength === getHostPrefix(address) ? address : `${address}/${prefixLength}`,
    ...(broadcast === null ? [] : [`brd ${broadcast}`]),
    ...(interfaceName === null ? [] : [`dev ${quoteName(interfaceName)}`]),
    ...(scope === 'global' ? [] : [`scope ${scope}`]),
    ...(label === null ? [] : [`label ${quoteName(label)}`]),
    ...(noTrack ? ['no_track'] : []),
  ].join(' ');
}

function usesPlainChecksum({ version, family, checksum }: InstanceConfig): boolean {
  return version === 3 && family === 4 && checksum === 'plain';
}

function reportInstanceSettings(instance: InstanceConfig, write: KeyWriter, unsupported: UnsupportedSettings): void {
  const { name, garp } = instance;
  const path = `vrrp.${name}`;
  unsupported.addIf(
    usesPlainChecksum(instance),
    `${path}.checksum`,
    'requires keepalived 2.2.8 or later; uncomment v3_checksum_as_v2 in the exported file',
  );
  write('hmac');
  unsupported.addIf(
    garp.count !== garp.again,
    `${path}.garp.again`,
    'keepalived uses the same packet count for both rounds of gratuitous ARP, so `garp.count` is also used for the second round',
  );
  write('track');
  unsupported.addIf(
    hasTrackerWith('onFail', instance),
    `${path}.track`,
    'keepalived has no `on_fail: hand_over`; a tracker that is down causes FAULT, even on the last director',
  );
  unsupported.addIf(
    hasTrackerWith('role', instance),
    `${path}.track`,
    'keepalived has no `role: true`; a director without the role is in FAULT',
  );
}
