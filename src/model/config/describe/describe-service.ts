/** Converts a virtual service of a Config, with its health checks, back to the keys of the topology file. */

import { formatListenAddress } from '../../address.ts';
import { toCanonicalJson } from '../canonical-json.ts';
import { type CheckConfig, describeCheckKeys } from '../health-check.ts';
import type { Listener } from '../listen-address-schema.ts';
import { hasFallbackFlag } from '../resolve/virtual-service.ts';
import { realserverEntry, sorryServer } from '../schema/service-realservers.ts';
import { service } from '../schema/virtual-service.ts';
import type { DestinationConfig, ServiceConfig, SorryConfig } from '../virtual-service.ts';

export function describeService(config: ServiceConfig): object {
  const { listen, mark, mode, tunnel, scheduler, schedulerPort, schedulerFallback, realservers, ...others } = config;
  const { failOpenShare, sorry, externalMark, ftpPorts, oneWriter, shares, ...rest } = others;
  const common = findCommonChecks(realservers);
  return {
    listen: listen.length === 0 ? null : listen.map(describeListener),
    fwmark: externalMark === undefined ? mark : { mark, external: true, family: `ipv${externalMark.family}` },
    mode,
    ftp: ftpPorts?.length === 0 ? false : ftpPorts,
    tunnel,
    scheduler:
      schedulerPort || schedulerFallback !== hasFallbackFlag(scheduler)
        ? { name: scheduler, flags: schedulerPort ? ['port'] : [], fallback: schedulerFallback }
        : scheduler,
    realservers: realservers.map((destination) => describeDestination(destination, common.length)),
    shares: shares && Object.fromEntries(Object.entries(shares).map(([group, percent]) => [group, `${percent}%`])),
    checks: common.map(describeCheckKeys),
    ...service.describe(rest),
    oneWriter: oneWriter ?? false,
    failOpen: { share: `${Math.round(failOpenShare * 100)}%` },
    sorry: sorry && describeSorry(sorry),
    name: null,
    announced: null,
  };
}

export function describeListener(listener: Listener): string {
  return `${formatListenAddress(listener)}${listener.protocol === 'tcp' ? '' : `/${listener.protocol}`}`;
}

/** Returns the service-level checks: the longest common prefix of the check lists of all realservers. */
function findCommonChecks([first, ...others]: readonly DestinationConfig[]): readonly CheckConfig[] {
  const checks = first?.checks ?? [];
  const end = checks.findIndex((check, index) => {
    const text = toCanonicalJson(check);
    return others.some((other) => toCanonicalJson(other.checks[index]) !== text);
  });
  return end < 0 ? checks : checks.slice(0, end);
}

function describeDestination(destination: DestinationConfig, commonChecks: number): object {
  const { name, port, weight, checks, ...rest } = destination;
  return {
    name,
    // The topology expresses port 0 by omitting the key.
    port: port || null,
    weight,
    ...realserverEntry.describe(rest),
    checks: checks.slice(commonChecks).map(describeCheckKeys),
    address: null,
    shareGroup: null,
  };
}

function describeSorry(sorry: SorryConfig): string | object {
  return sorry.kind === 'local'
    ? 'local'
    : { ...sorryServer.describe(sorry), kind: null, checks: sorry.checks.map(describeCheckKeys) };
}
