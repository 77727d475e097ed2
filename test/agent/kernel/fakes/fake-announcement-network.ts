/** The interfaces, addresses and local routes of announced VIPs, in memory. Addresses do not expire. */
export class FakeAnnouncementNetwork {
  interfaces = [{ index: 2, name: 'eth1', up: true, running: true, alias: '' }];
  /** The lifetime of each address, by interface name. */
  readonly assigned = new Map();
  accepted = [];

  links() {
    return structuredClone(this.interfaces);
  }

  addresses() {
    return this.interfaces.flatMap(({ index, name }) =>
      [...(this.assigned.get(name) ?? [])].map(([address, validSeconds]) => ({
        ifindex: index,
        address,
        validSeconds,
        scope: 'global',
      })),
    );
  }

  /** Returns the addresses of an interface with their lifetimes. */
  on(name) {
    return Object.fromEntries(this.assigned.get(name) ?? []);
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
    for (const vip of vips) this.assigned.set(device, (this.assigned.get(device) ?? new Map()).set(vip, validSeconds));
  }

  removeAddresses(device, vips) {
    for (const vip of vips) this.assigned.get(device)?.delete(vip);
  }

  setAcceptRoutes(vips) {
    this.accepted = [...vips];
  }
}
