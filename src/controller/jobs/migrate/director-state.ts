/** The state of one director during a migration: which daemon runs VRRP and which VIPs it has. Does no I/O. */

import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import { isUnread } from '../../../model/status/director-view.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { GRE_DEVICE } from '../../host/desired/tunnels.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { KEEPALIVED_UNIT, readKeepalivedRecord } from '../../host/operations/keepalived-service.ts';
import { toDirectorView } from '../../reach/read-director.ts';

export interface DirectorMigrationState {
  readonly director: string;
  /** The daemon that runs VRRP on this director. */
  readonly speaks: 'keepalived' | 'agent' | 'both' | 'nobody';
  /** The instances whose VIPs are on this director. */
  readonly holds: readonly string[];
  /** Whether lvsctl stopped keepalived on this director, which makes a rollback possible. */
  readonly wasKeepalived: boolean;
  /** The hash of the agent's configuration on this director. */
  readonly configHash: string | null;
  /** Set if the agent hangs, with the cause and the fix. */
  readonly silence?: string;
}

export function getMigrationState(config: Config, director: string, facts: HostFacts): DirectorMigrationState {
  const keepalived = facts.units[KEEPALIVED_UNIT]?.active ?? false;
  const agent = facts.units[AGENT_UNIT]?.active ?? false;
  const view = toDirectorView(director, facts.agent);
  return {
    director,
    speaks: keepalived ? (agent ? 'both' : 'keepalived') : agent ? 'agent' : 'nobody',
    holds: findHeldInstances(config, director, facts),
    wasKeepalived: readKeepalivedRecord(facts) !== null,
    configHash: agent ? (facts.agent?.state?.config.hash ?? null) : null,
    ...(isUnread(view) && view.isHung && { silence: view.silence }),
  };
}

const NON_ARP_DEVICES: readonly string[] = ['lo', 'tunl0', GRE_DEVICE];

/**
 * Returns the VRRP instances whose VIPs are on this director. The function checks the addresses on the interfaces,
 * which works for both keepalived and lvs-agent. VIPs on `lo` and on tunnel devices are ignored, because the host has
 * those addresses in its role as a realserver.
 */
export function findHeldInstances(config: Config, director: string, { network }: Pick<HostFacts, 'network'>): string[] {
  const assigned = new Set(
    network.addresses.filter(({ device }) => !NON_ARP_DEVICES.includes(device)).map(({ address }) => address),
  );
  return config.instances
    .filter(({ speakers }) => speakers.some((speaker) => speaker.director === director))
    .filter((instance) => listMasterAddresses(instance).length > 0)
    .filter((instance) => listMasterAddresses(instance).every((address) => assigned.has(address)))
    .map(({ name }) => name);
}

/** Returns the addresses by which the MASTER of an instance is recognised. An instance may have none. */
export function listMasterAddresses({ vips, extraVips }: InstanceConfig): Address[] {
  return (vips.length > 0 ? vips : extraVips).map(({ address }) => address);
}

/** Returns the services that may still get packets on a director after all its VRRP instances have left it. */
export function listUnmovedServices({ instances, services }: Config, director: string): ServiceConfig[] {
  const moved = instances
    .filter(({ speakers }) => speakers.some((speaker) => speaker.director === director))
    .flatMap(({ vips, extraVips }) => [...vips, ...extraVips].map(({ address }) => address));
  return services.filter(({ listen }) =>
    listen.length === 0 ? moved.length === 0 : listen.some(({ address }) => !moved.includes(address)),
  );
}
