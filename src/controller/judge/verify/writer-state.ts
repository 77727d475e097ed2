/** Verifies that all clients of a database get the same writer. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import { groupByWriter } from '../../../model/config/shared-writers.ts';
import { formatDestinationLabel } from '../../../model/destination-label.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { type DirectorView, listReadStates } from '../../../model/status/director-view.ts';
import { findWriter } from '../../../model/status/roles-and-standbys.ts';

export function verifyWriters(config: Config, views: readonly DirectorView[]): Finding[] {
  return groupByWriter(config.services).flatMap((group) => {
    const names = group.map(({ name }) => name);
    const used = names.flatMap((service) =>
      listReadStates(views).flatMap((state) => {
        const writer = findUsedWriter(config, state, service);
        const clients = names.length > 1 ? `the clients of ${service}` : 'its clients';
        return writer ? { writer, text: `${state.director} sends ${clients} to ${writer}` } : [];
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

/** Names the writer as the topology does, because a director can still know a renamed realserver by its old name. */
function findUsedWriter({ realservers }: Config, state: AgentState, service: string): string | undefined {
  const { realserver: label, hasClients } = findWriter(state, service) ?? {};
  if (!label || !hasClients) return undefined;
  const { name, address } =
    state.ipvs.services
      .flatMap((own) => (own.name === service ? own.destinations : []))
      .find(({ name, port }) => name && [name, formatDestinationLabel({ realserver: name, port })].includes(label)) ??
    {};
  const host = realservers.find(({ rips }) => rips.some((rip) => rip === address));
  return name && host ? label.replace(name, host.name) : label;
}
