/** Collects the current state of every component for `GET /v1/state`. */

import type { Config } from '../../../model/config/config.ts';
import { getDrainSettings } from '../../../model/config/drain-settings.ts';
import { getVrrpParameters } from '../../../model/config/vrrp-compatibility.ts';
import { type Finding, hasCode } from '../../../model/finding.ts';
import type { AgentState, InstanceState } from '../../../model/status/agent-state.ts';
import { CAPABILITIES } from '../../../model/status/capabilities.ts';
import type { Trial } from '../../config/active-config.ts';
import { getVrrpAlarms } from '../../failover/vrrp-requests.ts';
import { getSetAsideAlarms } from '../../runtime/set-aside-files.ts';
import { WallClockOffset } from '../../runtime/wall-clock-offset.ts';
import { countDeliveredConnections } from '../../table/local-delivery-plan.ts';
import type { InstanceReport } from '../../vrrp/protocol/supervisor-messages.ts';
import type { Components } from '../components.ts';
import type { SupervisorSystem } from '../system.ts';
import { CheckReport } from './check-report.ts';
import { reportExternalVips } from './external-vip-report.ts';
import { listDrainingEntries, TableReport } from './ipvs-table-report.ts';
import { listStateAlarms, toAlarms } from './state-alarms.ts';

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
    const { activeConfig, ipvsController, overrides, vrrpClient, peerSync, checks, sessions } = this.#components;
    const { clock, release } = this.#options;
    const toEpochMs = this.#wallOffset.getConverter();
    const { state: table, desiredServices, standbyServices: waiting, settings } = ipvsController;
    const { stored, error } = activeConfig;
    const { report } = vrrpClient;
    const config = stored?.config ?? null;
    const delivered = countDeliveredConnections(table.entries);
    const { selfDrains } = checks;
    const getState = (key: string) => checks.prober.getState(key);
    const state: AgentState = {
      schema: 1,
      cluster: config?.cluster ?? '',
      director: stored?.self ?? '',
      at: clock.wall(),
      release: release.hash,
      version: release.version,
      startedAt: this.#startedAt,
      config: { hash: stored?.hash ?? '', generation: stored?.generation ?? 0, error },
      vrrp: {
        alive: vrrpClient.isAlive,
        ...(report?.release !== undefined && { release: report.release }),
        latenessMs: report?.latenessMs ?? { last: 0, worst: 0 },
        instances: (report?.instances ?? []).map((instance) => this.#reportInstance(instance, config)),
      },
      neverServed: this.#components.servedListeners.neverServed,
      ipvs: {
        inSync: table.errors.length === 0,
        error: table.errors[0] ?? null,
        leaving: [...listDrainingEntries(config, table)],
        ...(delivered !== undefined && { delivered }),
        services: [...this.#table.build(config, desiredServices, table)],
      },
      timeouts: settings.kernelTimeouts,
      ...(settings.sync && { sync: { ...settings.sync, unheard: sessions.syncWatch.unheard } }),
      checks: this.#checks.build({ plan: checks.prober.plan, getState, selfDrains, nowMs: clock.now(), toEpochMs }),
      ...(selfDrains.states.length > 0 && { selfDrains: [...selfDrains.states] }),
      policies: [...checks.policies.states(toEpochMs)],
      ...(waiting.length > 0 && { waiting: [...waiting] }),
      overrides: [...overrides.all],
      ...(overrides.writeProblem && { overridesWriteError: overrides.writeProblem }),
      holds: this.#components.roles.holds,
      exchange: { ...peerSync.readFingerprints(), peers: peerSync.peers(toEpochMs) },
      alarms: [],
      ...this.#collectOptional(toEpochMs),
      decisions: this.#collectDecisions(),
      ...reportExternalVips(config, this.#options.findLocalInterfaces),
      ...(config && { drainSettings: getDrainSettings(config) }),
      blocks: this.#components.blocks.state,
      capabilities: [...CAPABILITIES],
    };
    const all = [...this.#collectAlarms(), ...listStateAlarms(state)];
    const findings = [...new Map(all.map((own) => [`${own.service} ${own.message}`, own])).values()];
    return { ...state, alarms: [...new Set(findings.map(({ message }) => message))], findings };
  }

  #collectOptional(toEpochMs: (ms: number) => number): Partial<AgentState> {
    const { activeConfig, announcer, notifications, handOvers, temporarySysctls, sessions } = this.#components;
    const [{ trial, undone }, bgp, commands] = [activeConfig, announcer.state, notifications.commands.states];
    const [relays, lent, resync] = [handOvers.state, temporarySysctls.all, this.#components.resync.states];
    const { load } = this.#components.loadMonitor;
    const { shares } = this.#components.overrides;
    return {
      ...(load && { load }),
      ...(shares.length > 0 && { shares }),
      ...(relays.length > 0 && { relays }),
      ...(Object.keys(lent).length > 0 && { lent }),
      ...(trial && { trial: reportTrial(trial, toEpochMs) }),
      ...(!trial && undone && { undoneTrial: undone }),
      ...(commands.length > 0 && { commands }),
      ...(bgp && { bgp }),
      ...(resync && { resync }),
      ...(sessions.takeover.state && { sourceNatTakeover: sessions.takeover.state }),
    };
  }

  #reportInstance(report: InstanceReport, config: Config | null): InstanceState {
    const configured = config?.instances.find(({ name }) => name === report.name);
    const { vips, probingVips, transitions = 0, trackers = [], owners = [], strangers = [], ...rest } = report;
    return {
      ...rest,
      vips: [...vips],
      ...(probingVips && { probingVips: [...probingVips] }),
      owners: [...owners],
      strangers: strangers.map((router) => ({ ...router, addresses: [...router.addresses] })),
      transitions,
      trackers: trackers.map((tracker) => this.#components.trackers.describe(tracker)),
      ...(configured && { speech: getVrrpParameters(configured) }),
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

  #collectAlarms(): Finding[] {
    const { activeConfig, peerSync, keyRotation, roles, vrrpClient, ipvsController, blocks } = this.#components;
    const { fs, journal, stateFolder, runtimeFolder } = this.#options;
    const host = this.#components.hostMonitor.alarms;
    return [
      ...host,
      ...toAlarms('agent.rules_failed', [...blocks.alarms, ...ipvsController.settings.alarms]),
      ...journal.alarms,
      ...getSetAsideAlarms(fs, [stateFolder, runtimeFolder]),
      ...getVrrpAlarms(vrrpClient, activeConfig.stored),
      // A moved address silences the peers, and their alarms would blame the port.
      ...(host.some((own) => hasCode(own, 'host.address_missing')) ? [] : peerSync.alarms()),
      ...toAlarms('agent.resync_failed', this.#components.resync.alarms),
      ...toAlarms('agent.sessions_at_risk', this.#components.sessions.alarms),
      ...roles.alarms,
      ...this.#components.checks.selfDrains.alarms,
      ...keyRotation.alarms(),
      ...toAlarms('agent.table_error', ipvsController.state.errors),
      ...toAlarms('agent.probe_failed', ipvsController.probePaths.problems),
      ...toAlarms('agent.alert_failed', this.#components.notifications.problems),
    ];
  }
}

function reportTrial({ confirmed, since, untilMs }: Trial, toEpochMs: (ms: number) => number) {
  return { confirmed: { generation: confirmed.generation, hash: confirmed.hash }, since, until: toEpochMs(untilMs) };
}
