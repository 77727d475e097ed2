/**
 * Manages the macvlan interfaces that carry virtual MACs. An interface exists while its instance is configured. It is
 * up only while the instance has its VIPs, so that a BACKUP neither answers for the virtual MAC nor receives traffic
 * for it. Interfaces without lvs-agent's alias (IFLA_IFALIAS) are never changed.
 */
import { VIRTUAL_INTERFACE_IPV4_SYSCTLS } from '../../../model/config/virtual-mac.ts';
import type { Link } from '../../kernel/addresses.ts';
import type { Macvlan, Macvlans } from '../../kernel/macvlans.ts';
import type { InstanceSetup } from '../protocol/instance-setup.ts';
import type { InstanceChanges } from '../protocol/router-scheduler.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import { isVirtualMacLink, type NetworkSnapshot, VIRTUAL_MAC_ALIAS_PREFIX } from './network-snapshot.ts';
import type { TaskTiming } from './paced-task.ts';

/** The kernel takes 10 ms or more to bring an interface down. Advertisements are sent between slices of this length. */
const SLICE_MS = 20;

export class VirtualInterfaces {
  readonly #timing: TaskTiming;
  readonly #goingDown = new Set<string>();
  #isSliceScheduled = false;
  readonly #macvlans: Macvlans;
  readonly #log: Log;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  /**
   * Whether each virtual MAC interface is up. The values come from the last network snapshot and from the changes that
   * this class has made since.
   */
  #up = new Map<string, boolean>();
  #links: readonly Link[] = [];
  #problems: Readonly<Record<string, string>> = {};

  constructor(macvlans: Macvlans, timing: TaskTiming, log: Log) {
    this.#timing = timing;
    this.#macvlans = macvlans;
    this.#log = log;
    this.#logChange = createChangeLogger(log);
  }

  /** By interface name, the reason why the interface is unusable. */
  get problems(): Readonly<Record<string, string>> {
    return this.#problems;
  }

  /**
   * Creates the interfaces that the instances need and removes the others.
   * @param read - takes a new snapshot of the network; its errors are passed on to the caller
   * @returns the snapshot after the changes
   */
  update(setups: readonly InstanceSetup[], host: NetworkSnapshot, read: () => NetworkSnapshot): NetworkSnapshot {
    const desired = new Map(setups.flatMap(toMacvlans).map((macvlan) => [macvlan.name, macvlan]));
    const obsolete = host.links.filter(
      (link) => isVirtualMacLink(link) && !matchesMacvlan(link, desired.get(link.name), host),
    );
    for (const link of obsolete) this.#remove(link);
    const remaining = { ...host, links: host.links.filter((link) => !obsolete.includes(link)) };
    const [problems, hasCreated] = this.#createMissing([...desired.values()], remaining);
    this.#problems = problems;
    for (const { name } of desired.values()) this.#logChange(name, 'error', problems[name], { interface: name });
    const now = obsolete.length > 0 || hasCreated ? read() : host;
    const managed = now.links.filter(isVirtualMacLink);
    this.#up = new Map(managed.map(({ name, up }) => [name, up]));
    this.#links = managed;
    return now;
  }

  bringUpActive({ after }: InstanceChanges): void {
    for (const { setup, holdsAddresses } of after.values())
      if (holdsAddresses) this.#bringUp(setup.virtualMac?.interface);
  }

  /**
   * Brings down the interfaces of instances that do not have their VIPs. An interface without an instance is left as it
   * is, because a starting instance may be about to take it over.
   */
  bringDownInactive({ after }: InstanceChanges): void {
    for (const { setup, holdsAddresses } of after.values()) {
      const name = setup.virtualMac?.interface;
      if (!holdsAddresses && name !== undefined && this.#up.get(name)) this.#goingDown.add(name);
    }
    if (this.#goingDown.size > 0 && !this.#isSliceScheduled) this.#bringDownSome(SLICE_MS);
  }

  /**
   * Stops managing the virtual MAC interfaces.
   * @param release - true removes the interfaces; false leaves them for the next process
   */
  stop(release: boolean): void {
    if (release) for (const { index } of this.#links) this.#macvlans.remove(index);
    else this.#bringDownSome(Number.POSITIVE_INFINITY);
    this.#goingDown.clear();
    this.#macvlans.close();
  }

  #bringDownSome(forMs: number): void {
    const { clock, afterInput } = this.#timing;
    const endMs = clock.now() + forMs;
    for (const name of this.#goingDown) {
      if (clock.now() >= endMs) break;
      this.#goingDown.delete(name);
      this.#set(name, false);
    }
    this.#isSliceScheduled = this.#goingDown.size > 0;
    if (this.#isSliceScheduled) afterInput(() => this.#bringDownSome(SLICE_MS));
  }

  /** While an interface gets a new name, the old one has the same alias and MAC. Only one of them can be up. */
  #bringUp(name: string | undefined): void {
    if (name === undefined) return;
    this.#goingDown.delete(name);
    if (this.#up.get(name) !== false) return;
    const alias = this.#links.find((link) => link.name === name)?.alias;
    for (const link of this.#links) if (link.alias === alias && link.name !== name) this.#set(link.name, false);
    this.#set(name, true);
  }

  #set(name: string, up: boolean): void {
    const was = this.#up.get(name);
    if (was === undefined || was === up) return;
    const error = this.#macvlans.setUp(name, up);
    this.#logChange(`setting interface ${name} ${up ? 'up' : 'down'}`, 'error', error?.message, { interface: name });
    if (error === undefined) this.#up.set(name, up);
  }

  /**
   * Creates the virtual MAC interfaces that do not exist yet.
   * @returns the problems by interface name, and whether any interface was created
   */
  #createMissing(desired: readonly Macvlan[], host: NetworkSnapshot): [Record<string, string>, boolean] {
    const problems: Record<string, string> = {};
    let hasCreated = false;
    for (const macvlan of desired) {
      const { name, base, mac } = macvlan;
      const problem = findConflict(macvlan, host);
      if (problem !== undefined) problems[name] = problem;
      // Skip the interface if its parent is missing, because that is already reported as a fault of the instance.
      if (problem !== undefined || hasLink(host, name) || !hasLink(host, base)) continue;
      const error = this.#macvlans.add(macvlan);
      if (error !== undefined) problems[name] = error.message;
      else {
        hasCreated = true;
        this.#log('info', 'created the virtual MAC interface', { interface: name, base, mac });
      }
    }
    return [problems, hasCreated];
  }

  #remove({ name, index }: Link): void {
    const error = this.#macvlans.remove(index);
    if (error === undefined) this.#log('info', 'removed the virtual MAC interface', { interface: name });
    else this.#logChange(`removing interface ${name}`, 'error', error.message, { interface: name });
  }
}

function toMacvlans({ virtualMac, interface: base, vrid, family }: InstanceSetup): Macvlan[] {
  if (virtualMac === undefined) return [];
  const alias = `${VIRTUAL_MAC_ALIAS_PREFIX}${vrid} (IPv${family}) on ${base}`;
  return [{ name: virtualMac.interface, base, mac: virtualMac.mac, alias, ipv4: VIRTUAL_INTERFACE_IPV4_SYSCTLS }];
}

/** Whether an existing link has the wanted settings. */
function matchesMacvlan({ alias, mac, macvlan }: Link, desired: Macvlan | undefined, host: NetworkSnapshot): boolean {
  if (desired === undefined || alias !== desired.alias || mac !== desired.mac) return false;
  return macvlan?.isVepa === true && macvlan.baseIndex === findBaseIndex(desired, host);
}

/**
 * Returns the index of the interface that the kernel uses as the parent. If the configured parent is itself a macvlan,
 * the kernel uses the parent of that macvlan (drivers/net/macvlan.c).
 */
function findBaseIndex({ base }: Macvlan, { links }: NetworkSnapshot): number | undefined {
  const found = links.find(({ name }) => name === base);
  return found?.macvlan?.baseIndex ?? found?.index;
}

/**
 * Describes another program's interface that has the same name or MAC. The kernel does not bring up two macvlans with
 * the same MAC on one parent.
 */
function findConflict(desired: Macvlan, host: NetworkSnapshot): string | undefined {
  const { name, mac } = desired;
  const present = host.links.find((link) => link.name === name);
  if (present !== undefined && !isVirtualMacLink(present))
    return `interface ${name} already exists and was not created by lvs-agent`;
  if (present?.up) return undefined;
  const baseIndex = findBaseIndex(desired, host);
  const other = host.links.find(
    (link) => link.mac === mac && link.up && link.macvlan?.baseIndex === baseIndex && link.alias !== desired.alias,
  );
  return other && `interface ${other.name} already uses the virtual MAC ${mac}`;
}

function hasLink({ links }: NetworkSnapshot, name: string): boolean {
  return links.some((link) => link.name === name);
}
