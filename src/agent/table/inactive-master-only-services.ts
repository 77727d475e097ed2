/**
 * Finds the `only_when_master` services whose VIPs are not on this director. These services are not health-checked and
 * are left out of the IPVS table. Does no I/O.
 */
import type { Config } from '../../model/config/config.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { buildDesiredTable } from '../../model/table/desired-table.ts';
import { type ServiceEntry, serviceKey } from '../../model/table/ipvs.ts';

/** The VRRP state of an instance, which decides whether this director serves the instance's VIPs. */
export interface InstanceRole {
  readonly name: string;
  readonly state: string;
  /** The VIPs identify a renamed instance while the VRRP process still reports its old name. */
  readonly vips?: readonly string[];
  readonly lameDuckUntil?: number | undefined;
}

/**
 * Returns the names of the `only_when_master` services that must be inactive on this director.
 * @param roles - the states of this director's instances, or null if they are unknown. With null, the services that are
 * already in the kernel stay active.
 */
export function listStandbyServices(
  config: Config,
  self: string,
  roles: readonly InstanceRole[] | null,
  kernel: readonly ServiceEntry[],
): ReadonlySet<string> {
  const masterOnly = config.services.filter(({ onlyWhenMaster }) => onlyWhenMaster);
  if (masterOnly.length === 0) return new Set();
  const isServed = roles === null ? createInKernelFilter(kernel) : createHasVipFilter(config, self, roles);
  return new Set(masterOnly.filter((service) => !isServed(service)).map(({ name }) => name));
}

/** Returns the keys of the kernel services that belong to these configured services. */
export function listServiceKeys(services: readonly ServiceConfig[]): string[] {
  const getHealth = () => ({ verdict: 'unknown', forMs: 0 }) as const;
  return buildDesiredTable({ services }, { getHealth, overrides: [], wallMs: 0 }).map(({ service }) =>
    serviceKey(service.id),
  );
}

function createInKernelFilter(kernel: readonly ServiceEntry[]): (service: ServiceConfig) => boolean {
  const present = new Set(kernel.map(({ service }) => serviceKey(service.id)));
  return (service) => listServiceKeys([service]).some((key) => present.has(key));
}

/**
 * Returns a function that tests whether this director serves a VIP of a service. After a planned failover, the new
 * MASTER forwards existing connections to the old MASTER. The old MASTER counts as serving the VIPs until those
 * connections have ended.
 */
function createHasVipFilter(
  config: Config,
  self: string,
  roles: readonly InstanceRole[],
): (service: ServiceConfig) => boolean {
  const serving = roles.filter(({ state, lameDuckUntil }) => state === 'MASTER' || lameDuckUntil !== undefined);
  const names = new Set(serving.map(({ name }) => name));
  const reportedVips = new Set(serving.flatMap(({ vips = [] }) => vips));
  const isServing = (instance: InstanceConfig): boolean =>
    roles.some(({ name }) => name === instance.name)
      ? names.has(instance.name)
      : listVips(instance).some((vip) => reportedVips.has(vip));
  const own = config.directors.find(({ name }) => name === self)?.vips ?? [];
  const servedVips = new Set<string>([
    ...own.map(({ address }) => address),
    ...config.instances.filter(isServing).flatMap(listVips),
  ]);
  return ({ listen }) => listen.some(({ address }) => servedVips.has(address));
}

function listVips({ vips, extraVips }: InstanceConfig): string[] {
  return [...vips, ...extraVips].map(({ address }) => address);
}
