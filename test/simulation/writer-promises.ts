/** Checks promise 17 of docs/reference/promises.md, about services with one writer. It reads the kernels' tables. */
import type { Cluster } from './cluster.ts';

/** Directors whose contact has just begun need a message each way. Each sends one a second. */
const CONTACT_MS = 2_500;

export class WriterPromises {
  readonly #cluster: Cluster;
  readonly #promises;
  /** When two directors last did not hear each other, by their names. */
  readonly #apartMs = new Map();
  /** The machine to which the clients of each service were last sent, and when each director had a cause to leave it. */
  readonly #writers = new Map();

  constructor(cluster: Cluster, promises) {
    this.#cluster = cluster;
    this.#promises = promises;
  }

  check() {
    const cluster = this.#cluster;
    const databases = Map.groupBy(
      cluster.directors.flatMap((own) => this.#listTables(own)),
      ({ database }) => database,
    );
    if (databases.size > 0) this.#noteContacts();
    for (const id of this.#writers.keys()) if (!databases.has(id)) this.#writers.delete(id);
    for (const [id, tables] of databases) {
      // A director without the key sends its clients anywhere.
      if (new Set(tables.map(({ own }) => own)).size < cluster.directors.length) this.#writers.delete(id);
      const used = tables.filter(({ own, service }) => own.answers && cluster.claims(own, service.vip));
      this.#checkOne(id, used);
      this.#checkStays(id, tables, used);
    }
  }

  #listTables(own) {
    return own.setup.databases.flatMap((sharing) =>
      sharing.map((service) => ({
        own,
        service,
        key: `${own.name} ${service.id}`,
        database: sharing.map(({ id }) => id).join(' and '),
        machines: this.#cluster.listServing(own, service).map(({ machine }) => machine),
      })),
    );
  }

  #noteContacts() {
    const { directors, time, network } = this.#cluster;
    for (const one of directors)
      for (const other of directors)
        if (one !== other && (network.disturbances.size > 0 || !this.#cluster.exchanges(one, other)))
          this.#apartMs.set(`${one.name} ${other.name}`, time.nowMs);
  }

  #isApart(one, other) {
    return this.#cluster.time.nowMs - this.#apartMs.get(`${one.name} ${other.name}`) < CONTACT_MS;
  }

  #checkOne(id, used) {
    for (const one of used)
      for (const other of used) {
        const machines = new Set([...one.machines, ...other.machines]);
        const text = `${[...new Set([one.own.name, other.own.name])].join(' and ')} send ${id} to ${[...machines].join(' and ')}`;
        // A configuration is on the disk a moment before its table, and a table changes one destination at a time.
        if (machines.size > 1 && !this.#isApart(one.own, other.own) && this.#promises.lasts(text) > 0)
          this.#promises.break(17, text);
      }
  }

  /** A director without clients is no cause for a move, whatever it sees. */
  #checkStays(id, tables, used) {
    const { nowMs } = this.#cluster.time;
    const before = this.#writers.get(id);
    const causes = before?.causes ?? new Map();
    for (const table of tables) if (!this.#canKeep(table, before?.machine, tables)) causes.set(table.key, nowMs);
    for (const { key } of used) causes.set(`${key} has clients`, nowMs);
    const [machine] = used.find(({ machines }) => machines.length === 1)?.machines ?? [];
    if (machine === undefined) return;
    this.#writers.set(id, { machine, causes, usedMs: nowMs });
    if (before === undefined || before.machine === machine) return;
    const isRecent = (key) => causes.get(key) >= before.usedMs - this.#promises.bounds.settleMs;
    if (!tables.some(({ key }) => isRecent(key) && isRecent(`${key} has clients`)))
      this.#promises.break(17, `${id} moves from ${before.machine} to ${machine} without a cause`);
  }

  #canKeep({ own, service }, machine, tables) {
    const member = service.members.find((its) => its.machine === machine);
    if (!(member?.weight > 0) || !this.#cluster.passes(own, member) || own.isDamped(member)) return false;
    if (own.isDrained(member.name, service.config.name) || own.findSelfDrain(service.config.name, member.name))
      return false;
    // A director that has been alone may not know the writer.
    const peers = tables.filter((other) => other.own !== own);
    return peers.length === 0 || peers.some((other) => !this.#isApart(own, other.own));
  }
}
