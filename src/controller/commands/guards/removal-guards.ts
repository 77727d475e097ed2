/** Safety checks that stop a run from removing services or hosts that clients still use (see `--allow-removals`). */

import type { Config } from '../../../model/config/config.ts';
import { isRead } from '../../../model/status/director-view.ts';
import { isKeepalivedRunning } from '../../host/operations/keepalived-service.ts';
import { type ClusterSnapshot, collectAgentStates } from '../../judge/plan/cluster-snapshot.ts';
import { findRemovals } from '../../judge/plan/service-removals.ts';
import { findHeldVip } from '../../judge/verify/path-finding.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { toDirectorView } from '../../reach/read-director.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import { findInUseReasons, type InUseReason } from '../../steps/take-out/hosts-in-use.ts';

/** Empty unless so much is removed that `--allow-removals` is required. */
export function findLargeRemovals({ config, hostSnapshots, shrunkGroups = [] }: ClusterSnapshot): readonly string[] {
  const { what, isLarge } = findRemovals(config, collectAgentStates(hostSnapshots));
  return [...(isLarge ? what : []), ...shrunkGroups];
}

/**
 * Checks that the change does not remove more services than `--allow-removals` permits.
 * @param optionPrefix - how error messages write the option, up to its value
 * @throws Failure (policy) listing the removals, or Failure (bad input) if `allowedCount` is not a number
 */
export function requireRemovalsAllowed(
  view: ClusterSnapshot,
  allowedCount: string | undefined,
  optionPrefix = '--allow-removals ',
): void {
  if (allowedCount !== undefined && !/^\d{1,9}$/.test(allowedCount))
    throw new Failure(
      EXIT.badInput,
      `${optionPrefix}${allowedCount}: expected the number of services that may be removed, such as 1`,
    );
  const removals = findLargeRemovals(view);
  if (removals.length <= Number(allowedCount ?? 0)) return;
  throw new Failure(
    EXIT.policy,
    `nothing was applied, because the change would remove what clients can use now:\n  ${removals.join('\n  ')}`,
    [`if this is intended, add ${optionPrefix}${removals.length}`],
  );
}

/**
 * Checks that the running cluster no longer needs the given hosts.
 * @param empty - the realservers that are known to have no client
 * @throws Failure (policy) if removing these hosts would affect clients
 */
export function requireHostsUnused(
  snapshot: ClusterSnapshot,
  hosts: readonly string[],
  empty: ReadonlySet<string>,
): void {
  const inUseReasons = listRemovalObstacles(snapshot, hosts, empty);
  if (inUseReasons.length === 0) return;
  const hints = [...new Set(inUseReasons.map(({ hint }) => hint))];
  throw new Failure(EXIT.policy, `nothing was removed: ${inUseReasons.map(({ why }) => why).join('; ')}`, hints);
}

/** Lists why the hosts cannot be removed now. A director with an unknown state may be using any of them. */
export function listRemovalObstacles(
  { config, hostSnapshots }: ClusterSnapshot,
  hosts: readonly string[],
  empty: ReadonlySet<string>,
): InUseReason[] {
  const unknown = hosts.length === 0 ? [] : hostSnapshots.flatMap((own) => checkUnreadDirector(config, own));
  return [...unknown, ...findInUseReasons(config, collectAgentStates(hostSnapshots), hosts, empty)];
}

/** A director whose agent is down has no clients, unless it still has a VIP: IPVS then forwards without the agent. */
function checkUnreadDirector({ instances, externalVips = [] }: Config, host: HostSnapshot): InUseReason[] {
  if (!('facts' in host) || host.target.wanted.director === null) return [];
  const view = toDirectorView(host.target.wanted.host, host.facts.agent);
  if (isRead(view)) return [];
  const { director, silence, isHung } = view;
  if (isHung) return [{ why: `${director} cannot tell which hosts are in use: ${silence}`, hint: 'lvsctl status' }];
  const { addresses } = host.facts.network;
  // During a migration, the VIPs may be keepalived's.
  const vips = isKeepalivedRunning(host.facts) ? [] : instances.flatMap((instance) => instance.vips);
  const held =
    vips.flatMap(({ address }) => findHeldVip(addresses, address) ?? [])[0] ??
    addresses.find(({ address }) => externalVips.includes(address));
  if (held === undefined) return [];
  const why = `${director} has the VIP ${held.address}, but cannot tell which hosts are in use: ${silence}`;
  return [{ why, hint: `start the agent with lvsctl apply, or take the VIP off ${director}` }];
}
