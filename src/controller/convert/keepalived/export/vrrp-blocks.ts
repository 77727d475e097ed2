/** `vrrp_script`, `vrrp_instance` and `vrrp_sync_group` of one director. */

import { hostPrefix } from '../../../../model/address.ts';
import type { VipConfig } from '../../../../model/config/config.ts';
import type {
  InstanceConfig,
  NotifyConfig,
  SpeakerConfig,
  SyncGroupConfig,
  TrackScriptConfig,
} from '../../../../model/config/vrrp-instance.ts';
import { seconds, type Written, when, word } from './conf-syntax.ts';
import type { Telling } from './unsupported-settings.ts';

export function scriptBlock(script: TrackScriptConfig, telling: Telling): Written {
  const { name, run, weight, reverse, start } = script;
  return [
    `vrrp_script ${word(name)}`,
    [
      ...telling.command('script', run, null, `scripts.${name}.run`),
      `interval ${seconds(script.intervalMs)}`,
      `timeout ${seconds(script.timeoutMs)}`,
      `weight ${weight}${reverse ? ' reverse' : ''}`,
      `rise ${script.rise}`,
      `fall ${script.fall}`,
      `user ${word(script.user)}`,
      ...when(start === 'down', 'init_fail'),
    ],
  ];
}

export function groupBlock({ name, members, notify }: SyncGroupConfig, telling: Telling): Written {
  return [
    `vrrp_sync_group ${word(name)}`,
    [['group', members.map(word)], ...notifyLines(notify, `sync_groups.${name}.notify`, telling)],
  ];
}

function notifyLines(notify: NotifyConfig, path: string, telling: Telling): string[] {
  const lines = [
    ['notify_master', 'master'],
    ['notify_backup', 'backup'],
    ['notify_fault', 'fault'],
    ['notify_stop', 'stop'],
    ['notify', 'any'],
  ] as const;
  return lines.flatMap(([keyword, key]) => telling.command(keyword, notify[key], word(notify.user), `${path}.${key}`));
}

/** @param pass the password in plain text; null: it is not to be shown */
export function instanceBlock(
  instance: InstanceConfig,
  own: SpeakerConfig,
  pass: string | null,
  telling: Telling,
): Written {
  const { name, version, preempt, advertIntervalMs } = instance;
  tellInstance(instance, telling);
  return [
    `vrrp_instance ${word(name)}`,
    [
      'state BACKUP',
      `interface ${own.interface}`,
      `virtual_router_id ${instance.vrid}`,
      `priority ${own.priority}`,
      `version ${version}`,
      `advert_int ${seconds(advertIntervalMs)}`,
      ...when(!preempt && own.priority !== 255, 'nopreempt'),
      ...when(preempt && instance.preemptDelayMs > 0, `preempt_delay ${seconds(instance.preemptDelayMs)}`),
      ...speechLines(instance, own),
      ...when(instance.authentication !== null, [
        'authentication',
        ['auth_type PASS', pass === null ? '# auth_pass PASSWORD' : `auth_pass ${word(pass)}`],
      ]),
      ...when(isPlain(instance), '# v3_checksum_as_v2'),
      ...when(instance.virtualMac.enabled, `use_vmac`),
      ...when(instance.virtualMac.enabled && instance.virtualMac.transmitFrom === 'base', 'vmac_xmit_base'),
      ...garpLines(instance),
      ...trackBlocks(instance),
      ...addressBlocks(instance),
      ...notifyLines(instance.notify, `vrrp.${name}.notify`, telling),
    ],
  ];
}

function speechLines(
  { transport, speakers, foreignPeers, multicastGroup, family }: InstanceConfig,
  own: SpeakerConfig,
) {
  const others = speakers.filter((one) => one !== own).flatMap(({ source }) => source ?? []);
  const source = own.source === null ? [] : [own.source];
  if (transport === 'unicast')
    return [...source.map((one) => `unicast_src_ip ${one}`), ['unicast_peer', [...others, ...foreignPeers]] as const];
  const usual = family === 4 ? '224.0.0.18' : 'ff02::12';
  return [
    ...source.map((one) => `mcast_src_ip ${one}`),
    ...when(multicastGroup !== usual, `mcast_dst_ip ${multicastGroup}`),
  ];
}

function garpLines({ garp }: InstanceConfig): string[] {
  return [
    `garp_master_delay ${seconds(garp.againAfterMs)}`,
    `garp_master_repeat ${garp.count}`,
    `garp_master_refresh ${seconds(garp.refreshMs)}`,
    `garp_master_refresh_repeat ${garp.refreshCount}`,
    `garp_lower_prio_delay ${seconds(garp.lowerPriority.afterMs)}`,
    `garp_lower_prio_repeat ${garp.lowerPriority.count}`,
  ];
}

function trackBlocks({ track }: InstanceConfig): readonly Written[] {
  const list = (all: readonly { readonly name: string; readonly weight: number }[]) =>
    all.map(({ name, weight }) => `${word(name)} weight ${weight}`);
  return [
    ...when(track.interfaces.length > 0, ['track_interface', list(track.interfaces)]),
    ...when(track.scripts.length > 0, ['track_script', list(track.scripts)]),
  ];
}

function addressBlocks({ vips, extraVips }: InstanceConfig): readonly Written[] {
  return [
    ['virtual_ipaddress', vips.map(vipLine)],
    ...when(extraVips.length > 0, ['virtual_ipaddress_excluded', extraVips.map(vipLine)]),
  ];
}

function vipLine({ address, prefixLength, interface: on, label, scope, broadcast }: VipConfig): string {
  return [
    prefixLength === hostPrefix(address) ? address : `${address}/${prefixLength}`,
    ...(broadcast === null ? [] : [`brd ${broadcast}`]),
    ...(on === null ? [] : [`dev ${on}`]),
    ...(scope === 'global' ? [] : [`scope ${scope}`]),
    ...(label === null ? [] : [`label ${word(label)}`]),
  ].join(' ');
}

const BY_EXISTENCE = 'a file counts by its existence in lvsctl, by the number in it in keepalived (track_file)';

function isPlain({ version, family, checksum }: InstanceConfig): boolean {
  return version === 3 && family === 4 && checksum === 'plain';
}

function tellInstance(instance: InstanceConfig, telling: Telling): void {
  const { name, garp, track, hmac, authentication, version } = instance;
  const path = `vrrp.${name}`;
  telling.sayIf(
    isPlain(instance),
    `${path}.checksum`,
    'keepalived 2.2.8 and later have v3_checksum_as_v2: take the # away',
  );
  telling.sayIf(hmac !== null, `${path}.hmac`, 'keepalived signs (auth_hmac) from 2.4.2 on; adverts go out unsigned');
  telling.sayIf(authentication !== null && version === 3, `${path}.authentication`, 'version 3 has none');
  telling.sayIf(garp.count !== garp.again, `${path}.garp.again`, 'keepalived has one number for both rounds');
  telling.sayIf(track.services.length > 0, `${path}.track.services`, 'keepalived tracks no services');
  telling.sayIf(track.files.length > 0, `${path}.track.files`, BY_EXISTENCE);
}
