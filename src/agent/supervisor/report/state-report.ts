/** Builds the response of `GET /v1/state`. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { getVrrpParameters } from '../../../model/config/vrrp-compatibility.ts';
import { SORRY_SERVER_NAME } from '../../../model/destination-label.ts';
import type {
  AgentState,
  CheckState,
  InstanceState,
  PolicyState,
  ServiceState,
} from '../../../model/status/agent-state.ts';
import { formatCertificateAlarm } from '../../../model/status/certificate-expiry.ts';
import { formatDegradedServiceAlarms } from '../../../model/status/degraded-services.ts';
import { formatFlappingAlarm } from '../../../model/status/flapping-check-alarm.ts';
import { formatPolicyAlarms } from '../../../model/status/quorum-and-fallback-alarms.ts';
import { formatConflictAlarms } from '../../../model/status/vrrp-conflicts.ts';
import { formatHmacAlarms } from '../../../model/status/vrrp-hmac-status.ts';
import { formatRouteAlarms } from '../../../model/status/vrrp-route-status.ts';
import { formatTrackerAlarm } from '../../../model/status/vrrp-tracker-status.ts';
import type { TableView } from '../../ipvs/table-reconciler.ts';
import type { Override } from '../../overrides/weight-override.ts';
import type { FullReport, InstanceReport, TrackerReport } from '../../vrrp/protocol/supervisor-messages.ts';

export interface StateInputs {
  readonly config: Config | null;
  readonly self: string;
  /**
   * The realserver entries that are draining before removal, and the errors from updating the IPVS table. The content
   * of the table is in `services`.
   */
  readonly table: Pick<TableView, 'leaving' | 'errors'> & { readonly delivered?: number | undefined };
  readonly services: readonly ServiceState[];
  readonly checks: readonly CheckState[];
  readonly policies: readonly PolicyState[];
  /** The `only_when_master` services that are inactive because this director is not MASTER. */
  readonly waiting: readonly string[];
  readonly sync: AgentState['sync'] | null;
  readonly overrides: readonly Override[];
  readonly overridesWriteError: string | null;
  readonly holds: NonNullable<AgentState['holds']>;
  /** The state of peer sync, the exchange of messages between the agents of the cluster. */
  readonly exchange: NonNullable<AgentState['exchange']>;
  readonly relays: NonNullable<AgentState['relays']>;
  readonly neverServed: string[];
  /** The sysctls that the agent has changed temporarily and will restore. */
  readonly lent: NonNullable<AgentState['lent']>;
  readonly vrrp: { readonly alive: boolean; readonly report: FullReport | undefined };
  readonly describeTracker: (tracker: TrackerReport) => InstanceState['trackers'][number];
  readonly alarms: readonly string[];
  readonly metadata: Pick<AgentState, 'at' | 'release' | 'version' | 'startedAt'> & {
    readonly config: AgentState['config'];
  };
}

export function buildAgentState(inputs: StateInputs): AgentState {
  const { at, release, version, startedAt, config } = inputs.metadata;
  const instances = (inputs.vrrp.report?.instances ?? []).map((instance) => buildInstanceState(instance, inputs));
  const withCertificate = inputs.checks.filter(({ certificateUntil }) => certificateUntil !== undefined);
  return {
    schema: 1,
    cluster: inputs.config?.cluster ?? '',
    director: inputs.self,
    at,
    release,
    version,
    startedAt,
    config,
    vrrp: {
      alive: inputs.vrrp.alive,
      ...(inputs.vrrp.report?.release === undefined ? {} : { release: inputs.vrrp.report.release }),
      latenessMs: inputs.vrrp.report?.latenessMs ?? { last: 0, worst: 0 },
      instances,
    },
    ...(inputs.relays.length === 0 ? {} : { relays: inputs.relays }),
    ...(Object.keys(inputs.lent).length === 0 ? {} : { lent: inputs.lent }),
    neverServed: inputs.neverServed,
    ipvs: {
      inSync: inputs.table.errors.length === 0,
      error: inputs.table.errors[0] ?? null,
      leaving: [...inputs.table.leaving],
      ...(inputs.table.delivered === undefined ? {} : { delivered: inputs.table.delivered }),
      services: [...inputs.services],
    },
    ...(inputs.sync ? { sync: inputs.sync } : {}),
    checks: [...inputs.checks],
    policies: [...inputs.policies],
    ...(inputs.waiting.length === 0 ? {} : { waiting: [...inputs.waiting] }),
    overrides: [...inputs.overrides],
    ...(inputs.overridesWriteError ? { overridesWriteError: inputs.overridesWriteError } : {}),
    holds: inputs.holds,
    exchange: inputs.exchange,
    alarms: [
      ...inputs.alarms,
      ...formatHmacAlarms(instances, at),
      ...inputs.policies.flatMap(formatPolicyAlarms),
      ...formatDegradedServiceAlarms(inputs.checks.filter(({ realserver }) => realserver !== SORRY_SERVER_NAME)),
      ...new Set(inputs.checks.filter(({ flapping }) => flapping).flatMap(formatFlappingAlarm)),
      ...new Set(withCertificate.flatMap((check) => formatCertificateAlarm(check, at))),
      ...new Set(instances.flatMap(getInstanceAlarms)),
    ],
  };
}

function getInstanceAlarms(instance: InstanceState): string[] {
  return [
    ...instance.trackers.flatMap(formatTrackerAlarm),
    ...formatConflictAlarms(instance),
    ...formatRouteAlarms(instance),
  ];
}

function buildInstanceState(report: InstanceReport, { describeTracker, config }: StateInputs): InstanceState {
  const configured = config?.instances.find(({ name }) => name === report.name);
  const { vips, probingVips, transitions = 0, trackers = [], owners = [], strangers = [], ...rest } = report;
  return {
    ...rest,
    vips: [...vips],
    ...(probingVips === undefined ? {} : { probingVips: [...probingVips] }),
    owners: [...owners],
    strangers: strangers.map((router) => ({ ...router, addresses: [...router.addresses] })),
    transitions,
    trackers: trackers.map(describeTracker),
    ...(configured === undefined ? {} : { speech: getVrrpParameters(configured) }),
  };
}
