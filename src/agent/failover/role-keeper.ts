/** Runs the rules for the VRRP roles (decisions/) on the view, and carries out their decisions. */
import type { HoldState } from '../../model/status/agent-state.ts';
import { AGENT_HOLD_OWNER } from '../../model/status/master-role-blocked-alarm.ts';
import { takeSnapshot } from '../decisions/agent-view.ts';
import { decideStepDown, listUnratedVips, type StepDownDecision } from '../decisions/automatic-step-down.ts';
import { type Deferral, decideHolds, isReady } from '../decisions/holds.ts';
import { decideReclaims, type ReclaimDecision } from '../decisions/reclaims.ts';
import { decideGuard, type GuardDecision } from '../decisions/refusal-guard.ts';
import { decideRestraints, type RestraintDecision } from '../decisions/restraints.ts';
import { RefusalRules, type RefusalRulesOptions } from './refusal-rules.ts';
import type { HoldManager } from './takeover-hold-manager.ts';
import type { VrrpClient } from './vrrp-client.ts';

export interface RoleKeeperOptions extends RefusalRulesOptions {
  readonly holdManager: Pick<HoldManager, 'requests' | 'states'>;
  readonly vrrpClient: Pick<VrrpClient, 'send' | 'publish'>;
  /** Called when {@link RoleKeeper.degradedVips} has changed. */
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

  constructor(options: RoleKeeperOptions) {
    this.#options = options;
    this.#refusalRules = new RefusalRules(options);
  }

  get degradedVips(): readonly string[] {
    return this.#stepDown?.degradedVips ?? listUnratedVips(this.#options.view);
  }

  get deferrals(): readonly Deferral[] {
    return this.#stepDown?.deferrals ?? [];
  }

  get holds(): HoldState[] {
    const { outdated } = this.#options.view.peers;
    const automatic = [...(outdated === null ? [] : [{ instance: null, ...outdated }]), ...this.deferrals];
    const own = automatic.map((hold) => ({ ...hold, owner: AGENT_HOLD_OWNER, until: null }));
    return [...this.#options.holdManager.states, ...own];
  }

  get alarms(): string[] {
    return this.#refusalRules.alarms;
  }

  updateHolds(): void {
    const { view, holdManager, vrrpClient } = this.#options;
    const holds = decideHolds(takeSnapshot(view), { ...holdManager.requests, deferrals: this.deferrals });
    vrrpClient.publish({ type: 'holds', holds });
  }

  updateRestraints(): void {
    this.#restraints = decideRestraints(takeSnapshot(this.#options.view), this.#restraints);
    this.#options.vrrpClient.publish({ type: 'restraints', restraints: this.#restraints.restraints });
  }

  updateStepDown(): void {
    const { view, journal, vrrpClient, onChange } = this.#options;
    if (view.stored === null) return;
    const before = this.#stepDown;
    this.#stepDown = decideStepDown(takeSnapshot(view), before);
    for (const message of this.#stepDown.messages) vrrpClient.send(message);
    for (const event of this.#stepDown.events) journal.log(...event);
    if (this.degradedVips.join() !== before?.degradedVips.join()) onChange();
  }

  updateGuard(): void {
    this.#guard = decideGuard(takeSnapshot(this.#options.view), this.#guard);
    this.#refusalRules.update(this.#guard);
  }

  updateReclaims(): void {
    this.#reclaims = decideReclaims(takeSnapshot(this.#options.view), this.#reclaims);
    for (const instance of this.#reclaims.instances) this.#options.vrrpClient.send({ type: 'reclaim', instance });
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
