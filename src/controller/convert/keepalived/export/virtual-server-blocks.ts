/** Exports a service as one `virtual_server` per port, because a keepalived real_server has only one port. */

import { formatPorts } from '../../../../model/address.ts';
import { listFtpPorts } from '../../../../model/config/ftp-helper.ts';
import { REALSERVER_KEYWORDS, SERVICE_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import type { Listener } from '../../../../model/config/listen-address-schema.ts';
import { getServiceFamily } from '../../../../model/config/listeners.ts';
import { DEFAULT_FAIL_OPEN_SHARE } from '../../../../model/config/schema/virtual-service.ts';
import type { DestinationConfig, ServiceConfig } from '../../../../model/config/virtual-service.ts';
import { listKernelServices, toDestinationId, toIpvsTunnel } from '../../../../model/table/desired-table.ts';
import { buildHealthyTable, removesFailed } from '../../../../model/table/healthy-table.ts';
import { destinationKey } from '../../../../model/table/ipvs.ts';
import { buildSorryDestinations, keepsSorryServer } from '../../../../model/table/sorry-server.ts';
import { formatNetmask } from '../../ipvsadm/format-rules.ts';
import { getDefaultServiceName } from '../service-name.ts';
import { buildCheckerBlock, buildTimingLines } from './checker-blocks.ts';
import { type ConfNode, formatSeconds, includeIf, quoteWord } from './conf-syntax.ts';
import { createKeyWriter } from './key-writer.ts';
import type { UnsupportedSettings } from './unsupported-settings.ts';

export function buildServiceBlocks(service: ServiceConfig, unsupported: UnsupportedSettings): readonly ConfNode[] {
  reportServiceSettings(service, unsupported);
  const { name, listen, mark } = service;
  if (mark !== null) {
    unsupported.addIf(
      service.externalMark === undefined,
      `services.${name}.fwmark`,
      `keepalived does not mark packets; add firewall rules that mark the traffic to ${listen.map(formatListener).join(', ')}`,
    );
    unsupported.addIf(
      service.externalMark !== undefined && listen.length > 0,
      `services.${name}.listen`,
      'not exported; a virtual_server on a firewall mark has no addresses',
    );
    return [buildVirtualServerBlock(`fwmark ${mark}`, service, listen[0], unsupported)];
  }
  const ports = Map.groupBy(listen, ({ port, protocol }) => `${port}/${protocol}`);
  unsupported.addIf(
    ports.size > 1,
    `services.${name}.listen`,
    'exported as one virtual_server per port, each with its own checks',
  );
  return [...ports.values()].flatMap((listeners, index) => {
    const [first] = listeners;
    if (first === undefined) return [];
    const groupName = index === 0 ? name : `${name}-${first.port}-${first.protocol}`;
    if (listeners.length === 1 && getDefaultServiceName(first.port, first.protocol) === groupName)
      return [buildVirtualServerBlock(`${first.address} ${first.port}`, service, first, unsupported)];
    const group: ConfNode = [
      `virtual_server_group ${quoteWord(groupName)}`,
      listeners.map(({ address, port }) => `${address} ${port}`),
    ];
    return [group, buildVirtualServerBlock(`group ${quoteWord(groupName)}`, service, first, unsupported)];
  });
}

function formatListener(listener: Listener): string {
  return `${listener.address} ${listener.protocol}/${formatPorts(listener)}`;
}

function buildVirtualServerBlock(
  head: string,
  service: ServiceConfig,
  listener: Listener | undefined,
  unsupported: UnsupportedSettings,
): ConfNode {
  const { name, realservers, quorum, notify, start } = service;
  const timing = realservers.flatMap(({ checks }) => checks)[0]?.timing ?? null;
  const path = `services.${name}`;
  const write = createKeyWriter(SERVICE_KEYWORDS, service, path, unsupported);
  const own = service.mark === null && listener !== undefined ? { ...service, listen: [listener] } : service;
  const keepsFailed = service.onFail.action === 'quiesce' && !removesFailed(own);
  unsupported.addIf(
    service.sorry?.kind === 'host' && service.sorry.quiesce !== keepsFailed,
    `${path}.sorry.quiesce`,
    'keepalived keeps the realservers at weight 0 beside the sorry server only, and always, if it also keeps a failed one',
  );
  return [
    `virtual_server ${head}`,
    [
      ...(timing === null ? [] : buildTimingLines(timing, null, `${path}.checks`, unsupported)),
      ...buildSchedulerLines(service),
      `lvs_method ${formatMethod(service)}`,
      ...includeIf(service.mark === null, `protocol ${(listener?.protocol ?? 'tcp').toUpperCase()}`),
      ...buildPersistenceLines(service),
      ...write('one_packet'),
      ...includeIf(service.onlyWhenMaster && service.mark === null, 'ha_suspend'),
      ...includeIf(start === 'down', 'alpha'),
      ...write('quorum.on_stop'),
      ...includeIf(keepsFailed, 'inhibit_on_failure'),
      ...write(),
      ...includeIf(quorum.hysteresis > 0, `hysteresis ${quorum.hysteresis}`),
      ...unsupported.formatCommand('quorum_up', quorum.up, notify, `${path}.quorum.up`),
      ...unsupported.formatCommand('quorum_down', quorum.down, notify, `${path}.quorum.down`),
      ...buildSorryLines(service, service.mark === null ? (listener?.port ?? 0) : 0),
      ...listWeighted(own).map((destination) => buildRealServerBlock(destination, service, listener, unsupported)),
    ],
  ];
}

function buildSchedulerLines({ scheduler, schedulerPort, schedulerFallback }: ServiceConfig): readonly ConfNode[] {
  return [
    `lvs_sched ${scheduler}`,
    ...includeIf(schedulerPort, `${scheduler}-port`),
    ...includeIf(schedulerFallback, `${scheduler}-fallback`),
  ];
}

function formatMethod({ mode, tunnel }: ServiceConfig): string {
  if (mode !== 'tun') return mode.toUpperCase();
  if (tunnel.type === 'ipip') return 'TUN';
  const port = tunnel.type === 'gue' ? ` port ${tunnel.port}` : '';
  return `TUN type ${tunnel.type}${port} ${tunnel.checksum ? 'csum' : 'nocsum'}`;
}

function buildPersistenceLines(service: ServiceConfig): string[] {
  if (service.persistence === null) return [];
  const { timeoutMs, netmask } = service.persistence;
  const isV6 = getServiceFamily(service) === 6;
  const hostBits = isV6 ? 128 : 32;
  const mask = isV6 ? String(netmask) : formatNetmask(netmask);
  return [
    `persistence_timeout ${formatSeconds(timeoutMs)}`,
    ...(netmask === hostBits ? [] : [`persistence_granularity ${mask}`]),
  ];
}

function buildSorryLines(service: ServiceConfig, listenerPort: number): readonly ConfNode[] {
  return buildSorryDestinations(service, listenerPort, toIpvsTunnel(service)).flatMap(({ address, port, forward }) => [
    `sorry_server ${address} ${port}`,
    ...includeIf(forward !== service.mode, `sorry_server_lvs_method ${forward.toUpperCase()}`),
    ...includeIf(keepsSorryServer(service), 'sorry_server_inhibit'),
  ]);
}

/** Returns the realservers with the weights that the agent gives them while they serve. keepalived has no standbys. */
function listWeighted(service: ServiceConfig): DestinationConfig[] {
  const { oneWriter: _, ...others } = service;
  const realservers = service.realservers.filter(({ standby }) => !standby);
  const [table] = buildHealthyTable({ ...others, realservers, sorry: null });
  const weights = new Map(table?.destinations.map((own) => [destinationKey(own), own.weight]));
  const port = listKernelServices(service)[0]?.port ?? 0;
  return realservers.map((own) => ({
    ...own,
    weight: weights.get(destinationKey(toDestinationId(service, own, port))) ?? 0,
  }));
}

function buildRealServerBlock(
  own: DestinationConfig,
  { name, notify: shared, mark, realservers }: ServiceConfig,
  listener: Listener | undefined,
  unsupported: UnsupportedSettings,
): ConfNode {
  const { name: realserver, address, weight, checks, notify = shared } = own;
  const port = own.port ?? (mark === null ? (listener?.port ?? 0) : 0);
  const path = `services.${name}`;
  const timing = realservers.flatMap((config) => config.checks)[0]?.timing;
  return [
    `real_server ${address} ${port}`,
    [
      `# ${realserver}`,
      `weight ${weight}`,
      ...createKeyWriter(REALSERVER_KEYWORDS, own, `${path}.realservers`, unsupported)(),
      ...unsupported.formatCommand('notify_up', notify.up, notify, `${path}.notify.up`),
      ...unsupported.formatCommand('notify_down', notify.down, notify, `${path}.notify.down`),
      ...checks.flatMap((check) =>
        timing === undefined ? [] : buildCheckerBlock(check, { timing, port, path: `${path}.checks` }, unsupported),
      ),
    ],
  ];
}

function reportServiceSettings(service: ServiceConfig, unsupported: UnsupportedSettings): void {
  const { name, sorry, onlyWhenMaster, drain, failOpenShare } = service;
  const path = `services.${name}`;
  const report = createKeyWriter(SERVICE_KEYWORDS, service, path, unsupported);
  // The default value of `fail_open` is reported as unsupported only if the service has a sorry server. Otherwise,
  // every export would fail.
  unsupported.addIf(
    failOpenShare < 1 && (failOpenShare !== DEFAULT_FAIL_OPEN_SHARE || sorry !== null),
    `${path}.fail_open`,
    'not supported; keepalived takes every failing realserver out of service, like `fail_open: false`',
  );
  report('source_nat');
  unsupported.addIf(
    listFtpPorts(service).length > 0,
    `${path}.ftp`,
    `keepalived does not load the FTP helper; load the module ip_vs_ftp with ports=${listFtpPorts(service).join()}`,
  );
  report('slow_start', 'on_fail');
  unsupported.addIf(
    service.oneWriter === true,
    `${path}.one_writer`,
    'not supported; keepalived sends connections to every realserver that passes its checks',
  );
  unsupported.addIf(
    service.onFail.action === 'reset',
    `${path}.on_fail.action`,
    'reset is not supported; keepalived deletes a failed realserver, and its connections hang unless net.ipv4.vs.expire_nodest_conn is 1',
  );
  const standbys = service.realservers.flatMap((own) => (own.standby ? own.name : []));
  unsupported.addIf(
    standbys.length > 0,
    `${path}.realservers.standby`,
    `keepalived has no standbys and no \`fail_back\`, so the export leaves out ${standbys.join(', ')}; a \`sorry_server\` can name one host, without checks`,
  );
  unsupported.addIf(
    onlyWhenMaster,
    `${path}.only_when_master`,
    service.mark === null
      ? 'exported as ha_suspend, which stops the checks on a BACKUP but keeps the IPVS entries'
      : 'not exported; ha_suspend does not work with a firewall mark',
  );
  unsupported.addIf(
    drain.persistent === 'wait' || drain.onTimeout !== undefined,
    `${path}.drain`,
    'keepalived cannot drain; it immediately deletes a realserver that is removed from its configuration',
  );
  unsupported.addIf(
    service.shares !== undefined,
    `${path}.shares`,
    'exported as weights, which give these shares only while all realservers serve; the quorum counts these weights',
  );
  report();
}
