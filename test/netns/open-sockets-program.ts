/** Brings real TCP connections into each state, and prints which of them a drain counts. Runs in a new network namespace. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { openSocketsFact } from '../../src/controller/host/facts/open-sockets.ts';
import { waitUntil } from '../wait.ts';
import { printResult } from './kernel/namespace.ts';

const [address = '', listen = ''] = process.argv.slice(2);
const sh = (script: string) => execFileSync('sh', ['-ec', script], { encoding: 'utf8' });
// The client's window is then far smaller than an answer that the server's kernel accepts at once.
sh(`ip link set lo up; echo 4096 4096 4096 >/proc/sys/net/ipv4/tcp_rmem; echo 999999 999999 999999 >/proc/sys/net/ipv4/tcp_wmem
nft 'add table inet test; add chain inet test input { type filter hook input priority 0; }'`);
const server = createServer({ allowHalfOpen: true }).listen(80, listen);
await once(server, 'listening');

const closeSocket = (socket: Socket) => once(socket.destroy(), 'close');
const CASES: Record<string, [state: string, act: (client: Socket, served: Socket) => unknown]> = {
  idle: ['01', () => {}],
  'half-closed by the client': ['08', (client) => client.end()],
  'half-closed by the application': ['05', (_client, served) => served.end()],
  'closed with undelivered data': [
    '04',
    (_client, served) => served.write(Buffer.alloc(200_000), () => served.destroy()),
  ],
  'closed, and the client has vanished': [
    '04',
    (client, served) => sh(`nft add rule inet test input tcp dport ${client.localPort} drop`) || closeSocket(served),
  ],
  'closed, and the client stays': ['05', (_client, served) => closeSocket(served)],
  'closed by both': ['06', (client, served) => closeSocket(served).then(() => closeSocket(client))],
};

const names = new Map<number, string>();
for (const [name, [state, act]] of Object.entries(CASES)) {
  const client = connect({ host: address, port: 80, allowHalfOpen: true });
  const [[served]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  const port = client.localPort!;
  names.set(port, name);
  await act(client, served);
  const line = new RegExp(`:0050 \\w+:${port.toString(16).toUpperCase()} ${state} `);
  await waitUntil(name, () => line.test(sh('cat /proc/net/tcp*')));
}
const { items, isWhole } = openSocketsFact.parse(sh(openSocketsFact.script([{ address, port: 70, lastPort: 90 }])));
printResult({
  isWhole,
  addresses: [...new Set(items.map((item) => item.address))],
  counted: items.map(({ peerPort }) => names.get(peerPort)).sort(),
});
process.exit(0);
