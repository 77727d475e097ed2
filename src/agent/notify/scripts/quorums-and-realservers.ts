/**
 * Describes the service quorums and realservers that can have notify commands. The code calls them subjects. Does no
 * I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import type { Argv } from '../../../model/config/field-schemas.ts';
import { omitUnusedDestinations } from '../../../model/config/per-director.ts';
import type { NotifyOptions } from '../../../model/config/schema/notify.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../../model/destination-label.ts';
import { memoize } from '../../../model/memoize.ts';

export interface ServiceSubject {
  readonly type: 'QUORUM' | 'REALSERVER';
  /** The subject's name, for example `http` or `web1 of http`. */
  readonly name: string;
  readonly service: string;
  readonly realserver: string | null;
  readonly vips: readonly string[];
  readonly options: NotifyOptions;
  readonly commands: {
    readonly up: Argv | null;
    readonly down: Argv | null;
    /**
     * The command that runs if the agent is stopped permanently while the quorum or realserver is up, or null for none.
     */
    readonly stop: Argv | null;
  };
}

/**
 * Returns the service quorums and realservers that have notify commands. Quorum commands run with the account and
 * the privileges that the service's `notify` section sets.
 */
export function listServiceSubjects({ services }: Pick<Config, 'services'>): ServiceSubject[] {
  return services.flatMap(listOwnSubjects);
}

const listOwnSubjects = memoize((configured: ServiceConfig): ServiceSubject[] => {
  const service = omitUnusedDestinations(configured);
  const realservers = service.realservers.map((destination) => buildRealserverSubject(service, destination));
  return [buildQuorumSubject(service), ...realservers].filter(
    ({ commands }) => commands.up !== null || commands.down !== null,
  );
});

export function formatRealserverName(service: string, realserver: string): string {
  return `${realserver} of ${service}`;
}

function buildQuorumSubject(service: ServiceConfig): ServiceSubject {
  const { up, down, onStop } = service.quorum;
  return {
    type: 'QUORUM',
    name: service.name,
    realserver: null,
    ...getCommonFields(service),
    options: service.notify,
    commands: { up, down, stop: onStop === 'down' ? down : null },
  };
}

function buildRealserverSubject(service: ServiceConfig, destination: DestinationConfig): ServiceSubject {
  const notify = destination.notify ?? service.notify;
  return {
    type: 'REALSERVER',
    name: formatRealserverName(service.name, getDestinationLabel(service, destination)),
    realserver: destination.name,
    ...getCommonFields(service),
    options: notify,
    commands: { up: notify.up, down: notify.down, stop: null },
  };
}

function getCommonFields({ name, listen }: ServiceConfig) {
  return { service: name, vips: [...new Set(listen.map(({ address }) => address))] };
}
