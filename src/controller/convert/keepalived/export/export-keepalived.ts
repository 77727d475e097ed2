/**
 * A topology as the keepalived.conf of each director: the way out. What it cannot say is told with its path in the topology. Made
 * for keepalived 2.2 and later; `lvsctl import` reads it back. Pure.
 */
import type { Config } from '../../../../model/config/config.ts';
import { confText, seconds, type Written, when } from './conf-syntax.ts';
import { Telling, type Untold } from './unsupported-settings.ts';
import { serviceBlocks } from './virtual-server-blocks.ts';
import { groupBlock, instanceBlock, scriptBlock } from './vrrp-blocks.ts';

export interface Exported {
  readonly files: readonly { readonly director: string; readonly text: string }[];
  readonly untold: readonly Untold[];
}

/**
 * @param config with secrets resolved where they are to be shown
 * @param secrets whether passwords stand in the files
 */
export function exportKeepalived(config: Config, secrets: 'shown' | 'left out'): Exported {
  const telling = new Telling();
  tellWhole(config, secrets, telling);
  const files = config.directors.map(({ name }) => ({
    director: name,
    text: confText(directorBlocks(config, name, secrets === 'shown', telling)),
  }));
  return { files, untold: telling.all };
}

function directorBlocks(config: Config, director: string, isShown: boolean, telling: Telling): readonly Written[] {
  const { instances, scripts, syncGroups, services } = config;
  const own = instances.flatMap((instance) => {
    const speaker = instance.speakers.find((one) => one.director === director);
    return speaker === undefined ? [] : [{ instance, speaker }];
  });
  const names = new Set(own.map(({ instance }) => instance.name));
  const tracked = new Set(own.flatMap(({ instance }) => instance.track.scripts.map(({ name }) => name)));
  return [
    ['global_defs', globalLines(config, director)],
    ...scripts.filter(({ name }) => tracked.has(name)).map((one) => scriptBlock(one, telling)),
    ...syncGroups.filter(({ members }) => members.some((one) => names.has(one))).map((one) => groupBlock(one, telling)),
    ...own.map(({ instance, speaker }) => {
      const pass = isShown ? (instance.authentication?.pass.value ?? null) : null;
      return instanceBlock(instance, speaker, pass, telling);
    }),
    ...services.flatMap((one) => serviceBlocks(one, telling)),
  ];
}

/** Without a vrrp_instance both sync daemons run, as lvsctl has it. */
function globalLines({ sync, ipvs, directors, services, instances }: Config, director: string): readonly Written[] {
  const { tcp, tcpFin, udp } = ipvs.timeoutsMs;
  const timeouts = [
    ...(tcp === null ? [] : [`tcp ${seconds(tcp)}`]),
    ...(tcpFin === null ? [] : [`tcpfin ${seconds(tcpFin)}`]),
    ...(udp === null ? [] : [`udp ${seconds(udp)}`]),
  ];
  const on = sync.interface ?? directors.find(({ name }) => name === director)?.dips.at(-1)?.interface;
  const gap = Math.max(0, ...instances.map(({ garp }) => garp.intervalMs));
  const daemon = `id ${sync.id} maxlen ${sync.maxlen} port ${sync.port} ttl ${sync.ttl} group ${sync.group}`;
  return [
    `router_id ${director}`,
    'enable_script_security',
    ...when(gap > 0, `vrrp_garp_interval ${seconds(gap)}`),
    ...when(ipvs.onStart === 'flush', 'lvs_flush'),
    ...when(ipvs.onStop === 'flush', 'lvs_flush_on_stop'),
    ...when(timeouts.length > 0, `lvs_timeouts ${timeouts.join(' ')}`),
    ...when(
      sync.enabled && on !== undefined && services.length > 0 && directors.length > 1,
      `lvs_sync_daemon ${on} ${daemon}`,
    ),
  ];
}

function tellWhole({ alerts, directors, instances }: Config, secrets: string, telling: Telling): void {
  telling.sayIf(alerts.smtp !== null, 'alerts.smtp', 'write smtp_server and notification_email by hand');
  telling.sayIf(alerts.webhook !== null, 'alerts.webhook', 'keepalived calls no webhook: a notify command may');
  for (const { name, vips } of directors)
    telling.sayIf(vips.length > 0, `directors.${name}.vips`, 'addresses without VRRP are for the system to set');
  if (secrets === 'shown') return;
  for (const { name, authentication } of instances)
    telling.sayIf(
      authentication !== null,
      `vrrp.${name}.authentication`,
      'the password is left out (--secrets has it)',
    );
}
