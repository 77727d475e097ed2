/**
 * Diagnostic rules for the realserver side of a service: health checks, realserver settings, and test connections to
 * the VIP. Does no I/O.
 */

import { getFamily } from '../../../model/address.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { AgentState, CheckState } from '../../../model/status/agent-state.ts';
import type { ServedListener } from '../../host/desired/desired-host.ts';
import type { ClusterEvidence, HostEvidence } from './diagnostic-data.ts';
import type { Finding } from './finding.ts';

/** Reports failing checks, and healthy realservers that get no connections because they are drained. */
export function diagnoseChecks({ config, hosts }: ClusterEvidence): Finding[] {
  const directors = hosts.flatMap(({ host, read }) => {
    const state = read?.facts.agent?.state;
    return state ? [{ host, state }] : [];
  });
  return config.services.flatMap((service) =>
    [...new Set(service.realservers.map(({ name }) => name))].flatMap((name) => {
      const failing = directors.flatMap(({ host, state }) =>
        state.checks
          .filter((check) => check.service === service.name && check.realserver === name && check.verdict === 'down')
          .map((check) => ({ host, check })),
      );
      const [first] = failing;
      return first === undefined
        ? diagnoseDrain(service, name, directors)
        : [
            describeFailedCheck(
              first.check,
              failing.map(({ host }) => host),
            ),
          ];
    }),
  );
}

function describeFailedCheck(
  { service, realserver, check, lastError }: CheckState,
  seenBy: readonly string[],
): Finding {
  return {
    step: 'checks',
    severity: 'problem',
    host: realserver,
    service,
    what: `${realserver} fails its check for service ${service}: ${lastError ?? 'no error details'}`,
    seen: `${check}, checked by ${[...new Set(seenBy)].join(', ')}`,
    mend: [`lvsctl events --realserver ${realserver}`],
  };
}

function diagnoseDrain(
  { name: service }: ServiceConfig,
  realserver: string,
  directors: readonly { readonly state: AgentState }[],
): Finding[] {
  const override = directors
    .flatMap(({ state }) => state.overrides)
    .find(
      (candidate) =>
        candidate.realserver === realserver && candidate.weight === 0 && (candidate.service ?? service) === service,
    );
  if (override === undefined) return [];
  return [
    {
      step: 'checks',
      severity: 'remark',
      host: realserver,
      service,
      what: `${realserver} is drained and gets no new connections`,
      seen: `drained by ${override.owner}${override.reason === null ? '' : `: ${override.reason}`}`,
      mend: [`lvsctl undrain ${realserver}`],
    },
  ];
}

/** Checks that a socket listens where requests arrive: on the VIP for DR and TUN, on the RIP for NAT. */
export function diagnoseListeningSockets({ config, hosts }: ClusterEvidence): Finding[] {
  return hosts.flatMap((host) =>
    host.wanted.serves.flatMap((served) => diagnoseListeningSocket(host, served, config.services)),
  );
}

function diagnoseListeningSocket(
  { host, read }: HostEvidence,
  served: ServedListener,
  services: readonly ServiceConfig[],
): Finding[] {
  const service = services.find(({ name }) => name === served.service);
  const own = service?.realservers.filter(({ name }) => name === host) ?? [];
  if (read === null || service === undefined) return [];
  const at = served.forward === 'nat' ? served.rip : served.address;
  return service.listen
    .filter(({ address, protocol }) => address === served.address && protocol !== 'sctp')
    .flatMap((listener) =>
      own.map(({ port }) => ({ ...listener, port: (served.forward === 'nat' && port) || listener.port })),
    )
    .flatMap(({ port, protocol }): Finding[] => {
      const isListening = read.vitals.listening.some(
        (listening) =>
          listening.port === port &&
          listening.protocol === protocol &&
          (listening.address === at ||
            listening.address === '::' ||
            (listening.address === '0.0.0.0' && getFamily(at) === 4)),
      );
      if (port === 0 || isListening) return [];
      const elsewhere = read.vitals.listening.filter(
        (listening) => listening.port === port && listening.protocol === protocol,
      );
      const where = elsewhere.map(({ address }) => address).join(', ');
      return [
        {
          step: 'realserver',
          severity: 'problem',
          host,
          service: service.name,
          what: `nothing is listening on ${at} port ${port} on ${host}`,
          seen: where === '' ? `no socket is bound to ${protocol} port ${port}` : `the port is bound only to ${where}`,
          mend: [
            `ssh ${host} systemctl --failed   # lists failed units; then start the program that serves ${service.name}`,
          ],
        },
      ];
    });
}

/**
 * Detects a realserver that has a strict rp_filter and asymmetric routing. The kernel then silently drops requests,
 * because the replies would leave by another interface.
 */
export function diagnoseReversePathFilter({ hosts }: ClusterEvidence): Finding[] {
  return hosts.flatMap(({ host, wanted, read }): Finding[] => {
    const rip = wanted.serves.find(({ forward }) => forward === 'dr')?.rip;
    const on = read?.facts.network.addresses.find(({ address }) => address === rip)?.device;
    const { interfaces = {}, defaultDevice = null } = read?.vitals ?? {};
    const strict = Math.max(
      interfaces[on ?? '']?.reversePathFilter ?? 0,
      Number(read?.facts.sysctls['net.ipv4.conf.all.rp_filter'] ?? 0),
    );
    if (rip === undefined || on === undefined || strict !== 1 || defaultDevice === null || defaultDevice === on)
      return [];
    return [
      {
        step: 'realserver',
        severity: 'problem',
        host,
        service: null,
        what: `${host} drops client requests because they arrive on ${on} but replies would leave through ${defaultDevice}`,
        seen: `rp_filter is 1 (strict) on ${on}, and the default route uses ${defaultDevice}`,
        mend: [`ssh ${host} sysctl -w net.ipv4.conf.${on}.rp_filter=2   # also set it in realservers.${host}.sysctl`],
      },
    ];
  });
}

/**
 * Reports each VIP and port to which the controller could not connect. Such a failure is only a notice, because the
 * controller may have no route to the VIP.
 */
export function diagnoseListenerProbes({ answers }: ClusterEvidence): Finding[] {
  return answers.flatMap(({ service, listener, error }): Finding[] =>
    error === null
      ? []
      : [
          {
            step: 'answer',
            severity: 'remark',
            host: null,
            service,
            what: `cannot connect to ${listener} from this machine`,
            seen: error,
            mend: [`test from a client, since this machine may have no route to the VIP: curl -v http://${listener}/`],
          },
        ],
  );
}
