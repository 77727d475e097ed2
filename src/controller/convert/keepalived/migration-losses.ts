/** Lists what keepalived does on a director today and lvs-agent would not do with a topology. */

import { type Address, formatEndpoint, getHostPrefix, isInNetwork, parseAddress } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { toSettings } from '../../../model/config/describe/setting.ts';
import { NOTIFY_COMMANDS } from '../../../model/config/keywords/keyword-table.ts';
import type { NotifyConfig } from '../../../model/config/schema/notify.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import type { MarkRule } from '../../../model/firewall/mark-rules.ts';
import { MAIN_TABLE, type RouteConfig } from '../../../model/route.ts';
import { type Entry, toPlainValue } from '../editable-yaml-tree.ts';
import { compareIpvsTables } from '../ipvsadm/compare-tables.ts';
import type { KeepalivedDestination } from './import/destinations.ts';
import type { DirectorImport } from './import/import-keepalived.ts';
import { formatImportNote, formatOrigin } from './import/import-notes.ts';
import type { KeepalivedConfig } from './import/keepalived-config.ts';
import type { KeepalivedService } from './import/keepalived-service.ts';
import type { KeepalivedInstance } from './import/vrrp-instance-block.ts';
import { findService, listKeepalivedKeys } from './service-keys.ts';

export interface Loss {
  /** The name by which `--accept-loss` accepts the loss: a keepalived keyword, or `ipvs-table`. */
  readonly name: string;
  readonly message: string;
}

export function listLosses(config: Config, director: string, { keepalived, table, notes }: DirectorImport): Loss[] {
  return [
    ...notes
      .filter(({ kind, code }) => kind === 'lost' && code === undefined)
      .map((note) => ({ name: /\w+/.exec(note.what)?.[0] ?? 'statement', message: formatImportNote(note) })),
    ...keepalived.instances.flatMap((instance) => listInstanceLosses(config, director, instance)),
    ...keepalived.groups.flatMap(({ name, members, notify }) => {
      const ours = keepalived.instances
        .filter((instance) => members.includes(instance.name))
        .flatMap((instance) => findInstance(config, director, instance)?.name ?? []);
      const group = config.syncGroups.find((candidate) => ours.every((member) => candidate.members.includes(member)));
      if (group !== undefined)
        return [...listNotifyLosses(notify, group.notify), ...listNameLosses(name, notify, group)];
      const message = `no sync group of the topology has all members of vrrp_sync_group ${name}`;
      return ours.length > 1 ? [{ name: 'vrrp_sync_group', message }] : listNotifyLosses(notify, null);
    }),
    ...keepalived.services.flatMap((service) => listServiceLosses(config, service)),
    ...compareIpvsTables(table, config).map(({ subject, description }) => ({
      name: 'ipvs-table',
      message: `${subject}: ${description}`,
    })),
  ];
}

/** The agent's iptables chain and nftables table, which `migrate --back` removes. */
const AGENT_RULE = /^(-A LVS-AGENT |table inet lvs_agent,)/;

/** Lists what keepalived relies on and no longer finds when it is started again. */
export function listLossesOnReturn(config: Config, { services }: KeepalivedConfig, rules: readonly MarkRule[]): Loss[] {
  return services.flatMap((service) => {
    const ours = config.services.find(
      ({ mark, externalMark }) => mark !== null && mark === service.mark && !externalMark,
    );
    if (ours === undefined || rules.some(({ mark, text }) => mark === service.mark && !AGENT_RULE.test(text)))
      return [];
    const description = `only lvs-agent sets the mark ${service.mark} of ${ours.name}, so keepalived would get no packets; add your firewall rules again`;
    return [createLoss('fwmark', service, description)];
  });
}

function findInstance({ instances }: Config, director: string, wanted: KeepalivedInstance): InstanceConfig | undefined {
  const matches = instances.filter(({ vrid, family }) => vrid === wanted.vrid && family === wanted.family);
  const isOnInterface = ({ speakers }: InstanceConfig): boolean =>
    speakers.some((speaker) => speaker.director === director && speaker.interface === wanted.interface);
  return matches.find(isOnInterface) ?? matches[0];
}

function listEntries(entries: readonly Entry[], key: string): readonly Entry[] {
  const draft = entries.find((found) => found.key === key)?.draft;
  return draft?.kind === 'map' ? draft.entries : [];
}

function createLoss(name: string, { at }: Pick<Entry, 'at'>, description: string): Loss {
  return { name, message: `${at === null ? '' : `${formatOrigin(at)}: `}${description}` };
}

/** Compares numbers and not commands, because a user may have renamed or rewritten a tracker after the import. */
function listInstanceLosses(config: Config, director: string, instance: KeepalivedInstance): Loss[] {
  const ours = findInstance(config, director, instance);
  if (ours === undefined) return [];
  const { interfaces, scripts, processes = [] } = ours.track;
  const lists = new Map<string, readonly [keyword: string, noun: string, after: number]>([
    ['interfaces', ['track_interface', 'tracked interfaces', interfaces.length]],
    ['scripts', ['track_script', 'tracked scripts', scripts.length]],
    ['processes', ['track_process', 'tracked processes', processes.length]],
  ]);
  const shorter = listEntries(instance.shared, 'track').flatMap((found) => {
    const counterpart = lists.get(found.key);
    if (counterpart === undefined || found.draft.kind !== 'list') return [];
    const [[keyword, noun, after], before] = [counterpart, found.draft.items.length];
    const description = `${ours.name}: the number of ${noun} is ${before} in keepalived, but ${after} in the topology`;
    return after < before ? [createLoss(keyword, found, description)] : [];
  });
  return [
    ...shorter,
    ...listRouteLosses(instance, ours),
    ...listNotifyLosses(instance.shared, ours.notify),
    ...listNameLosses(instance.name, instance.shared, ours),
  ];
}

function listRouteLosses({ shared }: KeepalivedInstance, ours: InstanceConfig): Loss[] {
  const list = shared.find(({ key }) => key === 'routes')?.draft;
  return (list?.kind === 'list' ? list.items : []).flatMap((item) => {
    const route = toPlainValue(item.draft) as Readonly<Record<string, unknown>>;
    if (ours.routes?.some((candidate) => isSameRoute(route, candidate))) return [];
    const description = `${ours.name}: the topology has no route to ${route['destination']} with this gateway, interface and table`;
    return createLoss('virtual_routes', item, description);
  });
}

/** @param imported - a route with the keys of the topology */
function isSameRoute(imported: Readonly<Record<string, unknown>>, ours: RouteConfig): boolean {
  const { destination, via, interface: device = ours.interface, table = MAIN_TABLE } = imported;
  const [host = '', prefix = getHostPrefix(ours.destination)] = String(destination).split('/');
  const network = parseAddress(host);
  return (
    network !== undefined &&
    Number(prefix) === ours.prefixLength &&
    isInNetwork(network, ours.destination, ours.prefixLength) &&
    parseAddress(String(via)) === ours.via &&
    device === ours.interface &&
    // Only the topology's parser knows the numbers of named tables.
    (typeof table !== 'number' || table === (ours.table ?? MAIN_TABLE))
  );
}

function listNotifyLosses(entries: readonly Entry[], ours: NotifyConfig | null): Loss[] {
  return listEntries(entries, 'notify').flatMap((found) => {
    const keyword = NOTIFY_COMMANDS.find(({ key }) => key === found.key)?.keyword;
    if (keyword === undefined || (ours !== null && toSettings(ours).has(found.key))) return [];
    return [createLoss(keyword, found, `the topology has no \`notify.${found.key}\` command`)];
  });
}

/** A script often selects its action by the name in its second argument. */
function listNameLosses(
  before: string,
  entries: readonly Entry[],
  ours: Pick<InstanceConfig, 'name' | 'notify'>,
): Loss[] {
  const command = listEntries(entries, 'notify').find(({ key }) => key === 'any');
  const after = ours.notify.name ?? ours.name;
  if (command === undefined || ours.notify.any === null || after === before) return [];
  return [
    createLoss('notify', command, `the command would get the name ${after} in place of ${before}; set \`notify.name\``),
  ];
}

function listServiceLosses(config: Config, service: KeepalivedService): Loss[] {
  const [key = ''] = listKeepalivedKeys(service);
  const ours = findService(config, key);
  if (ours === undefined) return [];
  const { parts, destinations } = service;
  const commands = listEntries(parts, 'quorum')
    .filter(({ key: event }) => (event === 'up' || event === 'down') && ours.quorum[event] === null)
    .map((found) => createLoss(`quorum_${found.key}`, found, `the topology has no \`quorum.${found.key}\` command`));
  const realservers = destinations.flatMap((destination) => listRealserverLosses(ours, service, destination));
  const sorry = parts.some((found) => found.key === 'sorry') && ours.sorry === null;
  return [
    ...realservers,
    ...commands,
    ...parts
      .filter((found) => found.key === 'only_when_master' && !ours.onlyWhenMaster)
      .map((found) => createLoss('ha_suspend', found, `${ours.name}: the topology has no \`only_when_master\``)),
    ...(sorry ? [createLoss('sorry_server', service, `${ours.name}: the topology has no \`sorry\` server`)] : []),
  ];
}

function listRealserverLosses(
  ours: ServiceConfig,
  { parts, destinations }: KeepalivedService,
  destination: KeepalivedDestination,
): Loss[] {
  const { address, checks, policy } = destination;
  const hasAddress = (other: { readonly address: Address }): boolean => other.address === address;
  const candidates = ours.realservers.filter(hasAddress);
  const port = destination.parts.find(({ key }) => key === 'port')?.draft;
  // The port tells the entries of one host apart.
  const ownPort = port !== undefined && destinations.filter(hasAddress).length > 1 ? toPlainValue(port) : null;
  const counterpart = candidates.find((found) => ownPort === null || (found.port ?? ours.listen[0]?.port) === ownPort);
  const label = ownPort === null ? address : formatEndpoint(address, Number(ownPort));
  if (counterpart === undefined)
    return [createLoss('real_server', destination, `${ours.name}: the topology has no realserver ${label}`)];
  const isUnchecked =
    (checks.length > 0 || parts.some(({ key }) => key === 'checks')) && counterpart.checks.length === 0;
  const notify = counterpart.notify ?? ours.notify;
  const commands = (
    [
      ['up', policy.notifyUp],
      ['down', policy.notifyDown],
    ] as const
  ).flatMap(([event, statement]) =>
    statement === null || notify[event] !== null
      ? []
      : [createLoss(`notify_${event}`, statement, `the topology has no \`notify.${event}\` command for ${label}`)],
  );
  return [
    ...(isUnchecked ? [createLoss('checks', destination, `${ours.name}: the topology does not check ${label}`)] : []),
    ...commands,
  ];
}
