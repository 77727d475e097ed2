/** Runs the rules for the VRRP roles (decisions/) on the view, and carries out their decisions. */
import type { HoldState } from '../../model/status/agent-state.ts';
import { AGENT_HOLD_OWNER } from '../../model/status/master-role-blocked-alarm.ts';
import { takeSnapshot } from '../decisions/agent-view.ts';
import { decideStepDown, type StepDownDecision } from '../decisions/automatic-step-down.ts';
import { type Deferral, decideHolds, isReady } from '../decisions/holds.ts';
import { type LocalInstance, listLocalGroups, listLocalInstances } from '../decisions/local-instances.ts';
import { decideReclaims, type ReclaimDecision } from '../decisions/reclaims.ts';
import { decideGuard, type GuardDecision } from '../decisions/refusal-guard.ts';
import { decideRestraints, type RestraintDecision } from '../decisions/restraints.ts';
import { decideRivals, type RivalDecision } from '../decisions/rivals.ts';
import { formatStandings, GOOD_STANDING, type Standing } from '../wire/standings.ts';
import { RefusalRules, type RefusalRulesOptions } from './refusal-rules.ts';
import type { HoldManager } from './takeover-hold-manager.ts';
import type { VrrpClient } from './vrrp-client.ts';

export interface RoleKeeperOptions extends RefusalRulesOptions {
  readonly holdManager: Pick<HoldManager, 'requests' | 'states'>;
  readonly vrrpClient: Pick<VrrpClient, 'send' | 'publish'>;
  /** Called when a MASTER takes its clients back from a peer that was MASTER too. */
  readonly onReclaim: (instance: string) => void;
  /** Called when {@link RoleKeeper.degradedVips} or {@link RoleKeeper.standings} have changed. */
  readonly onChange: () => void;
}

export class RoleKeeper {
  readonly #options: RoleKeeperOptions;
  readonly #refusalRules: RefusalRules;
  #isReady = false;
  #restraints: RestraintDecision | undefined;
  #stepDown: StepDownDecision | undefined;
  #guard: GuardDecision | undefined;
  #reclaims: ReclaimDecision | undefined;
  #rivals: RivalDecision | undefined;
  #told = '';

  constructor(options: RoleKeeperOptions) {
    this.#options = options;
    this.#refusalRules = new RefusalRules(options);
  }

  get degradedVips(): readonly string[] {
    return this.#stepDown?.degradedVips ?? listLocalInstances(this.#options.view.stored).map(({ id }) => id);
  }

  get standings(): Standing[] {
    const { stored, vrrp } = this.#options.view;
    const masters = new Set(vrrp.instances.flatMap(({ name, state }) => (state === 'MASTER' ? name : [])));
    return listLocalGroups(stored).flatMap(({ id, members }) => {
      const standing = this.#stepDown?.ratings.get(id)?.standing ?? { ...GOOD_STANDING, isUnready: true };
      return members.map(({ id: vip, name }) => {
        const isUnproven = masters.has(name) && (vrrp.doubts.get(name)?.isQuiet || vrrp.unproven.has(name));
        return { ...standing, vip, isUnproven };
      });
    });
  }

  get deferrals(): readonly Deferral[] {
    return this.#stepDown?.deferrals.filter(({ isCertain }) => isCertain) ?? [];
  }

  get holds(): HoldState[] {
    const { outdated } = this.#options.view.peers;
    const automatic = [...(outdated === null ? [] : [{ instance: null, ...outdated }]), ...this.deferrals];
    const own = automatic.map(({ instance, reason, since }) => ({
      instance,
      reason,
      since,
      owner: AGENT_HOLD_OWNER,
      until: null,
    }));
    return [...this.#options.holdManager.states, ...own];
  }

  get alarms(): string[] {
    // Different configurations have their own alarm.
    const unheard = [...(this.#rivals?.rivals ?? [])].filter(
      ([, { hold, isUnheard, hasSameConfig }]) => hold && isUnheard && hasSameConfig,
    );
    return [
      ...this.#refusalRules.alarms,
      ...this.deferrals.map(
        ({ instance, reason }) => `${instance} avoids the MASTER role on this director: waiting for ${reason}`,
      ),
      ...unheard.map(
        ([instance, { peer }]) =>
          `${instance} receives no advertisements from ${peer}, which is MASTER; allow VRRP (IP protocol 112, or 51 with AH) between the directors`,
      ),
    ];
  }

  updateHolds(): void {
    const { view, holdManager, vrrpClient } = this.#options;
    const snapshot = takeSnapshot(view);
    let standings: ReadonlyMap<string, Standing> | undefined;
    const getStanding = ({ id }: LocalInstance): Standing => {
      standings ??= new Map(this.standings.map((own) => [own.vip, own]));
      return standings.get(id) ?? GOOD_STANDING;
    };
    this.#rivals = decideRivals(snapshot, getStanding, this.#rivals);
    const rivals = [...this.#rivals.rivals.values()].flatMap(({ hold }) => hold ?? []);
    const holds = decideHolds(snapshot, {
      ...holdManager.requests,
      deferrals: this.#stepDown?.deferrals ?? [],
      rivals,
      restraints: this.#restraints?.restraints ?? {},
    });
    vrrpClient.publish({ type: 'holds', holds });
    for (const message of this.#rivals.messages) vrrpClient.send(message);
  }

  updateRestraints(): void {
    const view = takeSnapshot(this.#options.view);
    this.#restraints = decideRestraints(
      view,
      this.#stepDown?.ratings ?? new Map(),
      this.#restraints,
      this.#rivals?.ignored,
    );
    // The VRRP process keeps those of the previous supervisor until this one knows the roles.
    if (view.vrrp.reported !== null)
      this.#options.vrrpClient.publish({ type: 'restraints', restraints: this.#restraints.restraints });
  }

  updateStepDown(): void {
    const { view, journal, holdManager, vrrpClient, onChange } = this.#options;
    if (view.stored === null) return;
    const { requested, joining } = holdManager.requests;
    const held = new Set(
      [...requested.filter(({ whileServed }) => !whileServed), ...joining].map(({ instance }) => instance),
    );
    this.#stepDown = decideStepDown(takeSnapshot(view), (name) => held.has(null) || held.has(name), this.#stepDown);
    for (const message of this.#stepDown.messages) vrrpClient.send(message);
    for (const event of this.#stepDown.events) journal.log(...event);
    const told = [this.degradedVips, formatStandings(this.standings)].join(' ');
    if (told === this.#told) return;
    this.#told = told;
    onChange();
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
