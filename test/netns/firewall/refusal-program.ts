/**
 * Prints how the addresses in firewalled-director.ts answer a client, with and without the agent's rules.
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
const [REALSERVER, LOCAL_REALSERVER] = ['10.77.2.21', 'fd77:1::11'];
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
  const answers = await Promise.all([...VIPS, '10.77.1.101', REALSERVER, LOCAL_REALSERVER].map(visit));
  process.stdout.write(JSON.stringify(answers.map((own) => own.join(' '))), () => process.exit());
}

async function runDirector() {
  const server = createServer((socket) => socket.on('error', () => {}).unref()).listen(OPEN_PORT);
  await once(server, 'listening');
  const client = ['netns', 'exec', 'front', process.execPath, import.meta.filename, 'client'];
  const visit = () => JSON.parse(execFileSync('ip', client, { encoding: 'utf8' }));
  const rules = VIPS.flatMap((vip) => ['reset', 'unreachable'].map((kind) => ({ vip, kind })));
  const sources = [REALSERVER, LOCAL_REALSERVER].map((address) => ({ address, protocol: 'tcp', port: OPEN_PORT }));
  const install = async (refusals, replies) => [
    await new ListedRules(openFirewall().refusals).reconcile(refusals),
    await new ListedRules(openFirewall().untranslatedReplies).reconcile(replies),
  ];
  execFileSync('ip', ['-n', 'front', 'route', 'add', REALSERVER, 'via', '10.77.1.11']);
  const isInstalled = await install(rules, sources);
  const guarded = visit();
  const localCheck = await readAnswer(connect(OPEN_PORT, LOCAL_REALSERVER), 'connect');
  await install([], []);
  const restarted = visit();
  await install(rules, sources);
  execFileSync('sh', ['-c', `remove() {\n${REMOVE_AGENT_RULES_SCRIPT}\n}; remove`]);
  printResult({ isInstalled, guarded, localCheck, restarted, destroyed: visit() });
  server.close();
}

await (process.argv[2] === undefined ? runDirector() : runClient());
