/** Logs the self-drains, with one event for all services of a realserver. */
import { abbreviateNames } from '../../../model/repeated-lines.ts';
import type { SelfDrainState } from '../../../model/status/agent-state.ts';
import { SELF_DRAIN_REASONS } from '../../../model/status/self-drains.ts';
import type { Journal } from '../../runtime/journal.ts';

const CODES = {
  started: 'check.self_drain_started',
  deferred: 'check.self_drain_deferred',
  ended: 'check.self_drain_ended',
  overdue: 'check.self_drain_overdue',
} as const;

export interface SelfDrainChange extends SelfDrainState {
  readonly kind: keyof typeof CODES;
}

export function logSelfDrainChanges(journal: Journal, changes: readonly SelfDrainChange[]): void {
  for (const [first, ...others] of Map.groupBy(changes, (own) => `${own.realserver} ${own.kind}`).values()) {
    if (first === undefined) continue;
    const { realserver, kind, reason } = first;
    const services = [...new Set([first, ...others].map(({ service }) => service))];
    const [names, how] = [abbreviateNames(services), SELF_DRAIN_REASONS[reason]];
    const message = {
      started: `${realserver} drains itself ${how}, and gets no new connections in ${names}`,
      deferred: `${realserver} wants to drain itself ${how}, but still gets connections, because ${names} cannot do without it`,
      ended: `${realserver} has ended its own drain in ${names}`,
      overdue: `${realserver} has not returned in time after its own drain, so its checks in ${names} count again`,
    }[kind];
    const fields = { realserver, service: services.join(',') };
    journal.log(kind === 'overdue' ? 'warning' : 'notice', CODES[kind], message, fields);
  }
}
