/** Verifies that all clients of a database get the same writer. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { groupByWriter } from '../../../model/config/shared-writers.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import { type DirectorView, listReadStates } from '../../../model/status/director-view.ts';
import { findWriter } from '../../../model/status/roles-and-standbys.ts';

export function verifyWriters({ services }: Config, views: readonly DirectorView[]): Finding[] {
  return groupByWriter(services).flatMap((group) => {
    const names = group.map(({ name }) => name);
    const used = names.flatMap((service) =>
      listReadStates(views).flatMap((state) => {
        const { realserver: writer, hasClients } = findWriter(state, service) ?? {};
        const clients = names.length > 1 ? `the clients of ${service}` : 'its clients';
        return writer && hasClients ? { writer, text: `${state.director} sends ${clients} to ${writer}` } : [];
      }),
    );
    if (new Set(used.map(({ writer }) => writer)).size < 2) return [];
    const subject = names.length > 1 ? `services ${names.join(' and ')} have` : `service ${names.join()} has`;
    return createFinding(
      'state.two_writers',
      { service: names[0] ?? null },
      `${subject} two writers: ${used.map(({ text }) => text).join(', and ')}`,
      ['repair peer sync between these directors; until then, run lvsctl drain for one of the writers'],
    );
  });
}
