/** In-memory interfaces and addresses. Address lifetimes expire with the clock, as in the kernel. */

import type {
  AddressEvents,
  Addresses,
  AddressRequest,
  AddressTarget,
  KernelAddress,
  Link,
} from '../../../../src/agent/kernel/addresses.ts';
import type { Clock } from '../../../../src/agent/kernel/clock.ts';
import { KernelError } from '../../../../src/agent/kernel/kernel-error.ts';
import { getFamily } from '../../../../src/model/address.ts';

const ETHERNET: Omit<Link, 'index' | 'name'> = {
  up: true,
  running: true,
  carrier: true,
  mac: '02:00:00:00:00:01',
  mtu: 1500,
  alias: '',
  macvlan: null,
};

export class FakeAddresses implements Addresses {
  readonly #clock: Clock;
  #links: Link[] = [];
  #addresses: KernelAddress[] = [];
  readonly #watchers = new Set<AddressEvents>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Creates or changes an interface and notifies the watchers. By default it is up, running and has a carrier. */
  setLink(link: Pick<Link, 'index' | 'name'> & Partial<Link>): void {
    const complete: Link = { ...ETHERNET, ...link };
    this.#links = [...this.#links.filter(({ index }) => index !== complete.index), complete];
    for (const watcher of this.#watchers) watcher.onLink(complete, 'new');
  }

  deleteLink(name: string): void {
    const link = this.#links.find((linkMessage) => linkMessage.name === name);
    if (link === undefined) return;
    this.#links = this.#links.filter((linkMessage) => linkMessage !== link);
    for (const address of this.addresses()) if (address.ifindex === link.index) this.#delete(address);
    for (const watcher of this.#watchers) watcher.onLink(link, 'deleted');
    for (const { name: above, macvlan } of this.#links) if (macvlan?.baseIndex === link.index) this.deleteLink(above);
  }

  loseEvents(): void {
    for (const watcher of this.#watchers) watcher.onLost();
  }

  links(): readonly Link[] {
    return this.#links;
  }

  addresses(): readonly KernelAddress[] {
    const nowMs = this.#clock.now();
    const remaining = (seconds: number | null, sinceMs: number): number | null =>
      seconds === null ? null : Math.max(0, seconds - Math.floor((nowMs - sinceMs) / 1000));
    return this.#addresses
      .map((address) => ({
        ...address,
        validSeconds: remaining(address.validSeconds, address.refreshedAtMs),
        preferredSeconds: remaining(address.preferredSeconds, address.refreshedAtMs),
      }))
      .filter(({ validSeconds }) => validSeconds === null || validSeconds > 0);
  }

  addAll(requests: readonly AddressRequest[]) {
    return requests.map((request) => this.add(request));
  }

  removeAll(targets: readonly AddressTarget[]) {
    return targets.map((target) => this.remove(target));
  }

  add(request: AddressRequest): KernelError | undefined {
    const link = this.#links.find(({ name }) => name === request.interface);
    const target = `${request.address}/${request.prefixLength} dev ${request.interface}`;
    if (link === undefined) return new KernelError({ operation: 'add address', target, errno: 19 });
    const nowMs = this.#clock.now();
    const old = this.addresses().find(
      (candidate) => candidate.ifindex === link.index && candidate.address === request.address,
    );
    const address: KernelAddress = {
      ifindex: link.index,
      family: getFamily(request.address),
      address: request.address,
      prefixLength: request.prefixLength,
      scope: request.scope,
      label: request.label ?? (getFamily(request.address) === 4 ? request.interface : null),
      broadcast: request.broadcast,
      secondary: false,
      tentative: false,
      dadFailed: false,
      validSeconds: request.validSeconds,
      preferredSeconds: getFamily(request.address) === 6 ? 0 : request.validSeconds,
      createdAtMs: old?.createdAtMs ?? nowMs,
      refreshedAtMs: nowMs,
    };
    this.#addresses = [...this.#addresses.filter((candidate) => !isSameAddress(candidate, address)), address];
    for (const watcher of this.#watchers) watcher.onAddress(address, 'new');
    return undefined;
  }

  /** Fake addresses are usable immediately. */
  awaitUsable(): boolean {
    return true;
  }

  remove(target: AddressTarget): KernelError | undefined {
    const link = this.#links.find(({ name }) => name === target.interface);
    const found = this.#addresses.find(
      (address) =>
        address.ifindex === link?.index &&
        address.address === target.address &&
        address.prefixLength === target.prefixLength,
    );
    if (found !== undefined) this.#delete(found);
    return undefined;
  }

  watch(events: AddressEvents): () => void {
    this.#watchers.add(events);
    return () => this.#watchers.delete(events);
  }

  close(): void {
    this.#watchers.clear();
  }

  #delete(address: KernelAddress): void {
    this.#addresses = this.#addresses.filter((candidate) => !isSameAddress(candidate, address));
    for (const watcher of this.#watchers) watcher.onAddress(address, 'deleted');
  }
}

function isSameAddress(left: KernelAddress, right: KernelAddress): boolean {
  return left.ifindex === right.ifindex && left.address === right.address && left.prefixLength === right.prefixLength;
}
