/** Converts an agent's state to Prometheus metrics for `GET /v1/metrics`. Does no I/O. */

import { formatEndpoint } from '../address.ts';
import type {
  AgentState,
  CheckState,
  DestinationState,
  InstanceState,
  PolicyState,
  ServiceState,
} from './agent-state.ts';
import { buildBgpFamilies } from './bgp-metrics.ts';
import { type DirectorView, isRead } from './director-view.ts';
import { buildLoadFamilies } from './load-metrics.ts';
import { buildStateSamples, buildTableFamilies, gauge, type Row } from './metric-tables.ts';
import { listMasterFailures } from './notify-commands.ts';
import type { NotifyState } from './notify-state.ts';
import { formatExposition, type MetricFamily, type Sample } from './prometheus-format.ts';
import { VRRP_STATES } from './vrrp-state.ts';

/**
 * The resource usage of the agent. The metric names do not use the usual `process_` prefix. Such names would collide
 * with node_exporter's own metrics when node_exporter reads the agent's metrics from a text file.
 */
export interface ProcessUsage {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  readonly openFiles: number;
}

/**
 * The maximum number of realserver entries in the IPVS table that get their own metrics. Above this limit, IPVS metrics
 * are summed per service and the `destination` label is empty. The number of Prometheus series never depends on the
 * clients.
 */
export const MAX_DESTINATIONS = 2_000;

export function formatMetrics(state: AgentState, usage?: ProcessUsage): string {
  return formatExposition(buildFamilies(state, usage));
}

/**
 * Formats the metrics of several directors. Each series gets a `director` label. The metric `lvs_director_up` is 0 for
 * directors that did not respond.
 */
export function formatClusterMetrics(views: readonly DirectorView[]): string {
  const families = new Map<string, MetricFamily>();
  const add = (director: string, family: MetricFamily): void => {
    const samples = family.samples.map(({ labels, value }) => ({ labels: { director, ...labels }, value }));
    const before = families.get(family.name)?.samples ?? [];
    families.set(family.name, { ...family, samples: [...before, ...samples] });
  };
  for (const view of views) {
    add(view.director, buildDirectorUpFamily(isRead(view)));
    if (isRead(view)) for (const family of buildFamilies(view.state)) add(view.director, family);
  }
  return formatExposition([...families.values()]);
}

export function buildDirectorUpFamily(isUp: boolean): MetricFamily {
  return gauge('lvs_director_up', '1 if the agent on the director responded, otherwise 0.', [
    { labels: {}, value: Number(isUp) },
  ]);
}

/** Returns every metric of an agent, including those that have no samples in this state. */
export function buildFamilies(fullState: AgentState, usage?: ProcessUsage): MetricFamily[] {
  const state = limitDestinations(fullState);
  const instances = state.vrrp.instances.map((instance) => ({
    item: instance,
    labels: { vrrp_instance: instance.name },
  }));
  const destinations = state.ipvs.services.flatMap((service) =>
    service.destinations.map((destination) => ({
      item: destination,
      labels: buildDestinationLabels(service, destination),
    })),
  );
  const commands = (state.commands ?? []).map((item) => ({ item, labels: { kind: item.kind, name: item.name } }));
  const policies = (state.policies ?? []).map((policy) => ({ item: policy, labels: { service: policy.name } }));
  const peers = (state.exchange?.peers ?? []).map((peer) => ({ item: peer, labels: { peer: peer.director } }));
  return [
    ...buildTableFamilies(PROCESS, usage === undefined ? [] : [{ item: usage, labels: {} }]),
    ...buildTableFamilies(AGENT, [{ item: state, labels: {} }]),
    ...buildAgentFamilies(state),
    ...buildLoadFamilies(state.load),
    ...buildInstanceFamilies(state.vrrp.instances),
    ...buildTableFamilies(INSTANCE, instances),
    ...buildTableFamilies(COMMAND, commands),
    ...buildBgpFamilies(fullState),
    ...buildCheckFamilies(state.checks),
    ...buildTableFamilies(DESTINATION, destinations),
    ...buildTableFamilies(POLICY, policies),
    ...buildTableFamilies(PEER, peers),
  ];
}

// biome-ignore format: a table
const PROCESS: readonly Row<ProcessUsage>[] = [
  ['counter', 'lvs_agent_cpu_seconds_total', 'CPU time used by the agent, excluding the VRRP process.', ({ cpuSeconds }) => cpuSeconds],
  ['gauge', 'lvs_agent_resident_memory_bytes', 'Resident memory size of the agent.', ({ residentBytes }) => residentBytes],
  ['gauge', 'lvs_agent_open_fds', 'Number of open file descriptors of the agent.', ({ openFiles }) => openFiles],
];

type PeerState = NonNullable<AgentState['exchange']>['peers'][number];

// biome-ignore format: a table
const PEER: readonly Row<PeerState>[] = [
  ['gauge', 'lvs_peer_last_heard_seconds', 'Unix time of the last valid message from the peer director, or 0 if there was none.', ({ heardAt }) => (heardAt ?? 0) / 1000],
  ['gauge', 'lvs_peer_agrees', '1 if the peer director is reachable and has the same configuration, drains, manual weights and blocks, otherwise 0.', ({ agrees }) => Number(agrees)],
];

// biome-ignore format: a table
const AGENT: readonly Row<AgentState>[] = [
  ['gauge', 'lvs_agent_start_time_seconds', 'Unix time at which the agent started.', ({ startedAt }) => startedAt / 1000],
  ['gauge', 'lvs_state_timestamp_seconds', 'Unix time at which the agent produced these metrics.', ({ at }) => at / 1000],
  ['gauge', 'lvs_config_generation', 'Generation number of the active configuration.', ({ config }) => config.generation],
  ['gauge', 'lvs_config_refused', '1 if the most recent configuration was rolled back or could not be loaded from disk, otherwise 0.', ({ config }) => Number(config.error !== null)],
  ['gauge', 'lvs_alarms', 'Number of active alarms on the agent. Run lvsctl status to see them.', ({ alarms }) => alarms.length],
  ['gauge', 'lvs_vrrp_process_up', '1 if the VRRP process responds, otherwise 0.', ({ vrrp }) => Number(vrrp.alive)],
  ['gauge', 'lvs_vrrp_lateness_last_seconds', 'How late the most recent timer of the VRRP process fired, compared with its scheduled time.', ({ vrrp }) => vrrp.latenessMs.last / 1000],
  ['gauge', 'lvs_vrrp_lateness_worst_seconds', 'Largest timer delay of the VRRP process since it started.', ({ vrrp }) => vrrp.latenessMs.worst / 1000],
  ['gauge', 'lvs_holds', 'Number of holds. A hold is a request that keeps a VRRP instance on this director from becoming MASTER.', ({ holds = [] }) => holds.length],
  ['gauge', 'lvs_blocks', 'Number of client addresses and networks that are blocked.', ({ blocks }) => blocks?.entries.length ?? 0],
  ['gauge', 'lvs_blocks_in_sync', '0 if the agent could not make the firewall rules match the blocks, otherwise 1.', ({ blocks }) => Number(blocks?.error == null)],
  ['gauge', 'lvs_relayed_connections', 'Number of connections that this director forwards to the previous MASTER after a planned failover.', ({ relays = [] }) => relays.reduce((sum, item) => sum + item.connections, 0)],
  ['gauge', 'lvs_ipvs_in_sync', '1 if the IPVS table in the kernel matches the desired table, otherwise 0.', ({ ipvs }) => Number(ipvs.inSync)],
];

// biome-ignore format: a table
const INSTANCE: readonly Row<InstanceState>[] = [
  ['gauge', 'lvs_vrrp_state_since_seconds', 'Unix time at which the VRRP instance entered its current state.', ({ since }) => since / 1000],
  ['gauge', 'lvs_vrrp_priority', 'Effective VRRP priority, including tracker weights.', ({ priority }) => priority],
  ['gauge', 'lvs_vrrp_base_priority', 'Configured VRRP priority.', ({ basePriority }) => basePriority],
  ['counter', 'lvs_vrrp_transitions_total', 'Number of state changes of the VRRP instance since the VRRP process started.', ({ transitions }) => transitions],
  ['gauge', 'lvs_vrrp_foreign_owners', 'Number of VIPs of the instance that another host is also using (address conflicts).', ({ owners = [] }) => owners.length],
  ['gauge', 'lvs_vrrp_strangers', 'Number of VRRP routers that advertised the same VRID in the last minute and are not in the topology or have different settings.', ({ strangers = [] }) => strangers.length],
  ['counter', 'lvs_vrrp_adverts_sent_total', 'Number of VRRP advertisements sent.', ({ advertsSent }) => advertsSent],
  ['counter', 'lvs_vrrp_adverts_received_total', 'Number of VRRP advertisements received and accepted.', ({ advertsReceived }) => advertsReceived],
];

// biome-ignore format: a table
const COMMAND: readonly Row<NotifyState>[] = [
  ['gauge', 'lvs_notify_master_failed', '1 if the director is MASTER of the instance or sync group, and a notify command for that state has failed or confirm answers no, otherwise 0.', (own) => Number(listMasterFailures(own).length > 0 || own.confirmation?.answer === 'no')],
  ['gauge', 'lvs_notify_confirm_unknown', '1 if the last run of confirm answered neither yes nor no, otherwise 0.', ({ confirmation }) => Number(confirmation?.answer === 'unknown')],
  ['gauge', 'lvs_notify_out_of_order', '1 if a notify command for an earlier state ended after those for the current state had started, otherwise 0.', ({ endedLate }) => Number(endedLate !== null)],
];

// biome-ignore format: a table
const DESTINATION: readonly Row<DestinationState>[] = [
  ['gauge', 'lvs_ipvs_weight', 'Current weight of the realserver in the IPVS table, without the scale of slow start.', ({ weight }) => weight],
  ['gauge', 'lvs_ipvs_active_connections', 'Number of established connections to the realserver.', ({ active }) => active],
  ['gauge', 'lvs_ipvs_inactive_connections', 'Number of connection entries for the realserver that are not in the established state.', ({ inactive }) => inactive],
  ['gauge', 'lvs_ipvs_persistent_connections', 'Number of persistence templates that bind clients to the realserver.', ({ persistent }) => persistent],
  ['counter', 'lvs_ipvs_connections_total', 'Number of connections scheduled to the realserver.', ({ connections }) => connections],
  ['counter', 'lvs_ipvs_in_packets_total', 'Number of packets forwarded from clients to the realserver.', ({ inPackets }) => inPackets],
  ['counter', 'lvs_ipvs_out_packets_total', 'Number of reply packets forwarded to clients. Replies bypass the director with DR and TUN.', ({ outPackets }) => outPackets],
  ['counter', 'lvs_ipvs_in_bytes_total', 'Number of bytes forwarded from clients to the realserver.', ({ inBytes }) => inBytes],
  ['counter', 'lvs_ipvs_out_bytes_total', 'Number of reply bytes forwarded to clients. Replies bypass the director with DR and TUN.', ({ outBytes }) => outBytes],
];

// biome-ignore format: a table
const POLICY: readonly Row<PolicyState>[] = [
  ['gauge', 'lvs_service_quorum', '1 if the service has its quorum or has no check results yet, 0 if the service has lost its quorum.', ({ quorum }) => Number(quorum.state !== 'down')],
  ['gauge', 'lvs_service_living_weight', 'Total weight of the healthy realservers of the service.', ({ quorum }) => quorum.alive],
  ['gauge', 'lvs_service_needed_weight', 'Total weight that the service needs for its quorum.', ({ quorum }) => quorum.needed],
  ['gauge', 'lvs_service_fail_open', 'Number of realservers that fail their checks but still get traffic because of fail-open.', ({ failOpen }) => failOpen?.realservers.length ?? 0],
  ['gauge', 'lvs_service_rising', 'Number of realservers whose weight is still rising gradually (slow start).', ({ rising }) => rising.length],
  ['counter', 'lvs_service_suspicions_total', 'Number of times that a realserver became suspect, and got no new connections.', ({ suspects }) => suspects?.count ?? 0],
  ['gauge', 'lvs_service_standbys_serve', '1 if standbys get the traffic of the service, otherwise 0.', ({ standbys }) => Number(standbys?.since != null)],
  ['gauge', 'lvs_service_second_writers', 'Number of realservers that claim the role beside the writer (`one_writer`).', ({ writer }) => writer?.claimants.length ?? 0],
  ['gauge', 'lvs_service_sorry_serves', '1 if the sorry server is serving in place of the realservers, otherwise 0.', ({ sorry }) => Number(sorry === 'serves')],
];

function buildAgentFamilies({ cluster, director, release, version, overrides }: AgentState): MetricFamily[] {
  const weights = overrides.map(({ realserver, service, weight }) => ({
    labels: { realserver, service: service ?? '' },
    value: weight,
  }));
  return [
    gauge('lvs_agent_info', 'Always 1. The labels identify the cluster, the director and the agent release.', [
      { labels: { cluster, director, release, version }, value: 1 },
    ]),
    gauge(
      'lvs_override_weight',
      'Weight that an operator has set for the realserver, or 0 if it is drained. An empty service label means all services.',
      weights,
    ),
  ];
}

function buildInstanceFamilies(instances: readonly InstanceState[]): MetricFamily[] {
  const dropped = instances.flatMap(({ name, dropped: byReason }) =>
    Object.entries(byReason).map(([reason, value]) => ({ labels: { vrrp_instance: name, reason }, value })),
  );
  const trackers = instances.flatMap(({ name, trackers: all }) =>
    all.map(({ kind, name: tracker, isDown, role }) => ({
      labels: { vrrp_instance: name, kind, tracker },
      value: Number(isDown && !role),
    })),
  );
  return [
    gauge(
      'lvs_vrrp_state',
      '1 for the current state of the VRRP instance, 0 for the other states.',
      instances.flatMap(({ name, state }) => buildStateSamples(VRRP_STATES, state, 'state', { vrrp_instance: name })),
    ),
    {
      type: 'counter',
      name: 'lvs_vrrp_packets_dropped_total',
      help: 'Number of VRRP packets rejected, by reason.',
      samples: dropped,
    },
    ...buildHmacFamilies(instances),
    gauge(
      'lvs_vrrp_tracker_down',
      '1 if the tracked interface, script, service or file counts as down, otherwise 0. A tracker with `role: true` does not count.',
      trackers,
    ),
  ];
}

function buildHmacFamilies(instances: readonly InstanceState[]): MetricFamily[] {
  const signed = instances.flatMap(({ name, hmac }) => (hmac ? [{ name, ...hmac }] : []));
  return [
    gauge(
      'lvs_vrrp_hmac_key',
      'ID of the key that signs advertisements, or 0 if they are sent unsigned.',
      signed.map(({ name, mode, signsWith }) => ({ labels: { vrrp_instance: name, mode }, value: signsWith ?? 0 })),
    ),
    gauge(
      'lvs_vrrp_hmac_agreed',
      '1 if all directors have the current HMAC configuration, otherwise 0.',
      signed.map(({ name, agreed }) => ({ labels: { vrrp_instance: name }, value: Number(agreed) })),
    ),
  ];
}

const VERDICTS = ['up', 'down', 'unknown'] as const;

/** The label `port` exists only for a realserver that is in the service with several ports. */
function buildRealserverLabels({ service, realserver, port }: CheckState): Sample['labels'] {
  return { service, realserver, ...(port === undefined ? {} : { port: String(port) }) };
}

function buildCheckFamilies(checks: readonly CheckState[]): MetricFamily[] {
  const realservers = Map.groupBy(checks, ({ service, realserver, port }) => `${service}\n${realserver}\n${port}`);
  const verdicts = [...realservers.values()].flatMap((all) =>
    all[0] === undefined
      ? []
      : buildStateSamples(VERDICTS, combineVerdicts(all), 'verdict', buildRealserverLabels(all[0])),
  );
  const roles = [...realservers.values()].flatMap((all) => {
    const own = all.filter(({ role }) => role);
    const value = Number(own.every(({ verdict }) => verdict === 'up'));
    return own[0] === undefined ? [] : [{ labels: buildRealserverLabels(own[0]), value }];
  });
  const buildSamples = (read: (check: CheckState) => number | undefined, some = checks): Sample[] =>
    some.flatMap((item) => {
      const value = read(item);
      return value === undefined ? [] : [{ labels: { ...buildRealserverLabels(item), check: item.check }, value }];
    });
  const flapping = buildSamples((check) => check.flapping?.falls);
  const latencies = buildSamples(({ latencyMs }) => (latencyMs === null ? undefined : latencyMs / 1000));
  const measured = checks.length <= MAX_DESTINATIONS ? checks : checks.filter(({ loss }) => loss);
  const certificates = buildSamples(({ certificateUntil }) => certificateUntil && certificateUntil / 1000);
  return [
    gauge(
      'lvs_realserver_verdict',
      '1 for the current health status of the realserver in the service, 0 for the other statuses. The status combines all checks of the realserver. A failed role check does not count. A realserver that is away after its own drain is unknown.',
      verdicts,
    ),
    gauge('lvs_realserver_role', '1 if the realserver passes the role checks of the service, otherwise 0.', roles),
    gauge(
      'lvs_check_falls',
      'Number of recent failures of a health check that keeps changing between up and down (flapping).',
      flapping,
    ),
    gauge('lvs_check_latency_seconds', 'Duration of the last successful check.', latencies),
    gauge(
      'lvs_check_loss_ratio',
      `Share of the probes of the last 5 to 10 minutes that failed. With more than ${MAX_DESTINATIONS} checks, only those with a loss have this metric and the next two.`,
      buildSamples(({ loss }) => loss, measured),
    ),
    gauge(
      'lvs_check_usual_latency_seconds',
      'Geometric mean of the durations of the successful probes of the last 5 to 10 minutes.',
      buildSamples(({ usualLatencyMs }) => usualLatencyMs && usualLatencyMs / 1000, measured),
    ),
    gauge(
      'lvs_check_worst_latency_seconds',
      'Duration of the slowest successful probe of the last 5 to 10 minutes.',
      buildSamples(({ worstLatencyMs }) => worstLatencyMs && worstLatencyMs / 1000, measured),
    ),
    gauge(
      'lvs_check_certificate_end_timestamp_seconds',
      'Unix time at which the TLS certificate of the realserver expires.',
      certificates,
    ),
  ];
}

/**
 * Combines the results of several health checks in the same way as the agent. The result is `down` if any check is
 * down. Otherwise it is `unknown` if any check is unknown or away, and `up` if all checks are up.
 */
function combineVerdicts(checks: readonly CheckState[]): CheckState['verdict'] {
  const has = (verdict: CheckState['verdict']): boolean => checks.some((check) => check.verdict === verdict);
  if (has('down')) return 'down';
  return has('unknown') || has('away') ? 'unknown' : 'up';
}

function limitDestinations(state: AgentState): AgentState {
  const { services } = state.ipvs;
  const count = services.reduce((sum, { destinations }) => sum + destinations.length, 0);
  if (count <= MAX_DESTINATIONS) return state;
  return { ...state, ipvs: { ...state.ipvs, services: services.map(sumDestinations) } };
}

const SUMMED_FIELDS = ['weight', 'active', 'inactive', 'persistent', 'connections', 'inPackets', 'outPackets', 'inBytes', 'outBytes'] as const; // biome-ignore format: a list of words

function sumDestinations(service: ServiceState): ServiceState {
  const { destinations } = service;
  const sums = SUMMED_FIELDS.map((key) => [key, destinations.reduce((sum, item) => sum + item[key], 0)]);
  const [first] = destinations;
  if (first === undefined) return service;
  const all = { ...first, ...Object.fromEntries(sums), name: null, address: '', port: 0 };
  return { ...service, destinations: [all] };
}

function buildDestinationLabels(service: ServiceState, { name, address, port }: DestinationState): Sample['labels'] {
  return {
    service: service.name ?? '',
    protocol: service.protocol,
    listener: service.mark === null ? formatEndpoint(service.address, service.port) : String(service.mark),
    realserver: name ?? '',
    destination: address === '' ? '' : formatEndpoint(address, port),
  };
}
