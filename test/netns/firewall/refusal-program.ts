/**
 * Prints how the addresses in firewalled-director.ts answer a client, with and without the agent's rules.
 * With the argument `client`, it is that client. With `once`, it only installs all rules and visits.
 */
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { ListedRules } from '../../../src/agent/kernel/listed-rules.ts';
import { openFirewall } from '../../../src/agent/kernel/system-firewall.ts';
import { REMOVE_AGENT_RULES_SCRIPT } from '../../../src/controller/host/operations/agent-removal.ts';
import { printResult } from '../kernel/namespace.ts';

const VIPS = ['10.77.1.100', 'fd77:1::100'];
const [REALSERVER, LOCAL_REALSERVER] = ['10.77.2.21', 'fd77:1::11'];
const [OPEN_PORT, CLOSED_PORT] = [80, 81];
const DELAY_SECONDS = 3;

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
  const rules = [
    ...VIPS.map((address) => ({ kind: 'refusal', address })),
    ...[REALSERVER, LOCAL_REALSERVER].map((address) => ({ kind: 'reply', address, protocol: 'tcp', port: OPEN_PORT })),
  ];
  const listDelays = (seconds) => VIPS.map((address) => ({ kind: 'delay', address, seconds }));
  const install = (desired) => new ListedRules(openFirewall().guard).reconcile(desired);
  execFileSync('ip', ['-n', 'front', 'route', 'add', REALSERVER, 'via', '10.77.1.11']);
  if (process.argv[2] === 'once') {
    const error = await install([...rules, ...listDelays(DELAY_SECONDS)]).catch(({ message }) => message);
    printResult({ error, guarded: visit() });
    return server.close();
  }
  const isInstalled = [await install(rules)];
  const guarded = visit();
  const localCheck = await readAnswer(connect(OPEN_PORT, LOCAL_REALSERVER), 'connect');
  isInstalled.push(await install(listDelays(DELAY_SECONDS)));
  const listing = await openFirewall().guard.list();
  // The delay must count from the first connection, and not from the installation.
  await sleep(DELAY_SECONDS * 1_000);
  const delayed = visit();
  await sleep(DELAY_SECONDS * 1_000);
  const afterDelay = visit();
  // Another program's change makes the agent list its rules again.
  execFileSync('sh', ['-c', 'nft add table inet other || iptables-legacy -t mangle -N other'], { stdio: 'ignore' });
  const isUnchanged = isDeepStrictEqual(await openFirewall().guard.list(), listing);
  await install([]);
  await install([...rules, ...listDelays(600)]);
  const delayedAgain = visit();
  await install([]);
  const restarted = visit();
  await install([...rules, ...listDelays(600)]);
  execFileSync('sh', ['-c', `remove() {\n${REMOVE_AGENT_RULES_SCRIPT}\n}; remove`]);
  printResult({
    isInstalled,
    guarded,
    localCheck,
    delayed,
    afterDelay,
    isUnchanged,
    delayedAgain,
    restarted,
    destroyed: visit(),
  });
  server.close();
}

await (process.argv[2] === 'client' ? runClient() : runDirector());
