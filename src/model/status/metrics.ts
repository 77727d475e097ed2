/** Converts an agent's state to Prometheus metrics for `GET /v1/metrics`. Pure. */

import type {
  AgentState,
  CheckState,
  DestinationState,
  InstanceState,
  PolicyState,
  ServiceState,
} from './agent-state.ts';
import { formatExposition, type MetricFamily, type Sample } from './prometheus-format.ts';
import { VRRP_STATES } from './vrrp-state.ts';

/**
 * Resource usage of the agent. The metrics avoid the usual `process_` names, which would collide with node_exporter's
 * own when it reads them from a text file.
 */
export interface ProcessUsage {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  readonly openFiles: number;
}

/**
 * The number of series depends on the topology, never on clients. Above this many destinations, IPVS metrics are summed
 * per service and `destination` is empty.
 */
export const MAX_DESTINATIONS = 2_000;

export function formatMetrics(state: AgentState, usage?: ProcessUsage): string {
  return formatExposition(buildFamilies(state, usage));
}

/**
 * Formats the metrics of several directors. Each series gets a `director` label, and `lvs_director_up` is 0 for those
 * that did not respond.
 */
export function formatClusterMetrics(
  views: readonly { readonly director: string; readonly state: AgentState | null }[],
): string {
  const families = new Map<string, MetricFamily>();
  const add = (director: string, family: MetricFamily): void => {
    const samples = family.samples.map(({ labels, value }) => ({ labels: { director, ...labels }, value }));
    const before = families.get(family.name)?.samples ?? [];
    families.set(family.name, { ...family, samples: [...before, ...samples] });
  };
  for (const { director, state } of views) {
    add(director, gauge('lvs_director_up', 'Its agent answers.', [{ labels: {}, value: Number(state !== null) }]));
    for (const family of state === null ? [] : buildFamilies(state)) add(director, family);
  }
  return formatExposition([...families.values()]);
}

function buildFamilies(fullState: AgentState, usage?: ProcessUsage): MetricFamily[] {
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
  const policies = (state.policies ?? []).map((policy) => ({ item: policy, labels: { service: policy.name } }));
  const peers = (state.exchange?.peers ?? []).map((peer) => ({ item: peer, labels: { peer: peer.director } }));
  return [
    ...buildTableFamilies(PROCESS, usage === undefined ? [] : [{ item: usage, labels: {} }]),
    ...buildTableFamilies(AGENT, [{ item: state, labels: {} }]),
    ...buildAgentFamilies(state),
    ...buildInstanceFamilies(state.vrrp.instances),
    ...buildTableFamilies(INSTANCE, instances),
    ...buildCheckFamilies(state.checks),
    ...buildTableFamilies(DESTINATION, destinations),
    ...buildTableFamilies(POLICY, policies),
    ...buildTableFamilies(PEER, peers),
  ];
}

type Row<T> = readonly [type: MetricFamily['type'], name: string, help: string, read: (item: T) => number];

// biome-ignore format: a table
const PROCESS: readonly Row<ProcessUsage>[] = [
  ['counter', 'lvs_agent_cpu_seconds_total', 'Processor time of the agent, without the VRRP process.', ({ cpuSeconds }) => cpuSeconds],
  ['gauge', 'lvs_agent_resident_memory_bytes', 'Memory of the agent.', ({ residentBytes }) => residentBytes],
  ['gauge', 'lvs_agent_open_fds', 'Files and sockets that it has open.', ({ openFiles }) => openFiles],
];

type PeerState = NonNullable<AgentState['exchange']>['peers'][number];

// biome-ignore format: a table
const PEER: readonly Row<PeerState>[] = [
  ['gauge', 'lvs_peer_last_heard_seconds', 'When another director was heard last, Unix time; 0: never.', ({ heardAt }) => (heardAt ?? 0) / 1000],
  ['gauge', 'lvs_peer_agrees', 'It is heard, and knows the same of configuration and realservers.', ({ agrees }) => Number(agrees)],
];

// biome-ignore format: a table
const AGENT: readonly Row<AgentState>[] = [
  ['gauge', 'lvs_agent_start_time_seconds', 'When the agent was started, Unix time.', ({ startedAt }) => startedAt / 1000],
  ['gauge', 'lvs_config_generation', 'Generation of the configuration in force.', ({ config }) => config.generation],
  ['gauge', 'lvs_config_refused', 'The last configuration that was sent was refused.', ({ config }) => Number(config.error !== null)],
  ['gauge', 'lvs_alarms', 'How much the agent complains of.', ({ alarms }) => alarms.length],
  ['gauge', 'lvs_vrrp_process_up', 'The VRRP process answers.', ({ vrrp }) => Number(vrrp.alive)],
  ['gauge', 'lvs_vrrp_lateness_last_seconds', 'How late the last timer of the VRRP process was.', ({ vrrp }) => vrrp.latenessMs.last / 1000],
  ['gauge', 'lvs_vrrp_lateness_worst_seconds', 'How late one was at worst since it started.', ({ vrrp }) => vrrp.latenessMs.worst / 1000],
  ['gauge', 'lvs_holds', 'What keeps instances from becoming MASTER here.', ({ holds = [] }) => holds.length],
  ['gauge', 'lvs_relayed_connections', 'Connections that are relayed to the director that was MASTER before.', ({ relays = [] }) => relays.reduce((sum, item) => sum + item.connections, 0)],
  ['gauge', 'lvs_ipvs_in_sync', 'The kernel has what is desired.', ({ ipvs }) => Number(ipvs.inSync)],
];

// biome-ignore format: a table
const INSTANCE: readonly Row<InstanceState>[] = [
  ['gauge', 'lvs_vrrp_state_since_seconds', 'When the instance came into its state, Unix time.', ({ since }) => since / 1000],
  ['gauge', 'lvs_vrrp_priority', 'Priority as it is sent.', ({ priority }) => priority],
  ['gauge', 'lvs_vrrp_base_priority', 'Priority as configured.', ({ basePriority }) => basePriority],
  ['counter', 'lvs_vrrp_transitions_total', 'Changes of state.', ({ transitions }) => transitions],
  ['gauge', 'lvs_vrrp_foreign_owners', 'Neighbours that were found to have its addresses.', ({ owners = [] }) => owners.length],
  ['gauge', 'lvs_vrrp_strangers', 'Who speaks for its VRID and is no director, or says something else.', ({ strangers = [] }) => strangers.length],
  ['counter', 'lvs_vrrp_adverts_sent_total', 'Advertisements sent.', ({ advertsSent }) => advertsSent],
  ['counter', 'lvs_vrrp_adverts_received_total', 'Advertisements that were believed.', ({ advertsReceived }) => advertsReceived],
];

// biome-ignore format: a table
const DESTINATION: readonly Row<DestinationState>[] = [
  ['gauge', 'lvs_ipvs_weight', 'Weight in the kernel.', ({ weight }) => weight],
  ['gauge', 'lvs_ipvs_active_connections', 'Established connections.', ({ active }) => active],
  ['gauge', 'lvs_ipvs_inactive_connections', 'Other connections that the kernel remembers.', ({ inactive }) => inactive],
  ['gauge', 'lvs_ipvs_persistent_connections', 'Persistence templates.', ({ persistent }) => persistent],
  ['counter', 'lvs_ipvs_connections_total', 'Connections scheduled.', ({ connections }) => connections],
  ['counter', 'lvs_ipvs_in_packets_total', 'Packets from clients.', ({ inPackets }) => inPackets],
  ['counter', 'lvs_ipvs_out_packets_total', 'Packets to clients, where they pass here.', ({ outPackets }) => outPackets],
  ['counter', 'lvs_ipvs_in_bytes_total', 'Bytes from clients.', ({ inBytes }) => inBytes],
  ['counter', 'lvs_ipvs_out_bytes_total', 'Bytes to clients, where they pass here.', ({ outBytes }) => outBytes],
];

// biome-ignore format: a table
const POLICY: readonly Row<PolicyState>[] = [
  ['gauge', 'lvs_service_quorum', 'Enough of the service lives; also before the first verdicts.', ({ quorum }) => Number(quorum.state !== 'down')],
  ['gauge', 'lvs_service_living_weight', 'Sum of the weights of living realservers.', ({ quorum }) => quorum.alive],
  ['gauge', 'lvs_service_needed_weight', 'Sum of weights that the service needs.', ({ quorum }) => quorum.needed],
  ['gauge', 'lvs_service_fail_open', 'Realservers that fail their checks and go on serving.', ({ failOpen }) => failOpen?.realservers.length ?? 0],
  ['gauge', 'lvs_service_rising', 'Realservers whose weight still rises.', ({ rising }) => rising.length],
  ['gauge', 'lvs_service_sorry_serves', 'The sorry server has the place of the realservers.', ({ sorry }) => Number(sorry === 'serves')],
];

function buildTableFamilies<T>(
  rows: readonly Row<T>[],
  items: readonly { item: T; labels: Sample['labels'] }[],
): MetricFamily[] {
  return rows.map(([type, name, help, read]) => {
    const samples = items.map(({ item, labels }) => ({ labels, value: read(item) }));
    return { type, name, help, samples };
  });
}

function gauge(name: string, help: string, samples: readonly Sample[]): MetricFamily {
  return { type: 'gauge', name, help, samples };
}

/** Returns one series per state, with value 1 for the current state, so that a single query finds it. */
function buildStateSamples<State extends string>(
  all: readonly State[],
  now: State,
  key: string,
  labels: Sample['labels'],
): Sample[] {
  return all.map((state) => ({ labels: { ...labels, [key]: state }, value: Number(state === now) }));
}

function buildAgentFamilies({ cluster, director, release, version, overrides }: AgentState): MetricFamily[] {
  const weights = overrides.map(({ realserver, service, weight }) => ({
    labels: { realserver, service: service ?? '' },
    value: weight,
  }));
  return [
    gauge('lvs_agent_info', 'The agent that answers; always 1.', [
      { labels: { cluster, director, release, version }, value: 1 },
    ]),
    gauge('lvs_override_weight', 'Weight that an operator has set, 0 for a drain; without a service: of all.', weights),
  ];
}

function buildInstanceFamilies(instances: readonly InstanceState[]): MetricFamily[] {
  const dropped = instances.flatMap(({ name, dropped: byReason }) =>
    Object.entries(byReason).map(([reason, value]) => ({ labels: { vrrp_instance: name, reason }, value })),
  );
  const trackers = instances.flatMap(({ name, trackers: all }) =>
    all.map(({ kind, name: tracker, isDown }) => ({
      labels: { vrrp_instance: name, kind, tracker },
      value: Number(isDown),
    })),
  );
  return [
    gauge(
      'lvs_vrrp_state',
      'The state of the instance.',
      instances.flatMap(({ name, state }) => buildStateSamples(VRRP_STATES, state, 'state', { vrrp_instance: name })),
    ),
    {
      type: 'counter',
      name: 'lvs_vrrp_packets_dropped_total',
      help: 'Packets that were not believed.',
      samples: dropped,
    },
    ...buildHmacFamilies(instances),
    gauge('lvs_vrrp_tracker_down', 'What the instance tracks counts as down.', trackers),
  ];
}

function buildHmacFamilies(instances: readonly InstanceState[]): MetricFamily[] {
  const signed = instances.flatMap(({ name, hmac }) => (hmac ? [{ name, ...hmac }] : []));
  return [
    gauge(
      'lvs_vrrp_hmac_key',
      'Number of the key that advertisements are signed with, 0 for none.',
      signed.map(({ name, mode, signsWith }) => ({ labels: { vrrp_instance: name, mode }, value: signsWith ?? 0 })),
    ),
    gauge(
      'lvs_vrrp_hmac_agreed',
      'All directors have the configuration that says how to sign.',
      signed.map(({ name, agreed }) => ({ labels: { vrrp_instance: name }, value: Number(agreed) })),
    ),
  ];
}

const VERDICTS = ['up', 'down', 'unknown'] as const;

function buildCheckFamilies(checks: readonly CheckState[]): MetricFamily[] {
  const realservers = Map.groupBy(checks, ({ service, realserver }) => `${service}\n${realserver}`);
  const verdicts = [...realservers.values()].flatMap((all) => {
    const { service = '', realserver = '' } = all[0] ?? {};
    return buildStateSamples(VERDICTS, combineVerdicts(all), 'verdict', { service, realserver });
  });
  const flapping = checks.flatMap(({ service, realserver, check, flapping: flaps }) =>
    flaps === undefined ? [] : [{ labels: { service, realserver, check }, value: flaps.falls }],
  );
  const latencies = checks.flatMap(({ service, realserver, check, latencyMs }) =>
    latencyMs === null ? [] : [{ labels: { service, realserver, check }, value: latencyMs / 1000 }],
  );
  const certificates = checks.flatMap(({ service, realserver, check, certificateUntil }) =>
    certificateUntil === undefined ? [] : [{ labels: { service, realserver, check }, value: certificateUntil / 1000 }],
  );
  return [
    gauge('lvs_realserver_verdict', 'Over all checks of a realserver for a service.', verdicts),
    gauge('lvs_check_falls', 'How often a check that flaps has failed in short order.', flapping),
    gauge('lvs_check_latency_seconds', 'Duration of the last check that passed.', latencies),
    gauge('lvs_check_certificate_end_timestamp_seconds', 'When the certificate of a realserver ends.', certificates),
  ];
}

/** Uses the agent's rule: down if any check is down, otherwise unknown if any is unknown. */
function combineVerdicts(checks: readonly CheckState[]): CheckState['verdict'] {
  const has = (verdict: CheckState['verdict']): boolean => checks.some((check) => check.verdict === verdict);
  if (has('down')) return 'down';
  return has('unknown') ? 'unknown' : 'up';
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
    listener: service.mark === null ? endpoint(service.address, service.port) : String(service.mark),
    realserver: name ?? '',
    destination: address === '' ? '' : endpoint(address, port),
  };
}

function endpoint(address: string, port: number): string {
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
