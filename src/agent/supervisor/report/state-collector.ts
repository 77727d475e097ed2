/** Collects the current state of every component for `GET /v1/state`. */

import { getDrainSettings } from '../../../model/config/drain-settings.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { CAPABILITIES } from '../../../model/status/capabilities.ts';
import { formatCommandAlarms } from '../../../model/status/notify-commands.ts';
import { formatTrackerAlarm } from '../../../model/status/vrrp-tracker-status.ts';
import type { Trial } from '../../config/active-config.ts';
import { getVrrpAlarms } from '../../failover/vrrp-requests.ts';
import { getSetAsideAlarms } from '../../runtime/set-aside-files.ts';
import { WallClockOffset } from '../../runtime/wall-clock-offset.ts';
import { countDeliveredConnections } from '../../table/local-delivery-plan.ts';
import type { Components } from '../components.ts';
import type { SupervisorSystem } from '../system.ts';
import { CheckReport } from './check-report.ts';
import { reportExternalVips } from './external-vip-report.ts';
import { listDrainingEntries, TableReport } from './ipvs-table-report.ts';
import { buildAgentState } from './state-report.ts';

export class StateCollector {
  readonly #components: Components;
  readonly #options: SupervisorSystem;
  readonly #startedAt: number;
  readonly #wallOffset: WallClockOffset;
  readonly #table = new TableReport();
  readonly #checks = new CheckReport();

  constructor(components: Components, options: SupervisorSystem) {
    this.#components = components;
    this.#options = options;
    this.#startedAt = options.clock.wall();
    this.#wallOffset = new WallClockOffset(options.clock);
  }

  collect(): AgentState {
    const { activeConfig, ipvsController, overrides, roles, handOvers, vrrpClient, trackers } = this.#components;
    const toEpochMs = this.#wallOffset.getConverter();
    const { state: view, desiredServices } = ipvsController;
    const { prober, policies } = this.#components.checks;
    const { peerSync } = this.#components;
    const config = activeConfig.stored?.config ?? null;
    const [bgp, commands] = [this.#components.announcer.state, this.#components.notifications.commands.states];
    const getState = (key: string) => prober.getState(key);
    const state = buildAgentState({
      config,
      self: activeConfig.stored?.self ?? '',
      table: {
        leaving: listDrainingEntries(config, view),
        errors: view.errors,
        delivered: countDeliveredConnections(view.entries),
      },
      services: this.#table.build(config, desiredServices, view),
      checks: this.#checks.build({ plan: prober.plan, getState, nowMs: this.#options.clock.now(), toEpochMs }),
      policies: policies.states(toEpochMs),
      neverServed: this.#components.servedListeners.neverServed,
      waiting: ipvsController.standbyServices,
      sync: ipvsController.settings.sync,
      overrides: overrides.all,
      overridesWriteError: overrides.writeProblem,
      holds: roles.holds,
      relays: handOvers.state,
      lent: this.#components.temporarySysctls.all,
      exchange: { ...peerSync.readFingerprints(), peers: peerSync.peers(toEpochMs) },
      vrrp: { alive: vrrpClient.isAlive, report: vrrpClient.report },
      describeTracker: (tracker) => trackers.describe(tracker),
      alarms: [
        ...this.#collectAlarms(),
        ...view.errors,
        ...ipvsController.probePaths.problems,
        ...this.#components.notifications.problems,
        ...commands.flatMap(formatCommandAlarms),
        ...new Set(bgp?.announcements.flatMap(({ trackers = [] }) => trackers.flatMap(formatTrackerAlarm))),
      ],
      metadata: this.#collectMetadata(),
    });
    const resync = this.#components.resync.states;
    const { trial, undone } = activeConfig;
    return {
      ...state,
      ...(trial && { trial: reportTrial(trial, toEpochMs) }),
      ...(!trial && undone && { undoneTrial: undone }),
      ...(commands.length > 0 && { commands }),
      ...(bgp && { bgp }),
      decisions: this.#collectDecisions(),
      ...reportExternalVips(config, this.#options.findLocalInterfaces),
      ...(config && { drainSettings: getDrainSettings(config) }),
      ...(resync && { resync }),
      blocks: this.#components.blocks.state,
      capabilities: [...CAPABILITIES],
    };
  }

  #collectDecisions(): NonNullable<AgentState['decisions']> {
    const { roles, announcer } = this.#components;
    const all = [
      ...roles.roles.flatMap(({ group, action, reason }) =>
        group.members.map(({ name }) => ({ name, action, reason })),
      ),
      ...announcer.verdicts,
    ];
    return [...Map.groupBy(all, ({ reason }) => reason)].map(([reason, same]) => ({
      names: same.map(({ name }) => name),
      action: same[0]?.action ?? 'abstain',
      reason,
    }));
  }

  #collectAlarms(): string[] {
    const { activeConfig, peerSync, keyRotation, roles, vrrpClient } = this.#components;
    const { fs, journal, stateFolder, runtimeFolder } = this.#options;
    return [
      ...this.#components.sysctlMonitor.alarms,
      ...this.#components.blocks.alarms,
      ...this.#components.ipvsController.settings.alarms,
      ...journal.alarms,
      ...getSetAsideAlarms(fs, [stateFolder, runtimeFolder]),
      ...getVrrpAlarms(vrrpClient, activeConfig.stored),
      ...peerSync.alarms(),
      ...this.#components.resync.alarms,
      ...roles.alarms,
      ...keyRotation.alarms(),
    ];
  }

  #collectMetadata(): Pick<AgentState, 'at' | 'release' | 'version' | 'startedAt' | 'config'> {
    const { stored, error } = this.#components.activeConfig;
    const { hash, version } = this.#options.release;
    const config = { hash: stored?.hash ?? '', generation: stored?.generation ?? 0, error };
    return { at: this.#options.clock.wall(), release: hash, version, startedAt: this.#startedAt, config };
  }
}

function reportTrial({ confirmed, since, untilMs }: Trial, toEpochMs: (ms: number) => number) {
  return { confirmed: { generation: confirmed.generation, hash: confirmed.hash }, since, until: toEpochMs(untilMs) };
}
