/** Describes the limits of source NAT, masquerading and external marks, which every plan shows. */
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';

const ONLY_NEW = 'After a failover only new connections work, because IPVS does not sync the NAT state.';

export function listLayoutNotes({ services, realservers }: Config): string[] {
  const notes: [subjects: readonly { readonly name: string }[], describe: (names: string) => string][] = [
    [
      services.filter(({ sourceNat }) => sourceNat !== undefined),
      (names) => `source NAT hides the client's address from the realservers of service ${names}. ${ONLY_NEW}`,
    ],
    [
      realservers.filter(({ masquerade }) => masquerade !== undefined),
      (names) => `the MASTER masquerades the outbound connections of ${names}. ${ONLY_NEW}`,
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
  ];
  return notes.flatMap(([subjects, describe]) => (subjects.length === 0 ? [] : [describe(formatNames(subjects))]));
}

function needsForeignVips({ mode, listen }: ServiceConfig): boolean {
  return mode !== 'nat' && listen.length === 0;
}

function formatNames(subjects: readonly { readonly name: string }[]): string {
  const shown = subjects.slice(0, 5).map(({ name }) => name);
  return `${shown.join(', ')}${subjects.length > shown.length ? ` and ${subjects.length - shown.length} more` : ''}`;
}
