/** Describes the limits of source NAT, masquerading, external marks and host-wide settings, which every plan shows. */

import type { Config } from '../../../model/config/config.ts';
import { divideDirectServices, findKeptSource } from '../../../model/config/connection-tracking.ts';
import { listFleetingSources } from '../../../model/config/masquerading.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { listFirst } from '../../../model/repeated-lines.ts';

export function listLayoutNotes(config: Config): string[] {
  const { services, realservers } = config;
  const canFailOver = config.directors.length > 1;
  const notes: [subjects: readonly { readonly name: string }[], describe: (names: string) => string][] = [
    [
      services.filter(({ sourceNat }) => sourceNat !== undefined),
      (names) => `source NAT hides the client's address from the realservers of service ${names}.`,
    ],
    [
      services.filter(({ sourceNat }) => sourceNat === true && canFailOver),
      (names) => `a failover resets the open connections of service ${names}. To keep them, give \`source_nat\` a VIP.`,
    ],
    [
      services.filter((own) => canFailOver && typeof own.sourceNat === 'string' && !findKeptSource(config, own)),
      (names) =>
        `a failover cuts the open connections of service ${names}. To keep them, their source must be a VRRP VIP, and connection sync must be on.`,
    ],
    [
      canFailOver ? listFleetingSources(config) : [],
      (names) =>
        `a failover cuts the masqueraded connections of ${names}. To keep them, masquerade to a VIP and set \`sync.conntrackd\`.`,
    ],
    [
      realservers.filter(({ gateway, masquerade }) => gateway?.scope === 'host' && masquerade === undefined),
      (names) =>
        `outbound connections of ${names} pass the MASTER (\`scope: host\`) and keep the RIP as their source. If other networks have no route to it, set \`masquerade: true\`.`,
    ],
    [
      services.filter(needsForeignVips),
      (names) =>
        `lvsctl adds no VIP to the realservers of service ${names}, because the service has no \`listen\`. They must accept the marked packets already.`,
    ],
    [
      divideDirectServices(config).tracked.filter(mayUseTcp),
      (names) =>
        `clients of service ${names} that reuse a source port wait 1 s, because net.ipv4.vs.conntrack=1 (for source NAT) applies to all services. A DR or TUN service is exempt unless it has an external mark, a NAT sorry server, or many ports on an address that NAT also uses.`,
    ],
    [
      services.some(expiresConnections) ? services.filter(keepsRemovedConnections) : [],
      (names) =>
        `connections to a failed realserver of service ${names} (\`on_fail: remove\`) may be reset even if it recovers, because other services turn on net.ipv4.vs.expire_nodest_conn for the whole director when one of their realservers fails or is drained.`,
    ],
  ];
  return notes.flatMap(([subjects, describe]) =>
    subjects.length === 0
      ? []
      : [
          describe(
            listFirst(
              subjects.map(({ name }) => name),
              5,
            ),
          ),
        ],
  );
}

function mayUseTcp({ listen }: ServiceConfig): boolean {
  return listen.length === 0 || listen.some(({ protocol }) => protocol !== 'udp');
}

/** Whether connections can continue when a realserver returns to the table, as long as the kernel keeps their entries. */
function keepsRemovedConnections(service: ServiceConfig): boolean {
  return service.onFail.action === 'remove' && mayUseTcp(service);
}

/** Whether a failed check makes the agent turn on expire_nodest_conn (agent/ipvs/expire-connections.ts). */
function expiresConnections(service: ServiceConfig): boolean {
  if (service.failBack?.connections === 'keep') return true;
  return service.onFail.action !== 'reset' && !keepsRemovedConnections(service);
}

function needsForeignVips({ mode, listen }: ServiceConfig): boolean {
  return mode !== 'nat' && listen.length === 0;
}
