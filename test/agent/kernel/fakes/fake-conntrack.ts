/** A conntrack table in memory. Like the kernel's, it refuses an entry that shares either of its tuples with another. */
const toTuples = (own) => [
  [own.protocol, own.client, own.clientPort, own.virtual, own.virtualPort].join(),
  [own.protocol, own.destination, own.destinationPort, own.source, own.sourcePort].join(),
];

export class FakeConntrack {
  entries = [];

  list = async (select) => this.entries.filter(select);

  add = async (mappings) =>
    mappings.filter((mapping) => {
      const isTaken = this.entries.some((entry) => toTuples(entry).some((tuple) => toTuples(mapping).includes(tuple)));
      if (!isTaken) this.entries.push({ ...mapping, isReplied: true, isOpen: true });
      return isTaken;
    });

  remove = async (connections) => {
    const removed = new Set(connections.map((connection) => toTuples(connection)[0]));
    this.entries = this.entries.filter((entry) => !removed.has(toTuples(entry)[0]));
  };
}

/** A sync channel on which nothing arrives. */
export const SILENT_SYNC_NETWORK = { listen: () => ({ isStale: () => false, close() {} }), send: async () => {} };
