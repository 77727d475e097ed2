/** An IPVS table with sessions. They survive the deletion of their destination, until the kernel flushes them. */
import { destinationKey, serviceKey } from '../../src/model/table/ipvs.ts';
import { FakeIpvs } from '../agent/kernel/fakes/fake-ipvs.ts';

export const EXPIRE_NODEST_CONN = 'net.ipv4.vs.expire_nodest_conn';

/** How long a client keeps its connection. */
export const SESSION_MS = 15_000;

export class IpvsWithSessions extends FakeIpvs {
  /** Called after each batch of changes. */
  onChange = () => {};
  /** Called with the service's key and the destination whose sessions have ended. */
  sessionMs = SESSION_MS;
  onFlush = (_service, _destination) => {};
  readonly #sysctls;
  /** The deleted destinations that have sessions. */
  readonly #trash = new Map();
  /** Since when each destination with sessions has had no weight. */
  #idleMs = new Map();

  constructor(sysctls) {
    super();
    this.#sysctls = sysctls;
    sysctls.values.set(EXPIRE_NODEST_CONN, '0');
  }

  override async apply(changes) {
    const results = changes.map((change) => this.#applyOne(change));
    this.onChange();
    return (await Promise.all(results)).flat();
  }

  /** Ends the sessions of the destinations that get no new clients. */
  endSessions(nowMs) {
    const before = this.#idleMs;
    this.#idleMs = new Map();
    for (const { service, destinations } of this.entries)
      for (const { destination } of destinations.filter((own) => own.active > 0 && own.destination.weight === 0)) {
        const keys = [serviceKey(service.id), destinationKey(destination)];
        const sinceMs = before.get(keys.join()) ?? nowMs;
        if (nowMs - sinceMs >= this.sessionMs) this.setCounters(...keys, { active: 0 });
        else this.#idleMs.set(keys.join(), sinceMs);
      }
  }

  /** Each destination with a weight also gets a new connection. */
  override countPacket(service) {
    for (const { destination, stats } of this.list(service)?.filter((own) => own.destination.weight > 0) ?? [])
      this.setCounters(service, destinationKey(destination), {
        stats: { ...stats, connections: stats.connections + 1 },
      });
    super.countPacket(service);
  }

  countProbe(mark) {
    for (const { service, destinations } of this.entries.filter((entry) => entry.service.id.mark === mark))
      this.setCounters(serviceKey(service.id), destinationKey(destinations[0].destination), { inactive: 1 });
  }

  /** Returns the destinations of a service, or undefined if the table lacks it. */
  list(service) {
    if (this.#listed !== this.entries) {
      this.#listed = this.entries;
      this.#byKey = new Map(this.entries.map((entry) => [serviceKey(entry.service.id), entry.destinations]));
    }
    return this.#byKey.get(service);
  }

  #listed;
  #byKey;

  #applyOne(change) {
    if (change.op !== 'new-destination' && change.op !== 'delete-destination') return super.apply([change]);
    const [service, key] = [serviceKey(change.id), destinationKey(change.destination)];
    const found = this.list(service)?.find(({ destination }) => destinationKey(destination) === key);
    const result = super.apply([change]);
    if (change.op === 'new-destination') {
      if (this.#trash.delete(`${service} ${key}`)) this.setCounters(service, key, { active: 1 });
      return result;
    }
    if (found?.active > 0) this.#trash.set(`${service} ${key}`, [service, found.destination]);
    if (this.#sysctls.read(EXPIRE_NODEST_CONN) !== '1') return result;
    for (const flushed of this.#trash.values()) this.onFlush(...flushed);
    this.#trash.clear();
    return result;
  }
}
