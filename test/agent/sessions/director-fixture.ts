/** The session components of lb2, with a kernel in memory and a clock that the test advances. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { memfs } from 'memfs';
import { Sessions } from '../../../src/agent/sessions/sessions.ts';
import { decodeSyncMessage, SYNC_FLAGS } from '../../../src/agent/wire/ipvs-sync.ts';
import { getConnectionKey, parseConnectionLine, parseKernelAddress } from '../../../src/model/ipvs-connection.ts';
import { FakeHost } from '../fake-host.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { FakeClosedConnections } from '../kernel/fakes/fake-closed-connections.ts';
import { FakeConntrack } from '../kernel/fakes/fake-conntrack.ts';
import { FakeFirewall } from '../kernel/fakes/fake-firewall.ts';
import { tableLine } from '../resync/fixtures.ts';
import { storedConfig } from '../stored-config-fixture.ts';
import { createLiveView } from '../view-fixture.ts';

export const VIP = '10.77.1.100';
export const [WEB1, WEB2] = ['10.77.1.21', '10.77.1.22'];
const STEP_MS = 100;

export function renderTopology(
  service,
  { rest = '', vips = `vrrp: { public: { vrid: 51, vips: [${VIP}], prefer: [lb1, lb2] } }` } = {},
) {
  return `cluster: test
directors: { lb1: { dip: { eth1: 10.77.1.11 } }, lb2: { dip: { eth1: 10.77.1.12 } } }
realservers: { web1: { rip: ${WEB1} }, web2: { rip: ${WEB2} } }
${vips}
${service && `services: { web: { checks: [ping], ${service} } }`}
${rest}`;
}

/** Follows ip_vs_proc_conn and ip_vs_conn_expire: a template keeps its realserver, and outlasts its local connections. */
class SyncedTable {
  entries = new Map();
  #clock;

  constructor(clock) {
    this.#clock = clock;
  }

  add(fields) {
    const entry = parseConnectionLine(tableLine({ origin: 'LOCAL', ...fields }));
    this.entries.set(getConnectionKey(entry), { ...entry, endMs: this.#clock.now() + 1000 * entry.expiresInSeconds });
  }

  receive(message) {
    for (const synced of decodeSyncMessage(0, message)) {
      const key = getConnectionKey(synced);
      const [old, isTemplate] = [this.entries.get(key), synced.flags & SYNC_FLAGS.template];
      const isReplaced = !old || (!isTemplate && old.destination !== synced.destination);
      if (old && isReplaced && synced.flags & SYNC_FLAGS.inactive) continue;
      const state = isTemplate ? 'ASSURED' : { 1: 'ESTABLISHED', 4: 'FIN_WAIT', 6: 'CLOSE' }[synced.state];
      const endMs = this.#clock.now() + 1000 * synced.timeoutSeconds;
      this.entries.set(key, { ...(isReplaced ? { ...synced, isSynced: true } : old), state, endMs });
    }
  }

  expire() {
    const isHeld = (template) =>
      this.entries
        .values()
        .some((own) => own.clientPort > 0 && !own.isSynced && own.destination === template.destination);
    for (const [key, entry] of this.entries) {
      if (entry.endMs > this.#clock.now()) continue;
      if (entry.clientPort === 0 && isHeld(entry)) entry.endMs += 60_000;
      else this.entries.delete(key);
    }
  }

  listPages = async function* () {
    const toEnd = (address, port) => [parseKernelAddress(address), port];
    yield [...this.entries.values()].map((own) =>
      tableLine({
        protocol: own.protocol.toUpperCase(),
        client: toEnd(own.client, own.clientPort),
        virtual: toEnd(own.virtual, own.virtualPort),
        destination: toEnd(own.destination, own.destinationPort),
        state: own.state,
        origin: own.isSynced ? 'SYNC' : 'LOCAL',
      }),
    );
  }.bind(this);

  openLoader = async () => ({
    load: async (messages) => messages.forEach((own) => void this.receive(own)),
    close() {},
  });
}

export function createDirector(topology) {
  const clock = new FakeClock(100_000);
  const director = {
    stored: storedConfig(topology, { self: 'lb2' }),
    state: 'BACKUP',
    weights: { [WEB1]: 1, [WEB2]: 1 },
    peer: { testsSync: true, masters: [VIP] },
    mappings: [],
    events: [],
    sent: [],
    resyncs: 0,
    table: new SyncedTable(clock),
    conntrack: new FakeConntrack(),
    closed: new FakeClosedConnections(),
    firewall: new FakeFirewall(),
    host: new FakeHost(),
    fs: memfs({ '/run/file': '' }).fs,
    /** Delivers a sync message to the kernel and to the agent. */
    hear(message) {
      director.table.receive(message);
      director.listener(message);
    },
    async run(ms) {
      for (let leftMs = ms; leftMs > 0; leftMs -= STEP_MS) {
        director.sessions.update();
        await nextTurn();
        clock.advance(STEP_MS);
        director.table.expire();
      }
    },
    takeOver() {
      director.state = 'MASTER';
      director.sessions.update(true);
    },
  };
  const describeTable = () => {
    const destinations = Object.entries(director.weights).map(([address, weight]) => ({
      destination: { address, port: 80, weight },
      active: 1,
      inactive: 1,
      persistent: 0,
    }));
    const { onePacket, persistence } = director.stored.config.services[0] ?? {};
    return [{ service: { id: { kind: 'address', address: VIP, port: 80 }, onePacket, persistence }, destinations }];
  };
  director.sessions = new Sessions({
    ...director,
    clock,
    runtimeFolder: '/run',
    connectionTable: director.table,
    journal: { log: (_level, _code, message) => director.events.push(message) },
    view: createLiveView(() => ({
      stored: director.stored,
      vrrp: { instances: [instanceReport({ name: 'public', state: director.state })] },
      table: { entries: describeTable() },
      peers: { all: [{ director: 'lb1', lastMessage: { atMs: clock.now(), ...director.peer } }] },
    })),
    syncNetwork: {
      listen(_endpoint, _wantsTemplates, listener) {
        director.listener = listener;
        return { isStale: () => false, close() {} };
      },
      send: async ([message]) => void director.sent.push(Buffer.from(message.subarray(8)).toString()),
    },
    fetchMappings: async () => director.mappings,
    onRecovery: () => director.resyncs++,
  });
  director.sessions.configure(director.stored);
  return director;
}
