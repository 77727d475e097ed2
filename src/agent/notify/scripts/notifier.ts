/**
 * Runs the `notify` commands. The commands for one subject (instance, sync group, service quorum or realserver) run one
 * at a time, in the order of the state changes, and once per change. The last notified state is stored on disk. If the
 * state changed while no agent was running, the next agent process therefore runs the commands for the current state.
 */
import type { Renames } from '../../../model/config/renamed-instances.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { Journal } from '../../runtime/journal.ts';
import type { ProgramResult, RunProgram } from '../../runtime/script-runner.ts';
import { type NotifiedState, toSubjectKey, type VrrpSubject } from '../instances-and-sync-groups.ts';
import type { LastNotified, LastNotifiedStore } from '../last-notified-store.ts';
import type { StateChange } from '../state-changes.ts';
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
/** The maximum number of lines and characters of a command's output that are logged. */
const [MAX_LOGGED_LINES, MAX_LOGGED_CHARS] = [5, 400];

export interface NotifierOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  readonly run: RunProgram;
  readonly lastNotified: LastNotifiedStore;
}

interface SubjectQueue {
  readonly key: string;
  waiting: readonly AnyStateChange[];
  running: AnyStateChange | null;
  /** The newest event for the `lower_priority` command. It runs after the waiting changes. */
  lowerPriority: StateChange | null;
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
    queue.lowerPriority = null;
    if (skipped.length > 0) this.#logSkipped(change.subject, skipped, 'the state changes faster than the commands run');
    this.#start(queue);
  }

  /** Runs the `lower_priority` command. Events that arrive while it runs cause one more run. */
  onLowerPriority(event: StateChange): void {
    const queue = this.#getQueue(toSubjectKey(event.subject));
    if (this.#isStopping || (queue.waiting.at(-1)?.to ?? this.#getLastState(queue)) !== 'MASTER') return;
    queue.lowerPriority = event;
    this.#start(queue);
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
    const queue = { key, waiting: [], running: null, lowerPriority: null, aborter: new AbortController(), work: null };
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
    if (queue.work !== null || (queue.waiting.length === 0 && queue.lowerPriority === null)) return;
    queue.work = this.#processQueue(queue).then(() => {
      queue.work = null;
      this.#start(queue);
    });
  }

  async #processQueue(queue: SubjectQueue): Promise<void> {
    for (let change = queue.waiting[0]; change !== undefined; change = queue.waiting[0]) {
      queue.waiting = queue.waiting.slice(1);
      queue.running = change;
      await this.#notify(queue, change);
      queue.running = null;
    }
    const event = queue.lowerPriority;
    queue.lowerPriority = null;
    if (event === null || this.#isStopping) return;
    queue.running = event;
    queue.aborter = new AbortController();
    for (const command of buildLowerPriorityCommands(event, this.#origin))
      await this.#run(event, command, queue.aborter.signal);
    queue.running = null;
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
    const remember = (left: readonly NotifyCommand[]): void =>
      lastNotified.set(queue.key, { state: change.to, left: left.map(({ name }) => name) });
    remember(commands);
    queue.aborter = new AbortController();
    for (const [index, command] of commands.entries()) {
      const hasFinished = await this.#run(change, command, queue.aborter.signal);
      if (!hasFinished) return;
      remember(commands.slice(index + 1));
    }
    if (subject === undefined && change.to === 'STOP') lastNotified.set(queue.key, undefined);
  }

  /**
   * Runs one notify command.
   * @returns true if the command finished, successfully or not; false if it was aborted
   */
  async #run({ subject, to }: AnyStateChange, { name, program }: NotifyCommand, signal: AbortSignal): Promise<boolean> {
    const { clock, journal, run } = this.#options;
    const startedMs = clock.now();
    const result = await run(program, signal);
    const milliseconds = Math.round(clock.now() - startedMs);
    const label = `notify command "${name}" for ${subject.name} (${to})`;
    const fields = { subject: subject.name, type: subject.type, state: to, command: name, milliseconds };
    if (signal.aborted) {
      journal.log('warning', 'notify.command_aborted', `${label} was terminated because the agent is stopping`, fields);
      return false;
    }
    const success = `${label} succeeded${formatOutput(result)}`;
    if (result.isRunning)
      journal.log(
        'notice',
        'notify.command_still_running',
        `${label} is still running; the next command can start`,
        fields,
      );
    else if (result.problem !== undefined)
      journal.log('warning', 'notify.command_failed', `${label} failed: ${result.problem}`, fields);
    else if (result.hint === undefined) journal.log('info', 'notify.command_succeeded', success, fields);
    else journal.log('warning', 'notify.command_succeeded', `${success} (${result.hint})`, fields);
    return true;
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

function hasCommands(subject: VrrpSubject | ServiceSubject): boolean {
  if (isServiceSubject(subject)) return true;
  return Object.values(subject.notify).some(Array.isArray);
}

/**
 * Whether notify commands run for this subject when the agent stops. They always run for a VRRP instance or sync group.
 * IPVS keeps working without the agent, so a service's commands run only if `quorum.on_stop` is `down`.
 */
function stopsWithAgent(subject: VrrpSubject | ServiceSubject): boolean {
  return !isServiceSubject(subject) || subject.commands.stop !== null;
}

function formatOutput({ output }: ProgramResult): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  return lines.length === 0 ? '' : `: ${lines.slice(-MAX_LOGGED_LINES).join(' | ').slice(-MAX_LOGGED_CHARS)}`;
}
