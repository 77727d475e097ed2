/** Runs the rules for the VRRP roles (decisions/) on the view, and carries out their decisions. */

import { type Finding, hostFinding } from '../../model/finding.ts';
import type { HoldState } from '../../model/status/agent-state.ts';
import { AGENT_HOLD_OWNER } from '../../model/status/master-role-blocked-alarm.ts';
import { takeSnapshot } from '../decisions/agent-view.ts';
import { decideHolds, isReady } from '../decisions/holds.ts';
import { listLocalGroups } from '../decisions/local-instances.ts';
import { decideReclaims, type ReclaimDecision } from '../decisions/reclaims.ts';
import { decideGuard, type GuardDecision } from '../decisions/refusal-guard.ts';
import { SHORT_REST_MS } from '../decisions/rest.ts';
import { decideRivals, type RivalDecision } from '../decisions/rivals.ts';
import { decideRoles, type Role, type RoleDecision } from '../decisions/roles.ts';
import type { ClientTraffic } from '../kernel/client-traffic.ts';
import type { Restraints } from '../vrrp/protocol/instance-state.ts';
import { formatStandings, GOOD_STANDING, type Standing } from '../wire/standings.ts';
import { RefusalRules, type RefusalRulesOptions } from './refusal-rules.ts';
import type { HoldManager } from './takeover-hold-manager.ts';
import type { VrrpClient } from './vrrp-client.ts';

export interface RoleKeeperOptions extends RefusalRulesOptions {
  readonly holdManager: Pick<HoldManager, 'requests' | 'states'>;
  readonly vrrpClient: Pick<VrrpClient, 'send' | 'publish'>;
  readonly clientTraffic: Pick<ClientTraffic, 'hasConnections'>;
  /** Called when a MASTER takes its clients back from a peer that was MASTER too. */
  readonly onReclaim: (instance: string) => void;
  /** Called when {@link RoleKeeper.degradedVips} or {@link RoleKeeper.standings} have changed. */
  readonly onChange: () => void;
}

export class RoleKeeper {
  readonly #options: RoleKeeperOptions;
  readonly #refusalRules: RefusalRules;
  #isReady = false;
  #decision: RoleDecision | undefined;
  #guard: GuardDecision | undefined;
  #reclaims: ReclaimDecision | undefined;
  #rivals: RivalDecision | undefined;
  #told = '';
  /** The holds for a peer that certainly ranks higher, by the ID of the group. */
  #deferrals = new Map<string, HoldState & { readonly instance: string }>();

  constructor(options: RoleKeeperOptions) {
    this.#options = options;
    this.#refusalRules = new RefusalRules(options);
  }

  get roles(): Role[] {
    return [...(this.#decision?.roles.values() ?? [])];
  }

  get degradedVips(): readonly string[] {
    const groups = listLocalGroups(this.#options.view.stored);
    const degraded = groups.filter(({ id }) => this.#decision?.roles.get(id)?.isDegraded ?? true);
    return degraded.flatMap(({ members }) => members.map(({ id }) => id));
  }

  get standings(): Standing[] {
    return listLocalGroups(this.#options.view.stored).flatMap(({ id, members }) => {
      const standing = this.#decision?.roles.get(id)?.standing ?? { ...GOOD_STANDING, isUnready: true };
      return members.map(({ id: vip }) => ({ ...standing, vip }));
    });
  }

  get holds(): HoldState[] {
    const { outdated } = this.#options.view.peers;
    const own = outdated === null ? [] : [{ instance: null, ...outdated, owner: AGENT_HOLD_OWNER, until: null }];
    return [...this.#options.holdManager.states, ...own, ...this.#deferrals.values()];
  }

  get alarms(): Finding[] {
    const { nowMs, vrrp } = this.#options.view;
    // A fault is reported itself, and can stop the advertisements. An address conflict instead follows from their loss.
    const faulty = new Set(
      vrrp.instances.flatMap(({ name, state, owners = [] }) => (state === 'FAULT' && owners.length === 0 ? name : [])),
    );
    // Different configurations have their own alarm too.
    const unheard = [...(this.#rivals?.rivals ?? [])].filter(
      ([name, { hold, isUnheard, hasSameConfig }]) => hold && isUnheard && hasSameConfig && !faulty.has(name),
    );
    return [
      ...this.#refusalRules.alarms.map((text) => hostFinding('agent.rules_failed', text)),
      ...this.#deferrals
        .values()
        .map(({ instance, reason }) =>
          hostFinding('agent.role_held', `${instance} avoids becoming MASTER on this director: waiting for ${reason}`),
        ),
      ...this.roles.flatMap(({ instance, action, stranded }) =>
        action === 'stay' && stranded?.isCertain && nowMs - stranded.sinceMs > SHORT_REST_MS
          ? hostFinding(
              'agent.role_held',
              `${instance} stays MASTER although ${stranded.cause}, because the fault follows the VIPs`,
              `look for an overload, or move the VIPs with \`lvsctl failover\``,
            )
          : [],
      ),
      ...unheard.map(([instance, { peer }]) =>
        hostFinding(
          'agent.adverts_lost',
          `${instance} receives no advertisements from ${peer}, which is MASTER`,
          `allow VRRP (IP protocol 112, or 51 with AH) between the directors`,
        ),
      ),
    ];
  }

  updateHolds(): void {
    const { view, holdManager, vrrpClient } = this.#options;
    const snapshot = takeSnapshot(view);
    const standings = new Map(this.standings.map((own) => [own.vip, own]));
    this.#rivals = decideRivals(snapshot, ({ id }) => standings.get(id) ?? GOOD_STANDING, this.#rivals);
    const holds = decideHolds(snapshot, {
      ...holdManager.requests,
      deferrals: this.roles.flatMap(({ instance, shortfall }) =>
        shortfall ? { instance, reason: shortfall.remedy } : [],
      ),
      rivals: [...this.#rivals.rivals.values()].flatMap(({ hold }) => hold ?? []),
      restraints: this.#restraints,
    });
    vrrpClient.publish({ type: 'holds', holds });
    for (const message of this.#rivals.messages) vrrpClient.send(message);
  }

  updateRoles(): void {
    const { view, journal, holdManager, vrrpClient, clientTraffic, onChange } = this.#options;
    const { requested, joining } = holdManager.requests;
    const held = new Set(
      [...requested.filter(({ whileServed }) => !whileServed), ...joining].map(({ instance }) => instance),
    );
    const facts = {
      isHeld: (name: string) => held.has(null) || held.has(name),
      isIgnored: (name: string) => this.#rivals?.ignored.has(name) === true,
      hasConnections: clientTraffic.hasConnections,
    };
    this.#decision = decideRoles(takeSnapshot(view), facts, this.#decision);
    // The VRRP process keeps those of the previous supervisor until this one knows the roles.
    if (view.vrrp.reported !== null) vrrpClient.publish({ type: 'restraints', restraints: this.#restraints });
    this.#recordDeferrals();
    for (const { action, instance, shortfall, rest } of this.roles) {
      if (action !== 'yield' || !rest.isNew) continue;
      const cause = `automatic failover: ${shortfall?.cause}`;
      vrrpClient.send({ type: 'yield', instance, cause });
      journal.log('warning', 'vrrp.auto_failover_started', `${instance}: starting an ${cause}`, { instance });
    }
    const told = [this.degradedVips, formatStandings(this.standings)].join(' ');
    if (told === this.#told) return;
    this.#told = told;
    onChange();
  }

  get #restraints(): Restraints {
    const restrained = this.roles.filter(({ restraint }) => Object.keys(restraint).length > 0);
    return Object.fromEntries(
      restrained.flatMap(({ group, restraint }) => group.members.map(({ name }) => [name, restraint])),
    );
  }

  #recordDeferrals(): void {
    const [{ journal, view }, ended] = [this.#options, this.#deferrals];
    this.#deferrals = new Map();
    for (const { group, instance, shortfall } of this.roles) {
      if (!shortfall?.isCertain) continue;
      const since = ended.get(group.id)?.since ?? view.wallMs;
      this.#deferrals.set(group.id, {
        instance,
        reason: shortfall.remedy,
        since,
        owner: AGENT_HOLD_OWNER,
        until: null,
      });
      const message = `${instance}: leaving the VIPs to ${shortfall.peer}: ${shortfall.cause}`;
      if (!ended.delete(group.id)) journal.log('warning', 'vrrp.deferral_started', message, { instance });
    }
    for (const { instance } of ended.values())
      journal.log('notice', 'vrrp.deferral_ended', `${instance}: this director no longer avoids becoming MASTER`, {
        instance,
      });
  }

  updateGuard(): void {
    this.#guard = decideGuard(takeSnapshot(this.#options.view), this.#guard);
    this.#refusalRules.update(this.#guard);
  }

  updateReclaims(): void {
    this.#reclaims = decideReclaims(takeSnapshot(this.#options.view), this.#reclaims);
    for (const instance of this.#reclaims.instances) {
      this.#options.vrrpClient.send({ type: 'reclaim', instance });
      this.#options.onReclaim(instance);
    }
    for (const instance of this.#reclaims.repeating) this.#options.vrrpClient.send({ type: 'announce', instance });
  }

  /** Call this only after a reconciliation, when the table has the latest check results. */
  updateReadiness(): void {
    this.#isReady ||= isReady(takeSnapshot(this.#options.view));
    this.publishReadiness();
  }

  publishReadiness(): void {
    if (this.#isReady) this.#options.vrrpClient.publish({ type: 'ready' });
  }

  stop(): Promise<void> {
    return this.#refusalRules.stop();
  }
}
