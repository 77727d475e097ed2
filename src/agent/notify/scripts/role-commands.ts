/**
 * Runs the notify commands of instances and sync groups, and follows their results. On a MASTER, it also repeats those
 * that have failed, and runs `confirm`. Nothing here moves a role, because a provider's outage hits every director.
 */

import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import { describeDenial, describeUnknownAnswer } from '../../../model/status/notify-commands.ts';
import type { NotifyState } from '../../../model/status/notify-state.ts';
import { toSubjectKey, type VrrpSubject } from '../instances-and-sync-groups.ts';
import type { StateChange } from '../state-changes.ts';
import {
  getConfirmedCommand,
  listRecentRepairs,
  MAX_REPAIRS,
  type MasterHistory,
  type NextStep,
  planNextStep,
  REPAIR_WINDOW_MS,
} from './master-command-plan.ts';
import { hasCommands, Notifier, type NotifierOptions } from './notifier.ts';
import { buildConfirmCommand, buildNotifyCommands, type NotificationOrigin } from './notify-command.ts';

export interface RoleCommandsOptions extends Omit<NotifierOptions, 'onProgress'> {
  /** False while the VRRP process does not report. A peer may then be MASTER, so nothing is repeated or confirmed. */
  readonly isRoleKnown: () => boolean;
}

const ROLE_POLL_MS = 1_000;

interface Watch extends MasterHistory {
  change: StateChange;
  confirmation: NotifyState['confirmation'];
  /** The step that waits for its time, or the run of `confirm`. */
  next: { readonly action: NextStep['action']; readonly cancel: () => void } | null;
  /** Set while the command runs that answers a no. */
  isRepairing: boolean;
  hasLoggedLimit: boolean;
}

export class RoleCommands {
  readonly #options: RoleCommandsOptions;
  readonly #notifier: Notifier;
  readonly #watches = new Map<string, Watch>();
  #origin: NotificationOrigin = { cluster: '', director: '' };

  constructor(options: RoleCommandsOptions) {
    this.#options = options;
    this.#notifier = new Notifier({ ...options, onProgress: (key) => this.#onProgress(key) });
  }

  /** @param rename - is called once the notifier has the subjects, and returns those with a new name */
  configure(origin: NotificationOrigin, subjects: readonly VrrpSubject[], rename: () => Renames): void {
    this.#origin = origin;
    this.#notifier.configure(origin, subjects);
    const renames = rename();
    this.#notifier.rename(renames);
    renameKeys(this.#watches, renames);
    const byKey = new Map(subjects.map((subject) => [toSubjectKey(subject), subject]));
    for (const [key, watch] of this.#watches) {
      const subject = byKey.get(key);
      if (subject !== undefined) this.#reconfigure(watch, subject);
      else this.#forget(key);
    }
  }

  onStateChange(change: StateChange): void {
    const key = toSubjectKey(change.subject);
    this.#notifier.onStateChange(change);
    if (this.#watches.get(key)?.change.to === change.to) return;
    this.#forget(key);
    const history = { retries: 0, repairsMs: [], unsureSinceMs: this.#options.clock.now(), hasAsked: false };
    const watch = { ...history, change, confirmation: null, next: null, isRepairing: false, hasLoggedLimit: false };
    this.#watches.set(key, watch);
    this.#advance(watch);
  }

  onLowerPriority(event: StateChange): void {
    this.#notifier.onLowerPriority(event);
    this.onRivalGone(event.subject);
  }

  /** Confirms soon, because another MASTER may have taken the address. The limit on repairs starts again. */
  onRivalGone(subject: VrrpSubject): void {
    const watch = this.#watches.get(toSubjectKey(subject));
    if (watch === undefined) return;
    watch.repairsMs = [];
    if (watch.hasAsked) this.#confirmSoon(watch);
  }

  /**
   * Runs the commands for the current role of an instance again, and those of its sync group, if they are in doubt.
   * @returns the names of the subjects whose commands run
   */
  retry(instance: string): string[] {
    const doubtful = [...this.#watches.values()].filter((watch) => {
      const { failures, endedLate, confirmation } = this.#report(watch);
      const isDoubtful = failures.length > 0 || endedLate !== null || (confirmation?.answer ?? 'yes') !== 'yes';
      return isDoubtful && watch.change.subject.members.includes(instance);
    });
    for (const watch of doubtful) {
      Object.assign(watch, { retries: 0, repairsMs: [] });
      const { failures, endedLate } = this.#report(watch);
      const names = failures.length > 0 && endedLate === null ? failures.map(({ command }) => command) : null;
      this.#options.lastNotified.update(toSubjectKey(watch.change.subject), () => ({ endedLate: undefined }));
      this.#repeat(watch, names, 'an operator has asked for it');
    }
    return doubtful.map(({ change }) => change.subject.name);
  }

  get states(): NotifyState[] {
    const watches = [...this.#watches.values()];
    return watches.filter(({ change }) => hasCommands(change.subject)).map((watch) => this.#report(watch));
  }

  stop(isPermanent: boolean, at: number): Promise<void> {
    for (const key of [...this.#watches.keys()]) this.#forget(key);
    return this.#notifier.stop(isPermanent, at);
  }

  #forget(key: string): void {
    this.#watches.get(key)?.next?.cancel();
    this.#watches.delete(key);
  }

  #cancelNext(watch: Watch): void {
    watch.next?.cancel();
    watch.next = null;
  }

  /** A failed command runs again if its settings have changed, because that is how an operator corrects it. */
  #reconfigure(watch: Watch, subject: VrrpSubject): void {
    const isSame = toCanonicalJson(subject.notify) === toCanonicalJson(watch.change.subject.notify);
    watch.change = { ...watch.change, subject };
    if (isSame) return;
    const names = buildNotifyCommands(watch.change, null, this.#origin).map(({ name }): string => name);
    for (const name of this.#listFailed(watch))
      if (!names.includes(name)) this.#options.lastNotified.setFailure(toSubjectKey(subject), name, undefined);
    Object.assign(watch, { retries: 0, repairsMs: [], confirmation: null });
    if (watch.change.to === 'MASTER' && this.#listFailed(watch).length > 0)
      this.#repeat(watch, this.#listFailed(watch), 'its settings have changed');
    this.#confirmSoon(watch);
  }

  #onProgress(key: string): void {
    const watch = this.#watches.get(key);
    if (watch === undefined) return;
    if (watch.isRepairing && !this.#notifier.getActivity(key).isBusy) this.#endRepair(watch);
    else if (watch.hasAsked && this.#report(watch).endedLate !== null) this.#confirmSoon(watch);
    else this.#advance(watch);
  }

  /** A failed repair does not count towards the limit, because it has not moved the address. */
  #endRepair(watch: Watch): void {
    const nowMs = this.#options.clock.now();
    watch.isRepairing = false;
    if (this.#listFailed(watch).includes(getConfirmedCommand(watch.change.subject.notify))) this.#advance(watch);
    else {
      watch.repairsMs = [...listRecentRepairs(watch, nowMs), nowMs];
      this.#confirmSoon(watch);
    }
  }

  #confirmSoon(watch: Watch): void {
    Object.assign(watch, { unsureSinceMs: this.#options.clock.now(), hasAsked: false });
    this.#cancelNext(watch);
    this.#advance(watch);
  }

  #advance(watch: Watch): void {
    const { clock, isRoleKnown } = this.#options;
    const { subject, to } = watch.change;
    if (to !== 'MASTER' || watch.next !== null || this.#notifier.getActivity(toSubjectKey(subject)).isBusy) return;
    const hasFailed = this.#listFailed(watch).length > 0;
    if (!hasFailed) watch.retries = 0;
    const step = planNextStep(subject.notify, watch, hasFailed, clock.now());
    if (step === undefined) return;
    const cancel = clock.setTimer(clock.now() + (isRoleKnown() ? step.delayMs : ROLE_POLL_MS), () => {
      if (!isRoleKnown()) {
        watch.next = null;
        this.#advance(watch);
      } else if (step.action === 'confirm') void this.#confirm(watch);
      else this.#repeat(watch, this.#listFailed(watch), `retry ${++watch.retries} of ${subject.notify.retries}`);
    });
    watch.next = { action: step.action, cancel };
  }

  /** @param names - null for all commands of the role */
  #repeat(watch: Watch, names: readonly string[] | null, cause: string): void {
    const event = { ...watch.change, cause, at: this.#options.clock.wall() };
    const all = buildNotifyCommands(event, event.to, this.#origin);
    const commands = all.filter(({ name }) => names?.includes(name) ?? true);
    for (const { name } of commands) {
      const message = `running the notify command "${name}" for ${event.subject.name} again: ${cause}`;
      this.#options.journal.log('notice', 'notify.command_repeated', message, { subject: event.subject.name });
    }
    this.#cancelNext(watch);
    if (!watch.isRepairing) Object.assign(watch, { unsureSinceMs: this.#options.clock.now(), hasAsked: false });
    this.#notifier.runInRole(event, commands);
    this.#advance(watch);
  }

  async #confirm(watch: Watch): Promise<void> {
    const { clock, run } = this.#options;
    const [command, aborter] = [buildConfirmCommand(watch.change, this.#origin), new AbortController()];
    if (command === undefined) return;
    watch.next = { action: 'confirm', cancel: () => aborter.abort() };
    const { exitCode, problem = null } = await run(command.program, aborter.signal);
    if (aborter.signal.aborted) return;
    const answer = problem === null ? 'yes' : exitCode === 1 ? 'no' : 'unknown';
    const isNew = answer !== watch.confirmation?.answer;
    Object.assign(watch, { next: null, hasAsked: true, confirmation: { answer, at: clock.wall(), problem } });
    if (isNew) this.#logAnswer(watch);
    if (answer === 'yes') this.#clearDoubts(watch);
    if (answer === 'no' && this.#options.isRoleKnown()) this.#repair(watch);
    this.#advance(watch);
  }

  #logAnswer(watch: Watch): void {
    const [{ journal }, state] = [this.#options, this.#report(watch)];
    const [problem, fields] = [describeDenial(state) ?? describeUnknownAnswer(state), { subject: state.name }];
    if (problem !== undefined) journal.log('warning', 'notify.not_confirmed', problem, fields);
    else journal.log('info', 'notify.confirmed', `the notify command "confirm" of ${state.name} answers yes`, fields);
  }

  /** A call that has timed out can still have done its work. */
  #clearDoubts({ change: { subject } }: Watch): void {
    const { lastNotified } = this.#options;
    lastNotified.setFailure(toSubjectKey(subject), getConfirmedCommand(subject.notify), undefined);
    lastNotified.update(toSubjectKey(subject), () => ({ endedLate: undefined }));
  }

  #repair(watch: Watch): void {
    const [{ clock, journal }, { name, notify }] = [this.#options, watch.change.subject];
    if (notify.master === null && notify.any === null) return;
    const isLimited = listRecentRepairs(watch, clock.now()).length >= MAX_REPAIRS;
    const message = `the notify command "${getConfirmedCommand(notify)}" for ${name} waits, because it has run again ${MAX_REPAIRS} times within ${REPAIR_WINDOW_MS / 60_000} minutes; look for a second MASTER`;
    if (isLimited && !watch.hasLoggedLimit) journal.log('error', 'notify.repairs_limited', message, { subject: name });
    Object.assign(watch, { hasLoggedLimit: isLimited, isRepairing: !isLimited });
    if (!isLimited) this.#repeat(watch, [getConfirmedCommand(notify)], 'confirm answers no');
  }

  #listFailed(watch: Watch): string[] {
    return this.#report(watch).failures.map(({ command }) => command);
  }

  #report({ change: { subject, to }, next, hasAsked, confirmation }: Watch): NotifyState {
    const key = toSubjectKey(subject);
    const { isBusy, isBehind, running } = this.#notifier.getActivity(key);
    const stored = this.#options.lastNotified.get(key);
    const { failures = {}, endedLate = null } = stored?.state === to && !isBehind ? stored : {};
    const current = running.at(-1);
    const phases = [
      ['waiting', isBehind],
      ['running', isBusy],
      ['retrying', next?.action === 'retry'],
      ['confirming', next?.action === 'confirm' && !hasAsked],
      ['detached', current !== undefined],
    ] as const;
    return {
      kind: subject.type === 'GROUP' ? 'group' : 'instance',
      name: subject.name,
      instances: [...subject.members],
      role: to,
      progress: phases.find(([, applies]) => applies)?.[0] ?? 'finished',
      running: current === undefined ? null : { command: current.command, since: current.since },
      failures: Object.entries(failures).map(([command, problem]) => ({ command, problem })),
      endedLate,
      confirmation,
    };
  }
}
