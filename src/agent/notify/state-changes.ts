/**
 * Converts messages from the VRRP process into an ordered sequence of state changes of instances and sync groups. While
 * the VRRP process is connected, transitions arrive one by one. The first report of each connection gives the current
 * states, which replace any missed transitions.
 */
import { type Renames, renameKeys } from '../../model/config/renamed-instances.ts';
import type { FromVrrp, InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import {
  findRenamedSubjects,
  getGroupState,
  type NotifiedState,
  toNotifiedState,
  toSubjectKey,
  type VrrpSubject,
} from './instances-and-sync-groups.ts';

export interface StateChange<S = VrrpSubject> {
  readonly subject: S;
  readonly to: NotifiedState;
  readonly cause: string;
  /** The instance's advertised priority. It is 0 for a sync group, as in keepalived. */
  readonly priority: number;
  /** The time of the state change, in epoch ms. */
  readonly at: number;
  /**
   * How the change was detected. `transition`: the VRRP process reported the change when it happened. `found`: the
   * change itself was missed, and the new state comes from the first report after connecting to the VRRP process.
   */
  readonly seen: 'transition' | 'found';
}

export type Transition = Extract<FromVrrp, { type: 'transition' }>;
type ChangeDetails = Omit<StateChange, 'subject' | 'to'>;

export class StateChangeTracker {
  readonly #onChange: (change: StateChange) => void;
  #subjects: readonly VrrpSubject[] = [];
  /** Instances that were removed from the configuration but that the VRRP process has not stopped yet. */
  #removed: readonly VrrpSubject[] = [];
  readonly #states = new Map<string, NotifiedState | undefined>();

  constructor(onChange: (change: StateChange) => void) {
    this.#onChange = onChange;
  }

  /** True if all known VRRP instances have stopped on this director. */
  get areStopped(): boolean {
    return [...this.#states.values()].every((state) => state === 'STOP');
  }

  /**
   * Sets the instances and sync groups. One that was only renamed keeps its state, and no change is reported for it.
   * @returns the new keys of the renamed subjects, by old key
   */
  configure(subjects: readonly VrrpSubject[], now: number): Renames {
    const renames = findRenamedSubjects(this.#subjects, subjects);
    const renamedInstances = this.#subjects.flatMap((old): [string, string][] => {
      const successor = subjects.find((subject) => toSubjectKey(subject) === renames.get(toSubjectKey(old)));
      return successor?.type === 'INSTANCE' ? [[old.name, successor.name]] : [];
    });
    renameKeys(this.#states, new Map(renamedInstances));
    const names = new Set([...subjects.map(toSubjectKey), ...renames.keys()]);
    const removed = [...this.#subjects, ...this.#removed].filter((subject) => !names.has(toSubjectKey(subject)));
    this.#subjects = subjects;
    this.#removed = removed.filter(({ type, name }) => type === 'INSTANCE' && this.#states.has(name));
    const details = { cause: 'removed from the configuration', priority: 0, at: now, seen: 'transition' } as const;
    for (const subject of removed) if (subject.type === 'GROUP') this.#onChange({ subject, to: 'STOP', ...details });
    return renames;
  }

  onTransition({ instance, to, cause, at, priority = 0 }: Transition): void {
    const state = toNotifiedState(to);
    this.#states.set(instance, state);
    this.#emit(instance, state, { cause, priority, at, seen: 'transition' });
    if (state === 'STOP') this.#forget(instance);
  }

  /** Handles the first report after connecting to the VRRP process. */
  onConnected(instances: readonly InstanceReport[], now: number): void {
    const reports = new Map(instances.map((instance) => [instance.name, instance]));
    const expected = [...this.#subjects, ...this.#removed].flatMap(({ members }) => members);
    this.#states.clear();
    const names = [...new Set([...reports.keys(), ...expected])];
    for (const name of names) this.#states.set(name, toNotifiedState(reports.get(name)?.state ?? 'INIT'));
    for (const name of names) {
      const {
        cause = 'the instance does not exist in the VRRP process',
        priority = 0,
        since = now,
      } = reports.get(name) ?? {};
      this.#emit(name, this.#states.get(name), { cause, priority, at: since, seen: 'found' });
      if (!reports.has(name)) this.#forget(name);
    }
  }

  #emit(instance: string, state: NotifiedState | undefined, details: ChangeDetails): void {
    for (const subject of [...this.#subjects, ...this.#removed]) {
      if (!subject.members.includes(instance)) continue;
      if (subject.type === 'INSTANCE') {
        if (state !== undefined) this.#onChange({ subject, to: state, ...details });
        continue;
      }
      const to = getGroupState(subject.members.map((member) => this.#states.get(member)));
      if (to !== undefined)
        this.#onChange({ subject, to, ...details, cause: `${instance}: ${details.cause}`, priority: 0 });
    }
  }

  #forget(instance: string): void {
    if (!this.#removed.some(({ name }) => name === instance)) return;
    this.#removed = this.#removed.filter(({ name }) => name !== instance);
    this.#states.delete(instance);
  }
}
