/** The interfaces, addresses and local routes of announced VIPs, in memory. Addresses expire only with a clock. */
export class FakeAnnouncementNetwork {
  interfaces = [{ index: 2, name: 'eth1', up: true, running: true, alias: '' }];
  /** The lifetime of each address, by interface name. */
  readonly assigned = new Map();
  accepted = [];
  readonly #clock;
  readonly #addedMs = new Map();

  constructor(clock = { now: () => 0 }) {
    this.#clock = clock;
  }

  links() {
    return this.interfaces.map((link) => ({ ...link }));
  }

  addresses() {
    return this.interfaces.flatMap(({ index, name }) =>
      Object.entries(this.on(name)).map(([address, validSeconds]) => ({
        ifindex: index,
        address,
        validSeconds,
        scope: 'global',
      })),
    );
  }

  /** Returns the addresses of an interface with their remaining lifetimes. */
  on(name) {
    const remaining = [...(this.assigned.get(name) ?? [])].map(([vip, seconds]) => {
      const ageMs = this.#clock.now() - (this.#addedMs.get(`${name} ${vip}`) ?? 0);
      return [vip, seconds && seconds - Math.floor(ageMs / 1_000)];
    });
    return Object.fromEntries(remaining.filter(([, seconds]) => seconds === null || seconds > 0));
  }

  createDummy(name) {
    this.interfaces.push({ index: this.interfaces.length + 10, name, up: false, running: false, alias: '' });
  }

  activate(name, alias) {
    Object.assign(
      this.interfaces.find((link) => link.name === name),
      { up: true, running: true, alias },
    );
  }

  removeLink(index) {
    this.assigned.delete(this.interfaces.find((link) => link.index === index).name);
    this.interfaces = this.interfaces.filter((link) => link.index !== index);
  }

  addAddresses(device, vips, validSeconds) {
    for (const vip of vips) {
      this.assigned.set(device, (this.assigned.get(device) ?? new Map()).set(vip, validSeconds));
      this.#addedMs.set(`${device} ${vip}`, this.#clock.now());
    }
  }

  removeAddresses(device, vips) {
    for (const vip of vips) this.assigned.get(device)?.delete(vip);
  }

  setAcceptRoutes(vips) {
    this.accepted = [...vips];
  }
}
