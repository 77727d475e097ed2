/**
 * Prints which addresses of the director in firewalled-director.ts refuse a client, with and without the agent's rules.
 * With an argument, it is that client.
 */
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { ListedRules } from '../../../src/agent/kernel/listed-rules.ts';
import { openFirewall } from '../../../src/agent/kernel/system-firewall.ts';
import { REMOVE_AGENT_RULES_SCRIPT } from '../../../src/controller/host/operations/agent-removal.ts';
import { printResult } from '../kernel/namespace.ts';

const VIPS = ['10.77.1.100', 'fd77:1::100'];
const [OPEN_PORT, CLOSED_PORT] = [80, 81];

async function readAnswer(socket, event) {
  const outcome = await once(socket, event, { signal: AbortSignal.timeout(1_500) }).then(
    () => 'served',
    ({ code }) => (code === 'ECONNREFUSED' ? 'refused' : 'silent'),
  );
  socket.unref();
  return outcome;
}

async function runClient() {
  const visit = (address) => {
    const udp = createSocket(address.includes(':') ? 'udp6' : 'udp4');
    udp.connect(CLOSED_PORT, address, () => udp.send('request'));
    const tcp = [OPEN_PORT, CLOSED_PORT].map((port) => readAnswer(connect(port, address), 'connect'));
    return Promise.all([...tcp, readAnswer(udp, 'message')]);
  };
  const answers = await Promise.all([...VIPS, '10.77.1.101'].map(visit));
  process.stdout.write(JSON.stringify(answers.map((own) => own.join(' '))), () => process.exit());
}

async function runDirector() {
  const server = createServer((socket) => socket.on('error', () => {}).unref()).listen(OPEN_PORT);
  await once(server, 'listening');
  const client = ['netns', 'exec', 'front', process.execPath, import.meta.filename, 'client'];
  const visit = () => JSON.parse(execFileSync('ip', client, { encoding: 'utf8' }));
  const rules = VIPS.flatMap((vip) => ['reset', 'unreachable'].map((kind) => ({ vip, kind })));
  const isInstalled = await new ListedRules(openFirewall().refusals).reconcile(rules);
  const guarded = visit();
  await new ListedRules(openFirewall().refusals).reconcile([]);
  const restarted = visit();
  await new ListedRules(openFirewall().refusals).reconcile(rules);
  execFileSync('sh', ['-c', `remove() {\n${REMOVE_AGENT_RULES_SCRIPT}\n}; remove`]);
  printResult({ isInstalled, guarded, restarted, destroyed: visit() });
  server.close();
}

await (process.argv[2] === undefined ? runDirector() : runClient());
