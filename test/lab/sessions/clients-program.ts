/** The clients of server.py. Each message from the parent is a call of one function, and is answered with its result. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const PORT = 7000;
const KINDS = ['client first', 'watch', 'busy client', 'stream'];
let held = [];
let isAsking = false;

async function askOnce(host, localAddress) {
  const socket = connect({ host, port: PORT, localAddress }).setEncoding('utf8');
  socket.on('error', () => {}).write('name\n');
  const answer = await once(socket, 'data', { signal: AbortSignal.timeout(8_000) }).catch(() => ['failed']);
  socket.destroy();
  return answer[0].trim();
}

const calls = {
  /** Returns the realserver of each client. */
  ask: (host, sources) =>
    Promise.all(sources.map((source, index) => sleep(10 * index).then(() => askOnce(host, source)))),
  async keepAsking(host, sources) {
    for (isAsking = true; isAsking;) await calls.ask(host, sources);
  },
  stopAsking() {
    isAsking = false;
  },
  /** Opens one connection from each `[address, port]`. A quarter is of each kind. */
  async open(host, ends) {
    for (const { socket } of held) socket.resetAndDestroy();
    held = [];
    for (const [index, [localAddress, localPort]] of ends.entries()) {
      const socket = connect({ host, port: PORT, localAddress, localPort });
      const own = { socket, kind: KINDS[index % KINDS.length], heardMs: 0 };
      socket.on('error', () => {}).write(`${own.kind}\n`);
      await once(socket, 'data', { signal: AbortSignal.timeout(10_000) });
      socket.on('data', () => {
        own.heardMs = Date.now();
      });
      held.push(own);
    }
  },
  /** Counts the connections that have ended, and those that carry no data after `sinceMs`. */
  async count(sinceMs, patienceMs) {
    for (const { socket, kind } of held) if (kind === 'client first' && !socket.destroyed) socket.write('name\n');
    const listSilent = () => held.filter(({ socket, heardMs }) => !socket.destroyed && heardMs < sinceMs);
    for (const endMs = Date.now() + patienceMs; listSilent().length > 0 && Date.now() < endMs;) await sleep(100);
    return { ended: held.filter(({ socket }) => socket.destroyed).length, hung: listSilent().length };
  },
};

setInterval(() => {
  for (const { socket, kind } of held) if (kind === 'busy client' && !socket.destroyed) socket.write('name\n');
}, 500);
process.on('message', async ({ id, name, args }) => process.send({ id, result: await calls[name](...args) }));
process.on('disconnect', () => process.exit());
