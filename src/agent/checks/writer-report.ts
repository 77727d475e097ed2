/** Describes the writer of a service for the agent's state and its events. Does no I/O. */

import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { describeSecondWriters, type WriterReport } from '../../model/status/roles-and-standbys.ts';
import { listSecondWriters } from './health/one-writer.ts';
import type { ServiceChange } from './health/service-events.ts';
import type { ServiceHealth } from './health/service-health.ts';
import type { ServiceMember } from './health/service-member.ts';

export function describeWriter(
  { writer, waiting }: ServiceHealth,
  members: readonly ServiceMember[],
  hasClients: boolean,
): WriterReport | undefined {
  if (writer === undefined) return undefined;
  const findName = (wanted: string | null): string | null => members.find(({ id }) => id === wanted)?.name ?? null;
  return {
    realserver: writer.awaits === undefined ? findName(writer.selected) : null,
    chosen: findName(writer.choice.writer),
    hasClients,
    waiting: [...waiting],
    claimants: listSecondWriters(writer, members),
  };
}

/** @param before - undefined at the first evaluation */
export function listWriterChanges(
  service: ServiceConfig,
  before: WriterReport | undefined,
  now: WriterReport,
): ServiceChange[] {
  const changes: ServiceChange[] = [];
  if (now.realserver !== null && now.realserver !== before?.realserver) {
    const message = `${service.name}: the writer is ${now.realserver}`;
    changes.push({ service, code: 'check.writer_changed', level: 'notice', message });
  }
  if (now.claimants.some((name) => !before?.claimants.includes(name))) {
    const message = describeSecondWriters(service.name, now);
    changes.push({ service, code: 'check.second_writer', level: 'warning', message });
  }
  return changes;
}
