/** Applies a new configuration to the router by stopping, updating and starting instances. */
import type { Address } from '../../../model/address.ts';
import { getUsableSetup, withholdAddedVips } from './added-vips.ts';
import { applyTracking } from './apply-tracking.ts';
import { newProbing } from './duplicate-address-detection.ts';
import { assumeScriptsHealthy } from './evaluate-trackers.ts';
import type { InstanceSetup } from './instance-setup.ts';
import { type Instance, newInstance } from './instance-state.ts';
import { canKeepAddresses, changesMac, isSameRouter } from './reconfigure-instance.ts';
import type { RouterDraft } from './router-draft.ts';
import type { RouterEvent } from './router-state.ts';
import { listUsedVips } from './router-table.ts';
import { adjustFoundStates } from './sync-group.ts';

/**
 * Stops, updates and starts instances to match a new configuration. `found`, `silentMs` and `probes` apply to new
 * instances only. See the `config` event in router-state.ts.
 */
export function reconfigureRouter(draft: RouterDraft, event: Extract<RouterEvent, { type: 'config' }>): void {
  const { setups, found: inKernel, silentMs = {}, probes = false, renames, present } = event;
  if (renames !== undefined) draft.rename(new Map(renames));
  const known = listUsedVips(draft);
  const continuingMasters = removeObsoleteInstances(draft, setups);
  const kept = Object.fromEntries([...continuingMasters.keys()].map((name) => [name, 'fresh'] as const));
  let getFoundState = adjustFoundStates(draft, setups, { ...inKernel, ...kept });
  const added = setups.filter(({ name }) => draft.get(name) === undefined);
  const adopted = added.filter((setup) => getFoundState(setup) === 'fresh');
  draft.around = { ...draft.around, scripts: { ...assumeScriptsHealthy(adopted), ...draft.around.scripts } };
  // Skip the duplicate address check for VIPs on the loopback. They are there because this director was MASTER until
  // recently, and still serves its existing connections.
  const firstStarts = added.filter((setup) => silentMs[setup.name] === undefined && getFoundState(setup) === 'absent');
  if (probes) startProbing(draft, firstStarts, known);
  const starting = new Set(firstStarts);
  const running = setups.filter((setup) => !starting.has(setup));
  if (present !== undefined) withholdAddedVips(draft, running, new Set([...known, ...present]));
  for (const setup of setups) applySetup(draft, getUsableSetup(draft, setup));
  applyTracking(draft);
  getFoundState = adjustFoundStates(draft, setups, { ...inKernel, ...kept }); // A new fault may have ended a MASTER role.
  for (const setup of added) {
    const loopbackLifetimeMs = silentMs[setup.name];
    const before = continuingMasters.get(setup.name);
    const announces = before !== undefined && (changesMac(before.setup, setup) || owesAnnouncement(before));
    const startup = { type: 'startup', found: getFoundState(setup), announces } as const;
    draft.dispatch(
      setup.name,
      loopbackLifetimeMs === undefined ? startup : { ...startup, silentMs: loopbackLifetimeMs },
    );
  }
}

/** The timers end with the old instance, and a takeover may not have announced anything yet. */
function owesAnnouncement({ announceAtMs, reclaimAtMs }: Instance): boolean {
  return announceAtMs.length > 0 || reclaimAtMs !== null;
}

/** Creates an instance, or updates it if its settings have changed. */
function applySetup(draft: RouterDraft, setup: InstanceSetup): void {
  const before = draft.get(setup.name);
  if (before === undefined) draft.put(newInstance(setup, draft.nowMs));
  else if (JSON.stringify(before.setup) !== JSON.stringify(setup)) draft.dispatch(setup.name, { type: 'setup', setup });
}

/** Starts duplicate address detection. Skips addresses that already belonged to any instance of this process. */
function startProbing(draft: RouterDraft, setups: readonly InstanceSetup[], known: ReadonlySet<Address>): void {
  for (const { name, addresses } of setups) {
    const unknown = addresses.map(({ address }) => address).filter((address) => !known.has(address));
    if (unknown.length > 0) draft.probing.set(name, newProbing(unknown, draft.nowMs));
  }
}

/**
 * Stops the instances that were removed or have become a different virtual router.
 * @returns the MASTERs that keep their VIPs while they become a different virtual router, by name
 */
function removeObsoleteInstances(draft: RouterDraft, setups: readonly InstanceSetup[]): ReadonlyMap<string, Instance> {
  const newSetupsByName = new Map(setups.map((setup) => [setup.name, setup]));
  const cause = 'removed from the configuration';
  const ending = draft.list().filter(({ setup }) => {
    const after = newSetupsByName.get(setup.name);
    return after === undefined || !isSameRouter(setup, after);
  });
  const continuingMasters = new Map<string, Instance>();
  for (const instance of ending) {
    const { setup, state } = instance;
    const after = newSetupsByName.get(setup.name);
    const configured = draft.addedVips.get(setup.name)?.setup ?? setup;
    const staysMaster = state === 'MASTER' && after !== undefined && canKeepAddresses(configured, after);
    if (state !== 'INIT') draft.dispatch(setup.name, { type: 'shutdown', release: !staysMaster, cause });
    draft.instances.delete(setup.name);
    if (staysMaster) continuingMasters.set(setup.name, instance);
  }
  return continuingMasters;
}
