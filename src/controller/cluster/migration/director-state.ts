/** One director as a migration finds it: which program speaks VRRP there, and whose addresses it holds. Pure. */
import type { Config } from '../../../model/config/config.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { GRE_DEVICE } from '../../host/desired/tunnels.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { KEEPALIVED_UNIT, readKeepalivedRecord } from '../../host/operations/keepalived-service.ts';

export interface DirectorMigrationState {
  readonly director: string;
  readonly speaks: 'keepalived' | 'agent' | 'both' | 'nobody';
  /** Instances whose addresses it holds. */
  readonly holds: readonly string[];
  /** lvsctl has stopped keepalived there: there is a way back. */
  readonly wasKeepalived: boolean;
  /** Hash of the configuration that its agent has. */
  readonly configHash: string | null;
}

export function getMigrationState(config: Config, director: string, facts: HostFacts): DirectorMigrationState {
  const keepalived = facts.units[KEEPALIVED_UNIT]?.active ?? false;
  const agent = facts.units[AGENT_UNIT]?.active ?? false;
  return {
    director,
    speaks: keepalived ? (agent ? 'both' : 'keepalived') : agent ? 'agent' : 'nobody',
    holds: findHeldInstances(config, director, facts),
    wasKeepalived: readKeepalivedRecord(facts) !== null,
    configHash: agent ? (facts.agent?.state?.config.hash ?? null) : null,
  };
}

const NON_ARP_DEVICES: readonly string[] = ['lo', 'tunl0', GRE_DEVICE];

/** By the addresses themselves: whoever put them there answers for them. On lo and in tunnels they are a realserver's. */
export function findHeldInstances(config: Config, director: string, { network }: Pick<HostFacts, 'network'>): string[] {
  const assigned = new Set(
    network.addresses.filter(({ device }) => !NON_ARP_DEVICES.includes(device)).map(({ address }) => address),
  );
  return config.instances
    .filter(({ speakers }) => speakers.some((speaker) => speaker.director === director))
    .filter(({ vips }) => vips.every(({ address }) => assigned.has(address)))
    .map(({ name }) => name);
}
