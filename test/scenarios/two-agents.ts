/** Starts two unconfigured supervisors that can sync over loopback, each with a fake VRRP process. */
import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AgentFixture } from '../agent/agent-fixture.ts';
import { KEY, keyText } from '../agent/peer-sync/directors-fixture.ts';
import { webTopology } from '../agent/stored-config-fixture.ts';

export interface TwoAgents {
  readonly lb1: AgentFixture;
  readonly lb2: AgentFixture;
  /** A topology with one service and two realservers. The lb1 fixture runs both realservers. */
  readonly topology: string;
}

/** The peer sync port is fixed, so use random addresses to avoid conflicts with a concurrent run of these tests. */
export const SUBNET_OCTET = randomInt(1, 250);

/**
 * @param network - the second octet in 127.0.0.0/8; use a different one in each test file, because files run in
 * parallel
 */
export async function startTwoAgents(network: number): Promise<TwoAgents> {
  const [lb1, lb2] = [new AgentFixture(), new AgentFixture()];
  const servers = [await lb1.realserver(1), await lb1.realserver(2)];
  const topology = webTopology({ ports: servers.map(({ port }) => port) })
    .replace('eth1: 10.77.1.11', `eth1: 127.${network}.${SUBNET_OCTET}.11`)
    .replace('eth1: 10.77.1.12', `eth1: 127.${network}.${SUBNET_OCTET}.12`);
  for (const agent of [lb1, lb2]) {
    writeFileSync(join(agent.folder, 'exchange.key'), keyText(KEY), { mode: 0o600 });
    await agent.startVrrp();
    await agent.start();
  }
  return { lb1, lb2, topology };
}
