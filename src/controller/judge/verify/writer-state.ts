/** Verifies that the directors that have clients use the same writer. Does no I/O. */

import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { type DirectorView, listReadStates } from '../../../model/status/director-view.ts';
import { findWriter } from '../../../model/status/roles-and-standbys.ts';

export function verifyWriters({ services }: Config, views: readonly DirectorView[]): Finding[] {
  return services.flatMap((service) => {
    const serving = service.oneWriter ? listReadStates(views).filter((state) => hasClients(state, service)) : [];
    const used = serving.flatMap((state) => {
      const writer = findWriter(state, service.name)?.realserver;
      return writer ? { director: state.director, writer } : [];
    });
    if (new Set(used.map(({ writer }) => writer)).size < 2) return [];
    const uses = used.map(({ director, writer }) => `${director} sends its clients to ${writer}`).join(', and ');
    return createFinding(
      'state.two_writers',
      { service: service.name },
      `service ${service.name} has two writers: ${uses}`,
      ['repair peer sync between these directors; until then, run lvsctl drain for one of the writers'],
    );
  });
}

function hasClients({ vrrp, bgp }: AgentState, { listen }: ServiceConfig): boolean {
  const held = [
    ...vrrp.instances.filter(({ state }) => state === 'MASTER'),
    ...(bgp?.announcements ?? []).filter(({ state }) => state === 'announced'),
  ];
  return listen.some(({ address }) => held.some(({ vips }) => vips.includes(address)));
}
