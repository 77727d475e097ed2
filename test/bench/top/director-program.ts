/**
 * A director for the `lvsctl top` benchmark: `director-program.ts NAME SERVICES REALSERVERS BUSY`. Runs the real agent
 * on a fake kernel behind an sshd. One in every BUSY realservers gets new connections twice per second. Prints its SSH
 * details as JSON.
 */
import { serviceKey } from '../../../src/model/table/ipvs.ts';
import { instanceReport } from '../../agent/instance-report-fixture.ts';
import { SshDirector } from '../../scenarios/ssh-director.ts';
import { renderTopology } from '../director/topology.ts';

const [name = 'lb1', ...sizes] = process.argv.slice(2);
const [services = 1, realservers = 1, busy = 1] = sizes.map(Number);
const director = new SshDirector(name);
await director.start(renderTopology({ services, realservers, check: null, distinct: false }));
await director.listen();
const { agent, ssh } = director;
console.log(JSON.stringify({ name, port: ssh.port, keys: ssh.folder }));

let connections = 0;
setInterval(() => {
  const isMaster = name === 'lb1';
  const instances = [instanceReport(isMaster ? { state: 'MASTER' } : { priority: 100, basePriority: 100 })];
  agent.vrrp?.send({ type: 'report', instances, latenessMs: { last: 0, worst: 1 } });
  connections += 7;
  void updateCounters();
}, 500);

async function updateCounters(): Promise<void> {
  const stats = { connections, inPackets: 9 * connections, outPackets: 0, inBytes: 900 * connections, outBytes: 0 };
  // Vary the rate on every update, like the kernel's estimates under real traffic.
  const rate = 10 + (connections % 9);
  const rates = { ...stats, connections: rate, inPackets: 9 * rate, inBytes: 900 * rate };
  for (const [index, { service, destinations }] of (await agent.ipvs.read()).entries())
    for (const [position, { destination }] of destinations.entries())
      if ((index * destinations.length + position) % busy === 0)
        agent.ipvs.setCounters(serviceKey(service.id), `${destination.address}:${destination.port}`, {
          active: connections % 100,
          stats,
          rates,
        });
}

process.on('SIGTERM', () => void director.end().then(() => process.exit(0)));
