/** A service as `virtual_server`s: one a port, for a real_server of keepalived has one port. */

import { familyOf, hostPrefix } from '../../../../model/address.ts';
import type { DestinationConfig, Listener, ServiceConfig } from '../../../../model/config/virtual-service.ts';
import { dotted } from '../../ipvsadm-rules.ts';
import { usualName } from '../service-name.ts';
import { checkerBlock, timingLines } from './checker-blocks.ts';
import { seconds, type Written, when, word } from './conf-syntax.ts';
import type { Telling } from './unsupported-settings.ts';

export function serviceBlocks(service: ServiceConfig, telling: Telling): readonly Written[] {
  tellService(service, telling);
  const { name, listen, mark } = service;
  if (mark !== null) {
    telling.say(`services.${name}.fwmark`, `keepalived marks no packets; mark those to ${listen.map(text).join(', ')}`);
    return [serverBlock(`fwmark ${mark}`, service, listen[0], telling)];
  }
  const ports = Map.groupBy(listen, ({ port, protocol }) => `${port}/${protocol}`);
  telling.sayIf(
    ports.size > 1,
    `services.${name}.listen`,
    'keepalived has one virtual_server a port, each with its checks',
  );
  return [...ports.values()].flatMap((some, index) => {
    const [first] = some;
    if (first === undefined) return [];
    const own = index === 0 ? name : `${name}-${first.port}-${first.protocol}`;
    if (some.length === 1 && usualName(first.port, first.protocol) === own)
      return [serverBlock(`${first.address} ${first.port}`, service, first, telling)];
    const group: Written = [`virtual_server_group ${word(own)}`, some.map(({ address, port }) => `${address} ${port}`)];
    return [group, serverBlock(`group ${word(own)}`, service, first, telling)];
  });
}

function text({ address, port, protocol }: Listener): string {
  return `${address} ${protocol}/${port}`;
}

function serverBlock(head: string, service: ServiceConfig, listener: Listener | undefined, telling: Telling): Written {
  const { name, realservers, quorum, notify, onFail, start } = service;
  const timing = realservers.flatMap(({ checks }) => checks)[0]?.timing ?? null;
  const path = `services.${name}`;
  return [
    `virtual_server ${head}`,
    [
      ...(timing === null ? [] : timingLines(timing)),
      ...schedulerLines(service),
      `lvs_method ${methodText(service)}`,
      ...when(service.mark === null, `protocol ${(listener?.protocol ?? 'tcp').toUpperCase()}`),
      ...persistenceLines(service),
      ...when(service.onePacket, 'ops'),
      ...when(start === 'down', 'alpha'),
      ...when(quorum.onStop === 'down', 'omega'),
      ...when(onFail.action === 'quiesce', 'inhibit_on_failure'),
      `quorum ${quorum.weight}`,
      ...when(quorum.hysteresis > 0, `hysteresis ${quorum.hysteresis}`),
      ...telling.command('quorum_up', quorum.up, word(notify.user), `${path}.quorum.up`),
      ...telling.command('quorum_down', quorum.down, word(notify.user), `${path}.quorum.down`),
      ...sorryLines(service, listener),
      ...realservers.map((one) => destinationBlock(one, service, listener, telling)),
    ],
  ];
}

function schedulerLines({ scheduler, schedulerPort, schedulerFallback }: ServiceConfig): readonly Written[] {
  return [
    `lvs_sched ${scheduler}`,
    ...when(schedulerPort, `${scheduler}-port`),
    ...when(schedulerFallback, `${scheduler}-fallback`),
  ];
}

function methodText({ mode, tunnel }: ServiceConfig): string {
  if (mode !== 'tun') return mode.toUpperCase();
  if (tunnel.type === 'ipip') return 'TUN';
  const port = tunnel.type === 'gue' ? ` port ${tunnel.port}` : '';
  return `TUN type ${tunnel.type}${port} ${tunnel.checksum ? 'csum' : 'nocsum'}`;
}

function persistenceLines({ persistence, listen: [first] }: ServiceConfig): string[] {
  if (persistence === null) return [];
  const { timeoutMs, netmask } = persistence;
  const whole = first === undefined ? 32 : hostPrefix(first.address);
  const isV6 = first !== undefined && familyOf(first.address) === 6;
  const mask = isV6 ? String(netmask) : dotted(netmask);
  return [
    `persistence_timeout ${seconds(timeoutMs)}`,
    ...(netmask === whole ? [] : [`persistence_granularity ${mask}`]),
  ];
}

function sorryLines({ sorry, mode }: ServiceConfig, listener: Listener | undefined): readonly Written[] {
  if (sorry === null) return [];
  const port = listener?.port ?? 0;
  if (sorry.kind === 'local')
    return [`sorry_server ${listener !== undefined && familyOf(listener.address) === 6 ? '::1' : '127.0.0.1'} ${port}`];
  return [
    `sorry_server ${sorry.address} ${sorry.port ?? port}`,
    ...when(sorry.quiesce, 'sorry_server_inhibit'),
    ...when(sorry.mode !== mode, `sorry_server_lvs_method ${sorry.mode.toUpperCase()}`),
  ];
}

function destinationBlock(
  { name: realserver, address, weight, checks, upperThreshold, lowerThreshold, ...own }: DestinationConfig,
  { name, notify, mark, realservers }: ServiceConfig,
  listener: Listener | undefined,
  telling: Telling,
): Written {
  const port = own.port ?? (mark === null ? (listener?.port ?? 0) : 0);
  const path = `services.${name}`;
  const timing = realservers.flatMap((one) => one.checks)[0]?.timing;
  return [
    `real_server ${address} ${port}`,
    [
      `# ${realserver}`,
      `weight ${weight}`,
      ...when(upperThreshold > 0, `uthreshold ${upperThreshold}`),
      ...when(lowerThreshold > 0, `lthreshold ${lowerThreshold}`),
      ...telling.command('notify_up', notify.up, word(notify.user), `${path}.notify.up`),
      ...telling.command('notify_down', notify.down, word(notify.user), `${path}.notify.down`),
      ...checks.flatMap((check) =>
        timing === undefined ? [] : checkerBlock(check, { timing, port, path: `${path}.checks` }, telling),
      ),
    ],
  ];
}

function tellService(service: ServiceConfig, telling: Telling): void {
  const { name, slowStartMs, onFail, sorry, onlyWhenMaster, drain } = service;
  const path = `services.${name}`;
  telling.sayIf(slowStartMs > 0, `${path}.slow_start`, 'keepalived gives a realserver its whole weight at once');
  telling.sayIf(onFail.afterMs > 0, `${path}.on_fail.after`, 'keepalived acts at once');
  telling.sayIf(onlyWhenMaster, `${path}.only_when_master`, 'keepalived has ha_suspend, which goes by the VIP');
  telling.sayIf(
    drain.persistent === 'wait',
    `${path}.drain`,
    'keepalived drains nothing: it deletes what leaves the file',
  );
  telling.sayIf(
    sorry?.kind === 'host' && sorry.checks.length > 0,
    `${path}.sorry.checks`,
    'keepalived does not check a sorry server',
  );
}
