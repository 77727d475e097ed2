/** Puts together what `GET /v1/state` tells. Pure. */

import type { Config } from '../../model/config/config.ts';
import { speechOf } from '../../model/config/vrrp-compatibility.ts';
import type {
  AgentState,
  CheckState,
  InstanceState,
  PolicyState,
  ServiceState,
} from '../../model/status/agent-state.ts';
import { certificateAlarm } from '../../model/status/certificate-expiry.ts';
import { livingAlarms } from '../../model/status/degraded-services.ts';
import { flappingAlarm } from '../../model/status/flapping.ts';
import { hmacAlarms } from '../../model/status/hmac.ts';
import { policyAlarms } from '../../model/status/service-policy.ts';
import { trackerAlarm } from '../../model/status/tracker.ts';
import { strangerAlarms } from '../../model/status/vrrp-conflicts.ts';
import { SORRY } from '../checks/health/probe-plan.ts';
import type { Report } from '../failover/vrrp-client.ts';
import type { Override } from '../ipvs/table/override.ts';
import type { TableView } from '../ipvs/table-reconciler.ts';
import type { InstanceReport, TrackerKind } from '../vrrp/protocol/supervisor-messages.ts';

export interface Known {
  readonly config: Config | null;
  readonly self: string;
  /** Its entries are told by `services`. */
  readonly table: Pick<TableView, 'leaving' | 'errors'>;
  readonly services: readonly ServiceState[];
  readonly checks: readonly CheckState[];
  readonly policies: readonly PolicyState[];
  readonly waiting: readonly string[];
  readonly sync: AgentState['sync'] | null;
  readonly overrides: readonly Override[];
  readonly holds: NonNullable<AgentState['holds']>;
  readonly exchange: NonNullable<AgentState['exchange']>;
  readonly relays: NonNullable<AgentState['relays']>;
  readonly lent: NonNullable<AgentState['lent']>;
  readonly vrrp: { readonly alive: boolean; readonly report: Report | undefined };
  /** What there is to say of a tracker that is down, or null. */
  readonly problemOf: (kind: TrackerKind, name: string) => string | null;
  readonly alarms: readonly string[];
  readonly rest: Pick<AgentState, 'at' | 'release' | 'version' | 'startedAt'> & {
    readonly config: AgentState['config'];
  };
}

export function agentStateOf(known: Known): AgentState {
  const { at, release, version, startedAt, config } = known.rest;
  const instances = (known.vrrp.report?.instances ?? []).map((one) => instanceState(one, known));
  return {
    schema: 1,
    cluster: known.config?.cluster ?? '',
    director: known.self,
    at,
    release,
    version,
    startedAt,
    config,
    vrrp: {
      alive: known.vrrp.alive,
      ...(known.vrrp.report?.release === undefined ? {} : { release: known.vrrp.report.release }),
      latenessMs: known.vrrp.report?.latenessMs ?? { last: 0, worst: 0 },
      instances,
    },
    ...(known.relays.length === 0 ? {} : { relays: known.relays }),
    ...(Object.keys(known.lent).length === 0 ? {} : { lent: known.lent }),
    ipvs: {
      inSync: known.table.errors.length === 0,
      error: known.table.errors[0] ?? null,
      leaving: [...known.table.leaving],
      services: [...known.services],
    },
    ...(known.sync ? { sync: known.sync } : {}),
    checks: [...known.checks],
    policies: [...known.policies],
    ...(known.waiting.length === 0 ? {} : { waiting: [...known.waiting] }),
    overrides: [...known.overrides],
    holds: known.holds,
    exchange: known.exchange,
    alarms: [
      ...known.alarms,
      ...hmacAlarms(instances, at),
      ...known.policies.flatMap(policyAlarms),
      ...livingAlarms(known.checks.filter(({ realserver }) => realserver !== SORRY)),
      ...new Set(known.checks.flatMap(flappingAlarm)),
      ...new Set(known.checks.flatMap((check) => certificateAlarm(check, at))),
      ...new Set(instances.flatMap(alarmsOf)),
    ],
  };
}

function alarmsOf(instance: InstanceState): string[] {
  return [...instance.trackers.flatMap(trackerAlarm), ...strangerAlarms(instance)];
}

function instanceState(report: InstanceReport, { problemOf, config }: Known): InstanceState {
  const configured = config?.instances.find(({ name }) => name === report.name);
  const { vips, transitions = 0, trackers = [], owners = [], strangers = [] } = report;
  return {
    ...report,
    vips: [...vips],
    owners: [...owners],
    strangers: strangers.map((one) => ({ ...one, addresses: [...one.addresses] })),
    transitions,
    trackers: trackers.map((one) => ({ ...one, error: problemOf(one.kind, one.name) })),
    ...(configured === undefined ? {} : { speech: speechOf(configured) }),
  };
}
