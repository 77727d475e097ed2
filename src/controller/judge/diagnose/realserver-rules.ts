/** Diagnostic rules for drained realservers and for the test connections to the VIPs. Does no I/O. */

import type { ClusterEvidence } from './diagnostic-data.ts';
import type { Finding } from './finding.ts';

/** Reports the realservers that get no connections because they are drained. */
export function diagnoseDrains({ config, hosts }: ClusterEvidence): Finding[] {
  const drains = hosts
    .flatMap(({ read }) => read?.facts.agent?.state?.overrides ?? [])
    .filter(({ weight }) => weight === 0);
  return config.services.flatMap(({ name: service, realservers }) =>
    realservers.flatMap(({ name }): Finding[] => {
      const drain = drains.find((own) => own.realserver === name && (own.service ?? service) === service);
      if (drain === undefined) return [];
      return [
        {
          step: 'checks',
          severity: 'remark',
          host: name,
          service,
          what: `${name} is drained and gets no new connections`,
          seen: `drained by ${drain.owner}${drain.reason === null ? '' : `: ${drain.reason}`}`,
          mend: [`lvsctl undrain ${name}`],
        },
      ];
    }),
  );
}

/**
 * Reports each VIP and port to which the controller could not connect. Such a failure is only a notice, because the
 * controller may have no route to the VIP, and a firewall on its way may refuse the connection.
 */
export function diagnoseListenerProbes({ answers }: ClusterEvidence): Finding[] {
  return answers.flatMap(({ service, listener, error, isRefused }): Finding[] => {
    if (error === null) return [];
    const [what, reason] = isRefused
      ? [`the VIP ${listener} refuses connections from this machine`, '']
      : [`cannot connect to ${listener} from this machine`, ', since this machine may have no route to the VIP'];
    const mend = [`test from a client${reason}: curl -v http://${listener}/`];
    return [{ step: 'answer', severity: 'remark', host: null, service, what, seen: error, mend }];
  });
}
