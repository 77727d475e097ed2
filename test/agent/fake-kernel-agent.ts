/** What the agents in virtual time (virtual-agent.ts) and in real time (agent-fixture.ts) share. */

import { agentState } from '../../src/model/status/agent-state.ts';
import { destinationKey, serviceKey } from '../../src/model/table/ipvs.ts';
import type { FakeVrrp } from './fake-vrrp.ts';
import { FakeAnnouncementNetwork } from './kernel/fakes/fake-announcement-network.ts';
import { FakeClosedConnections } from './kernel/fakes/fake-closed-connections.ts';
import { FakeConnectionTable } from './kernel/fakes/fake-connection-table.ts';
import { FakeConntrack, SILENT_SYNC_NETWORK } from './kernel/fakes/fake-conntrack.ts';
import { FakeFirewall } from './kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from './kernel/fakes/fake-ipvs.ts';
import { FakeSysctls } from './kernel/fakes/fake-sysctls.ts';

/** A web server. Tests can change its behaviour while it runs. */
export interface Realserver {
  port: number;
  behaviour: 'serve' | 'fail' | 'hang';
  requests: number;
}

export abstract class FakeKernelAgent {
  readonly ipvs = new FakeIpvs();
  readonly firewall = new FakeFirewall();
  /** The MAC address of each neighbour that answers. */
  readonly macs = new Map();
  readonly sysctls = new FakeSysctls();
  readonly closed = new FakeClosedConnections();
  /** The IPVS connection table. null stands for one that is too large to read. */
  connections = null;
  readonly connectionTable = new FakeConnectionTable();
  readonly announcementNetwork = new FakeAnnouncementNetwork();
  loadCounters = { cores: [], drops: [], connectionBuckets: null, conntrack: null };
  readonly lines: string[] = [];
  vrrp: FakeVrrp | undefined;

  abstract start(): Promise<void>;
  abstract stop(): Promise<void>;
  protected abstract send(method: string, path: string, body?: unknown): Promise<{ status: number; text: string }>;

  protected get kernel() {
    return {
      ipvs: this.ipvs,
      firewall: this.firewall,
      resolveMacs: async () => this.macs,
      sysctls: this.sysctls,
      closed: this.closed,
      listConnections: async () => this.connections,
      connectionTable: this.connectionTable,
      conntrack: new FakeConntrack(),
      syncNetwork: SILENT_SYNC_NETWORK,
      clientTraffic: { sample: () => null, retain() {}, hasConnections: () => false },
      hasNeighbours: () => true,
      surveyArp: async () => [],
      readLoadCounters: () => this.loadCounters,
      announcementNetwork: this.announcementNetwork,
    };
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  async request(method: string, path: string, body?: unknown) {
    const { status, text } = await this.send(method, path, body);
    return { status, json: text === '' ? null : JSON.parse(text) };
  }

  /** Returns the complete response body. */
  async text(path: string): Promise<string> {
    return (await this.send('GET', path)).text;
  }

  async state() {
    return agentState.parse((await this.request('GET', '/v1/state')).json);
  }

  /** Returns a service's kernel weights, oldest first, in the form `127.0.0.21:80=1 …`. */
  async weights(key = 'tcp 10.77.1.100:80'): Promise<string> {
    const entry = (await this.ipvs.read()).find(({ service }) => serviceKey(service.id) === key);
    if (entry === undefined) return 'none';
    return entry.destinations
      .toReversed()
      .map(({ destination }) => `${destinationKey(destination)}=${destination.weight}`)
      .join(' ');
  }
}
