/**
 * Runs the `notify` commands. The commands for one subject (instance, sync group, service quorum or realserver) run one
 * at a time, in the order of the state changes, and once per change. The last notified state is stored on disk. If the
 * state changed while no agent was running, the next agent process therefore runs the commands for the current state.
 */

import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import { listNotifyCommands } from '../../../model/config/schema/notify.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { Journal } from '../../runtime/journal.ts';
import type { ProgramResult, RunProgram } from '../../runtime/script-runner.ts';
import { type NotifiedState, toSubjectKey, type VrrpSubject } from '../instances-and-sync-groups.ts';
import type { LastNotified, LastNotifiedStore } from '../last-notified-store.ts';
import type { StateChange } from '../state-changes.ts';
import { logResult } from './log-result.ts';
import {
  buildLowerPriorityCommands,
  buildNotifyCommands,
  isServiceSubject,
  type NotificationOrigin,
  type NotifyCommand,
} from './notify-command.ts';
import type { ServiceSubject } from './quorums-and-realservers.ts';
import { type AnyStateChange, collapseQueue, enqueueChange } from './state-change-queue.ts';

/**
 * How long a running command may continue when the agent stops. The systemd unit allows 20 s for the whole stop
 * (TimeoutStopSec).
 */
const RUNNING_COMMAND_TIMEOUT_MS = 5_000;
/** The time by which the `stop` commands must finish, counted from the moment when the agent begins to stop. */
const STOP_COMMAND_TIMEOUT_MS = 14_000;

export interface NotifierOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly run: RunProgram;
  readonly lastNotified: LastNotifiedStore;
  /** Called with the key of a subject when one of its commands has ended, and when no more are waiting. */
  readonly onProgress?: (key: string) => void;
}

export interface RunningCommand {
  readonly command: string;
  /** In epoch ms. */
  readonly since: number;
}

export interface NotifierActivity {
  readonly isBusy: boolean;
  /** Whether the commands for the newest state have not started yet. */
  readonly isBehind: boolean;
  /** The commands that have not ended, oldest first. Without a time limit, one can outlast the next ones. */
  readonly running: readonly RunningCommand[];
}

interface SubjectQueue {
  key: string;
  waiting: readonly AnyStateChange[];
  running: AnyStateChange | null;
  /** The commands that run after the waiting changes, unless the state changes first. */
  readonly extra: Map<string, readonly [StateChange, NotifyCommand]>;
  readonly unended: Set<RunningCommand>;
  aborter: AbortController;
  work: Promise<void> | null;
}

export class Notifier {
  readonly #options: NotifierOptions;
  readonly #queues = new Map<string, SubjectQueue>();
  #subjects: ReadonlyMap<string, VrrpSubject | ServiceSubject> = new Map();
  #origin: NotificationOrigin = { cluster: '', director: '' };
  #isStopping = false;

  constructor(options: NotifierOptions) {
    this.#options = options;
  }

  configure(origin: NotificationOrigin, subjects: readonly (VrrpSubject | ServiceSubject)[]): void {
    this.#origin = origin;
    this.#subjects = new Map(subjects.map((subject) => [toSubjectKey(subject), subject]));
  }

  /** Keeps the last notified states of renamed instances and sync groups, so that their commands do not run again. */
  rename(renames: Renames): void {
    this.#options.lastNotified.rename(renames);
    renameKeys(this.#queues, renames);
    for (const [key, queue] of this.#queues) queue.key = key;
  }

  onStateChange(change: AnyStateChange): void {
    const queue = this.#getQueue(toSubjectKey(change.subject));
    const tail = queue.waiting.at(-1)?.to ?? this.#getLastState(queue);
    if (this.#isStopping || tail === change.to) return;
    const last = this.#options.lastNotified.get(queue.key);
    // Do not run the STOP commands if no notify command has ever run for this instance, sync group, quorum or
    // realserver.
    if (tail === undefined && last === undefined && change.to === 'STOP') return;
    if (change.seen === 'found' && last !== undefined && hasCommands(change.subject)) this.#logMissed(change, last);
    const { waiting, skipped } = enqueueChange(queue.waiting, change, this.#getLastState(queue));
    queue.waiting = waiting;
    // A director that is no longer MASTER must not reclaim anything.
    queue.extra.clear();
    if (skipped.length > 0) this.#logSkipped(change.subject, skipped, 'the state changes faster than the commands run');
    this.#start(queue);
  }

  /** Runs more commands in the current state. Requests for a command that arrive while it runs cause one more run. */
  runInRole(event: StateChange, commands: readonly NotifyCommand[]): void {
    const queue = this.#getQueue(toSubjectKey(event.subject));
    if (this.#isStopping || (queue.waiting.at(-1)?.to ?? this.#getLastState(queue)) !== event.to) return;
    for (const command of commands) queue.extra.set(command.name, [event, command]);
    this.#start(queue);
  }

  onLowerPriority(event: StateChange): void {
    this.runInRole(event, buildLowerPriorityCommands(event, this.#origin));
  }

  getActivity(key: string): NotifierActivity {
    const { work, waiting, unended } = this.#getQueue(key);
    return { isBusy: work !== null, isBehind: waiting.length > 0, running: [...unended] };
  }

  /**
   * Stops the notifier. If the agent stops permanently, the `stop` commands run for the instances and sync groups, and
   * for the quorums with `on_stop: down`, unless they were already reported as stopped. If the agent restarts, running
   * commands get a few seconds to finish and the queued changes are dropped. The next agent process then notifies the
   * current state.
   */
  async stop(isPermanent: boolean, at: number): Promise<void> {
    const { clock } = this.#options;
    const ending = [...this.#subjects.values()].filter(stopsWithAgent);
    if (isPermanent) for (const subject of ending) this.#enqueueStop(subject, at);
    this.#isStopping = true;
    if (!isPermanent) for (const queue of this.#queues.values()) this.#discardWaiting(queue);
    const abort = (isLate: (change: AnyStateChange) => boolean) => (): void => {
      for (const { running, aborter } of this.#queues.values())
        if (running !== null && isLate(running)) aborter.abort();
    };
    const timers = [
      clock.setTimer(
        clock.now() + RUNNING_COMMAND_TIMEOUT_MS,
        abort(({ to }) => !isPermanent || to !== 'STOP'),
      ),
      clock.setTimer(
        clock.now() + STOP_COMMAND_TIMEOUT_MS,
        abort(() => true),
      ),
    ];
    const getRunningWork = (): Promise<void>[] => [...this.#queues.values()].flatMap(({ work }) => work ?? []);
    for (let all = getRunningWork(); all.length > 0; all = getRunningWork()) await Promise.all(all);
    for (const cancel of timers) cancel();
  }

  #enqueueStop(subject: VrrpSubject | ServiceSubject, at: number): void {
    const queue = this.#getQueue(toSubjectKey(subject));
    const cause = 'the agent was stopped';
    this.onStateChange({ subject, to: 'STOP', cause, priority: 0, at, seen: 'transition' });
    const { waiting, skipped } = collapseQueue(queue.waiting, this.#getLastState(queue));
    queue.waiting = waiting;
    if (skipped.length > 0) this.#logSkipped(subject, skipped, 'the agent is stopping');
  }

  #discardWaiting(queue: SubjectQueue): void {
    const subject = this.#subjects.get(queue.key);
    const states = queue.waiting.map(({ to }) => to);
    queue.waiting = [];
    if (subject === undefined || states.length === 0) return;
    this.#logSkipped(subject, states, 'the agent is restarting and will notify the current state afterwards');
  }

  #getQueue(key: string): SubjectQueue {
    const known = this.#queues.get(key);
    if (known !== undefined) return known;
    const queue: SubjectQueue = {
      key,
      waiting: [],
      running: null,
      extra: new Map(),
      unended: new Set(),
      aborter: new AbortController(),
      work: null,
    };
    this.#queues.set(key, queue);
    return queue;
  }

  /**
   * Returns the state whose commands are running. If none are running, returns the last notified state. Returns
   * undefined if no state has been notified, or if the commands for the last one did not all finish.
   */
  #getLastState({ key, running }: SubjectQueue): NotifiedState | undefined {
    if (running !== null) return running.to;
    const last = this.#options.lastNotified.get(key);
    return last?.left.length === 0 ? last.state : undefined;
  }

  #start(queue: SubjectQueue): void {
    if (queue.work !== null || (queue.waiting.length === 0 && queue.extra.size === 0)) return;
    queue.work = this.#processQueue(queue).then(() => {
      queue.work = null;
      this.#start(queue);
      this.#options.onProgress?.(queue.key);
    });
  }

  async #processQueue(queue: SubjectQueue): Promise<void> {
    for (let change = queue.waiting[0]; change !== undefined; change = queue.waiting[0]) {
      queue.waiting = queue.waiting.slice(1);
      queue.running = change;
      await this.#notify(queue, change);
      queue.running = null;
    }
    const more = [...queue.extra.values()];
    queue.extra.clear();
    queue.aborter = new AbortController();
    for (const [event, command] of more) {
      if (this.#isStopping || queue.waiting.length > 0) return;
      queue.running = event;
      await this.#run(queue, event, command);
      queue.running = null;
    }
  }

  async #notify(queue: SubjectQueue, change: AnyStateChange): Promise<void> {
    const { lastNotified } = this.#options;
    const last = lastNotified.get(queue.key);
    const subject = this.#subjects.get(queue.key);
    const all = buildNotifyCommands(
      { ...change, subject: subject ?? change.subject },
      last?.state ?? null,
      this.#origin,
    );
    // If the agent exited while it ran the notify commands for this state change, run only the commands that did not
    // finish.
    const unfinished = last?.state === change.to && last.left.length > 0 ? last.left : null;
    const commands = unfinished === null ? all : all.filter(({ name }) => unfinished.includes(name));
    const listNames = (some: readonly NotifyCommand[]): string[] => some.map(({ name }) => name);
    lastNotified.set(queue.key, { ...(unfinished && last), state: change.to, left: listNames(commands) });
    queue.aborter = new AbortController();
    for (const [index, command] of commands.entries()) {
      if (!(await this.#run(queue, change, command))) return;
      lastNotified.update(queue.key, () => ({ left: listNames(commands.slice(index + 1)) }));
    }
    if (subject === undefined && change.to === 'STOP') lastNotified.set(queue.key, undefined);
  }

  /**
   * Runs one notify command.
   * @returns true if the command finished, successfully or not; false if it was aborted
   */
  async #run(queue: SubjectQueue, change: AnyStateChange, { name, program }: NotifyCommand): Promise<boolean> {
    const { clock, journal, run } = this.#options;
    const [{ signal }, startedMs] = [queue.aborter, clock.now()];
    const running = { command: name, since: clock.wall() };
    const log = (result: ProgramResult): void =>
      logResult(journal, change, name, signal.aborted ? null : result, Math.round(clock.now() - startedMs));
    const end = (result: ProgramResult): void => {
      queue.unended.delete(running);
      log(result);
      if (!signal.aborted && !isServiceSubject(change.subject)) this.#recordResult(queue.key, change, name, result);
    };
    queue.unended.add(running);
    const result = await run(program, signal);
    if (result.ending === undefined) end(result);
    else log(result);
    void result.ending?.then(end);
    return !signal.aborted;
  }

  #recordResult(key: string, { subject, to }: AnyStateChange, name: string, result: ProgramResult): void {
    const { journal, lastNotified, onProgress } = this.#options;
    const state = lastNotified.get(key)?.state;
    if (state === to && name !== 'lower_priority') lastNotified.setFailure(key, name, result.problem);
    // A command that was killed has done nothing after the later ones.
    if (state !== undefined && state !== to && result.exitCode !== null) {
      lastNotified.update(key, () => ({ endedLate: name }));
      const message = `notify command "${name}" for ${subject.name} (${to}) ended after the commands for ${state} had started`;
      journal.log('warning', 'notify.command_out_of_order', message, { subject: subject.name, command: name });
    }
    onProgress?.(key);
  }

  #logMissed({ subject: { name }, to }: AnyStateChange, { state, left }: LastNotified): void {
    const message =
      state === to
        ? `${name} is ${to}; running the notify commands that the previous agent process did not finish: ${left.join(', ')}`
        : `${name} is ${to}, but the last notified state was ${state}; any states in between were missed`;
    this.#options.journal.log('notice', state === to ? 'notify.commands_resumed' : 'notify.states_missed', message, {
      subject: name,
      from: state,
      state: to,
    });
  }

  #logSkipped({ name }: VrrpSubject | ServiceSubject, states: readonly NotifiedState[], reason: string): void {
    const message = `${name}: skipped the notify commands for ${states.join(', ')} because ${reason}`;
    this.#options.journal.log('warning', 'notify.states_skipped', message, { subject: name, states: states.length });
  }
}

export function hasCommands(subject: VrrpSubject | ServiceSubject): boolean {
  if (isServiceSubject(subject)) return true;
  return listNotifyCommands(subject.notify).length > 0;
}

/**
 * Whether notify commands run for this subject when the agent stops. They always run for a VRRP instance or sync group.
 * IPVS keeps working without the agent, so a service's commands run only if `quorum.on_stop` is `down`.
 */
function stopsWithAgent(subject: VrrpSubject | ServiceSubject): boolean {
  return !isServiceSubject(subject) || subject.commands.stop !== null;
}
