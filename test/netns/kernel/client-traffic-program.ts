/** Prints what the agent sees of a connection on the loopback. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { openClientTraffic } from '../../../src/agent/kernel/client-traffic.ts';
import { loadRawio } from '../../../src/agent/kernel/rawio.ts';
import { ip, listOpenSockets, printResult } from './namespace.ts';

ip('link set lo up');
for (const address of ['10.0.0.1', '10.0.0.100', 'fd00::1', 'fd00::100']) ip(`address add ${address} dev lo`);
const traffic = openClientTraffic(loadRawio());
const server = createServer((socket) => socket.resume()).listen(80, '::');
await once(server, 'listening');
const socketsBefore = listOpenSockets().length;
traffic.sample('lo');
const watching = listOpenSockets().length - socketsBefore;
traffic.retain(new Set());
const result = { sockets: [watching, listOpenSockets().length - socketsBefore], missing: traffic.sample('eth9') };

for (const [localAddress, host] of [
  ['10.0.0.1', '10.0.0.100'],
  ['fd00::1', 'fd00::100'],
]) {
  traffic.sample('lo');
  const before = traffic.hasConnections([host]);
  const client = connect({ host, port: 80, localAddress });
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  const [{ sources, destinations }, during] = [traffic.sample('lo'), traffic.hasConnections([host])];
  client.end();
  await once(accepted, 'close');
  const connections = [before, during, traffic.hasConnections([host])];
  result[host] = { first: [[...sources][0], [...destinations][0]], connections };
}
printResult(result);
process.exit();
