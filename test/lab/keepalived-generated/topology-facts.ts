/** Lists what the agent would do with a topology on the director lb1, in the words of keepalived-facts.ts. */

import { updateQuorum } from '../../../src/agent/checks/health/quorum.ts';
import { formatNetmask } from '../../../src/controller/convert/ipvsadm/format-rules.ts';
import { applySyncGroupSettings, findOtherGroupMembers } from '../../../src/model/config/sync-group.ts';
import { getDestinationLabel } from '../../../src/model/destination-label.ts';
import { buildDesiredTable, DEFAULT_POLICY } from '../../../src/model/table/desired-table.ts';

export function listTopologyFacts(config): string[] {
  const { sync, ipvs, syncGroups } = config;
  const { tcp, tcpFin, udp } = ipvs.timeoutsMs;
  return [
    ...config.services.flatMap((service) => [...listTable(service), ...listService(service)]),
    ...config.instances.flatMap((instance) => listInstance(applySyncGroupSettings(config, instance), config)),
    ...syncGroups.flatMap(({ name, members, notify }) => [
      `group ${members.toSorted()}`,
      ...listCommands(notify, name),
    ]),
    ...config.scripts.map(
      ({ name, intervalMs, timeoutMs, rise, fall, user }) =>
        `script ${name} ${[intervalMs / 1000, timeoutMs / 1000, rise, fall]} as ${user}`,
    ),
    `timeouts ${[tcp ?? 900_000, tcpFin ?? 120_000, udp ?? 300_000].map((ms) => ms / 1000)}`,
    ...(sync.unmanagedPeers ? [`sync ${sync.interface} id ${sync.id} port ${sync.port} ttl ${sync.ttl}`] : []),
  ];
}

/** With `alpha`, keepalived starts as if the checks had failed, so the agent's table for that state is compared. */
function listTable(service) {
  const isUp = ({ checks }) => checks.length === 0 || service.start === 'up';
  const getHealth = (_service, label) => {
    const server = service.realservers.find((candidate) => getDestinationLabel(service, candidate) === label);
    return { verdict: isUp(server) ? 'up' : 'down', forMs: 0 };
  };
  const alive = service.realservers.filter(isUp).reduce((sum, { weight }) => sum + weight, 0);
  const before = service.realservers.every(isUp) ? 'unknown' : 'down';
  const isSorryActive =
    service.sorry !== null && updateQuorum(before, { alive, undecided: 0 }, service.quorum) === 'down';
  const policy = () => ({ ...DEFAULT_POLICY, isSorryActive });
  const table = buildDesiredTable({ services: [service] }, { getHealth, policy, overrides: [], wallMs: 0 });
  return table.flatMap(({ service: entry, destinations }) => {
    const { id } = entry;
    const name = id.kind === 'mark' ? `-f ${id.mark}` : `-${id.protocol[0]} ${id.address}:${id.port}`;
    return [
      `service ${name} ${formatSettings(entry)}`,
      ...destinations.flatMap((found) => formatDestination(name, found)),
    ];
  });
}

function formatSettings({ scheduler, persistence, onePacket, schedulerFallback, schedulerPort }) {
  const flags = [schedulerFallback && `${scheduler}-fallback`, schedulerPort && `${scheduler}-port`].filter(Boolean);
  return [
    `-s ${scheduler}`,
    persistence && `-p ${persistence.timeoutMs / 1000}`,
    persistence?.prefixLength < 32 && `-M ${formatNetmask(persistence.prefixLength)}`,
    onePacket && '-o',
    flags.length > 0 && `-b ${flags}`,
  ]
    .filter(Boolean)
    .join(' ');
}

function formatDestination(service, { address, port, forward, weight, upperThreshold, lowerThreshold, tunnel }) {
  const name = `${service} -r ${address}:${port}`;
  const options = [
    tunnel?.type === 'gue' && `--tun-type gue --tun-port ${tunnel.port}`,
    tunnel?.type === 'gre' && '--tun-type gre',
    tunnel && tunnel.type !== 'ipip' && (tunnel.checksum !== 'none' ? '--tun-csum' : '--tun-nocsum'),
  ].filter(Boolean);
  return [
    ['server', name, { nat: '-m', dr: '-g', tun: '-i' }[forward], `-w ${weight}`, ...options].join(' '),
    ...(upperThreshold > 0 ? [`thresholds ${name} ${upperThreshold} ${lowerThreshold}`] : []),
  ];
}

function formatCommand(run, { user }, subject) {
  if (run == null) return [];
  const [owner, words] = run[0] === 'runuser' ? [run[2], run.slice(4)] : [user, run];
  return [`command ${words.join(' ').replace(/^(\/usr)?\/bin\//, '')} as ${owner} ${subject}`];
}

function listService(service) {
  const { realservers, quorum, sorry, notify } = service;
  const hosts = [...new Set(realservers.map(({ address }) => address))].sort();
  return [
    ...(quorum.weight > 1 ? [`quorum ${hosts} ${quorum.weight} ${quorum.hysteresis}`] : []),
    ...(service.onlyWhenMaster ? [`suspend ${hosts}`] : []),
    ...(sorry === null ? [] : [`sorry ${sorry.address}`]),
    ...formatCommand(quorum.down, notify, 'without quorum'),
    ...realservers.flatMap((server) => [
      ...formatCommand((server.notify ?? notify).down, server.notify ?? notify, `for ${server.address}`),
      ...server.checks.map((check) => `check ${server.address} ${describeCheck(check, server, service)}`),
    ]),
  ];
}

const KINDS = { tcp: 'TCP', http: 'HTTP', https: 'SSL', smtp: 'SMTP', dns: 'DNS', script: 'MISC' };

function describeCheck(check, server, service) {
  const { kind, target, timing } = check;
  const port = target.port ?? (server.port || service.listen[0]?.port);
  const common = [
    KINDS[kind],
    `to ${kind === 'script' ? undefined : `${target.address ?? server.address}:${port}`}`,
    `from ${target.from?.address} mark ${target.mark ?? 0}`,
    `every ${timing.intervalMs} timeout ${timing.timeoutMs}`,
    `retries ${timing.retries}${timing.retries > 0 ? ` after ${timing.retryDelayMs}` : ''}`,
    `start ${service.start} ${service.onFail.action}`,
  ].join(' ');
  if (kind === 'script') return `${common} ${check.setsWeight} as ${check.user}`;
  if (kind === 'smtp') return `${common} ${check.helo}`;
  if (kind === 'dns') return `${common} ${check.type} ${check.name}`;
  if (kind === 'tcp') return common;
  return `${common} ${check.path} ${check.host ?? undefined} ${formatStatuses(check.status)} ${check.md5 ?? undefined}`;
}

/** Joins overlapping ranges, as keepalived's dump does. */
function formatStatuses(ranges) {
  const has = (code) => ranges.some(([min, max]) => code >= min && code <= max);
  const codes = Array.from({ length: 500 }, (_, index) => index + 100).filter(has);
  const ends = codes.filter((code) => !has(code + 1));
  return codes
    .filter((code) => !has(code - 1))
    .map((min, index) => (min === ends[index] ? min : `${min}-${ends[index]}`));
}

function listCommands(notify, name) {
  return [
    ...formatCommand(notify.any, notify, `for any of ${notify.name ?? name}`),
    ...formatCommand(notify.master, notify, `for master of ${name}`),
    ...formatCommand(notify.lowerPriority, notify, `for lower of ${name}`),
  ];
}

function listInstance(instance, config) {
  const { scripts } = config;
  const members = [instance, ...findOtherGroupMembers(config, instance)];
  const { name, garp, track, authentication } = instance;
  const [{ priority, source }] = instance.speakers;
  const vips = instance.vips.map(({ address, prefixLength, broadcast, scope, label }) =>
    [
      prefixLength === 32 ? address : `${address}/${prefixLength}`,
      broadcast && `brd ${broadcast}`,
      scope !== 'global' && `scope ${scope}`,
      label && `label ${label}`,
    ]
      .filter(Boolean)
      .join(' '),
  );
  const rounds = [garp.againAfterMs / 1000, garp.count, garp.refreshMs / 1000, garp.refreshCount];
  const auth = authentication?.type === 'ah' ? 'IPSEC_AH undefined' : `SIMPLE_PASSWORD ${authentication?.pass.value}`;
  // The topology negates the weight of a reversed tracker.
  const tracker = (subject, weight, isReversed) =>
    `track ${name} ${subject} weight ${isReversed ? `${-weight} reverse` : weight}`;
  return [
    `vrid ${name} ${instance.vrid}`,
    `version ${name} ${instance.version}`,
    `priority ${name} ${priority}`,
    `interval ${name} ${instance.advertIntervalMs}`,
    `preempt ${name} ${instance.preempt || members.every(({ speakers }) => speakers[0].priority === 255) ? `after ${instance.preemptDelayMs}` : 'never'}`,
    `source ${name} ${source} to ${instance.foreignPeers.toSorted()}`,
    `vips ${name} ${vips.sort()}`,
    ...(instance.transport === 'multicast' ? [`multicast ${name} ${instance.multicastGroup}`] : []),
    `auth ${name} ${authentication === null ? 'none undefined' : auth}`,
    `garp ${name} ${[...rounds, garp.lowerPriority.afterMs / 1000, garp.lowerPriority.count]}`,
    `answer ${name} ${instance.answerLowerPriority ?? true}`,
    ...listCommands(instance.notify, name),
    // keepalived's dump does not tell a tracker of eth0 with weight 0 from the instance's own interface.
    ...track.interfaces
      .filter((found) => found.name !== 'eth0' || found.weight !== 0)
      .map((found) => tracker(found.name, found.weight, false)),
    ...track.scripts.map((found) =>
      tracker(found.name, found.weight, scripts.find((one) => one.name === found.name).reverse),
    ),
    ...(track.processes ?? []).map((found) =>
      tracker(`${found.name} ${[found.quorum, found.quorumMax, found.delayMs]}`, found.weight, found.reverse),
    ),
  ];
}
