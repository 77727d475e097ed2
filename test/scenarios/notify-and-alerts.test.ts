import { once } from 'node:events';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { InstanceReport } from '../../src/agent/vrrp/protocol/supervisor-messages.ts';
import type { Alert } from '../../src/model/status/alert.ts';
import type { AgentEvent } from '../../src/model/status/event.ts';
import { AgentFixture } from '../agent/agent-fixture.ts';
import type { Realserver } from '../agent/fake-kernel-agent.ts';
import type { FakeVrrp } from '../agent/fake-vrrp.ts';
import { storedConfig, webTopology } from '../agent/stored-config-fixture.ts';
import { instanceState } from '../controller/host/facts/agent-state-fixture.ts';
import { SmtpServer } from './smtp-server.ts';
import { WebhookServer } from './webhook-server.ts';

const [PASSWORD, TOKEN] = ['hunter2', 't0ken'];

let agent: AgentFixture;
let vrrp: FakeVrrp;
const cleanups: (() => unknown)[] = [];
beforeEach(async () => {
  agent = new AgentFixture();
  vrrp = await agent.startVrrp();
});
afterEach(async () => {
  await agent.end();
  for (const close of cleanups.splice(0)) await close();
});

type State = InstanceReport['state'];
const report = (state: State) =>
  vrrp.send({
    type: 'report',
    latenessMs: { last: 0, worst: 0 },
    instances: [instanceState({ state, cause: 'as found' }) as InstanceReport],
  });
function sendTransition(from: State, to: State): void {
  const cause = `from ${from}`;
  vrrp.send({ type: 'transition', instance: 'public', from, to, cause, at: Date.now(), priority: 110 });
}
async function events(): Promise<AgentEvent[]> {
  const text = await agent.text('/v1/events');
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as AgentEvent);
}
const alerts = () => readdirSync(join(agent.folder, 'alerts'));

/** Starts the agent with this topology, and waits until it has received `state` from the fake VRRP process. */
async function startAgent(topology: string, state: State = 'BACKUP'): Promise<void> {
  await agent.start();
  expect(await agent.request('PUT', '/v1/config', storedConfig(topology))).toMatchObject({ status: 200 });
  await waitForVrrpState(state);
}
async function waitForVrrpState(state: State): Promise<void> {
  await expect
    .poll(async () => {
      report(state);
      return (await agent.state()).vrrp.instances[0]?.state;
    })
    .toBe(state);
}

describe('a notify command', { tags: ['root'] }, () => {
  let folder: string;
  let topology: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'notices-'));
    chmodSync(folder, 0o755);
    cleanups.push(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'log'), '');
    chmodSync(join(folder, 'log'), 0o666);
    // The script sleeps so that a second run would overlap if it started too early.
    const script = `#!/bin/sh
echo "begin $* [$(id -un) $LVS_NAME $LVS_FROM>$LVS_STATE $LVS_CAUSE]" >>${folder}/log
sleep 0.1
echo "ran $1"
echo end >>${folder}/log
`;
    writeFileSync(join(folder, 'script'), script, { mode: 0o755 });
    const commands = ['master', 'backup', 'fault', 'stop'].map((state) => `${state}: [${folder}/script, ${state}]`);
    const notify = `notify: { ${commands.join(', ')}, any: [${folder}/script, any], user: nobody }`;
    topology = webTopology({ ports: [1] }).replace('prefer: [lb1, lb2] }', `prefer: [lb1, lb2], ${notify} }`);
  });
  const scriptLog = () => readFileSync(join(folder, 'log'), 'utf8').split('\n').slice(0, -1);
  const beginLines = () => scriptLog().filter((line) => line.startsWith('begin'));

  it('runs in transition order, one at a time, as the configured user', async () => {
    await startAgent(topology);
    sendTransition('BACKUP', 'MASTER');
    sendTransition('MASTER', 'FAULT');
    await expect.poll(() => scriptLog().length).toBe(12);
    expect(scriptLog().filter((_line, index) => index % 2 === 1)).toEqual(Array(6).fill('end'));
    expect(beginLines()).toEqual([
      'begin backup [nobody public >BACKUP as found]',
      'begin any INSTANCE public BACKUP 110 [nobody public >BACKUP as found]',
      'begin master [nobody public BACKUP>MASTER from BACKUP]',
      'begin any INSTANCE public MASTER 110 [nobody public BACKUP>MASTER from BACKUP]',
      'begin fault [nobody public MASTER>FAULT from MASTER]',
      'begin any INSTANCE public FAULT 110 [nobody public MASTER>FAULT from MASTER]',
    ]);
    const seen = (await events()).filter(({ kind }) => kind === 'vrrp' || kind === 'notify');
    expect(seen.map(({ seq }) => seq)).toEqual(seen.map(({ seq }) => seq).toSorted((a, b) => a - b));
    expect(seen.filter(({ message }) => message.startsWith('public')).map(({ message }) => message)).toEqual([
      expect.stringMatching(/^public has been BACKUP since .* \(as found\)$/),
      'public: BACKUP → MASTER (from BACKUP)',
      'public: MASTER → FAULT (from MASTER)',
    ]);
    expect(seen.filter(({ kind }) => kind === 'notify').map(({ message }) => message)).toContain(
      'notify command "master" for public (MASTER) succeeded: ran master',
    );
  });

  it('does not run again after an agent restart unless the state has changed', async () => {
    await startAgent(topology, 'MASTER');
    await expect.poll(() => scriptLog().length).toBe(4);
    await agent.restart();
    await waitForVrrpState('MASTER');
    await agent.restart();
    await waitForVrrpState('BACKUP');
    await expect.poll(() => scriptLog().length).toBe(8);
    expect(beginLines().map((line) => line.split(' ')[1])).toEqual(['master', 'any', 'backup', 'any']);
  });

  it('runs for STOP before the agent exits permanently', async () => {
    await startAgent(topology, 'MASTER');
    await expect.poll(() => scriptLog().length).toBe(4);
    writeFileSync(join(agent.folder, 'handover'), '');
    const stopped = agent.stop();
    sendTransition('MASTER', 'INIT');
    await stopped;
    expect(beginLines().slice(2)).toEqual([
      'begin stop [nobody public MASTER>STOP from MASTER]',
      'begin any INSTANCE public STOP 110 [nobody public MASTER>STOP from MASTER]',
    ]);
  });

  it('is not run as root if other users can modify it', async () => {
    chmodSync(join(folder, 'script'), 0o777);
    await startAgent(topology.replace('user: nobody', 'user: root'), 'MASTER');
    await expect
      .poll(async () => (await events()).filter(({ kind }) => kind === 'notify').at(-1)?.message)
      .toBe(
        `notify command "any" for public (MASTER) failed: refusing to run ${folder}/script as root: ${folder}/script can be modified by a non-root user`,
      );
    expect(scriptLog()).toEqual([]);
  });
});

describe('alerts', () => {
  let mail: SmtpServer;
  let posted: Alert[];
  let isHookDown: boolean;
  let topology: string;
  let realserver: Realserver;
  beforeEach(async () => {
    mail = await new SmtpServer().start();
    cleanups.push(() => mail.stop());
    [posted, isHookDown] = [[], false];
    const hook = createServer((request, response) => {
      let text = '';
      request.setEncoding('utf8').on('data', (part: string) => {
        text += part;
      });
      request.on('end', () => {
        if (!isHookDown) posted.push(JSON.parse(text) as Alert);
        response.writeHead(isHookDown ? 503 : 200).end();
      });
    });
    realserver = await agent.realserver(1);
    topology = webTopology({ ports: [realserver.port] }).replace(
      'check_defaults',
      `${buildAlertsSection(mail.port, await port(hook))}\ncheck_defaults`,
    );
  });
  async function port(server: Server): Promise<number> {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    cleanups.push(() => server.close());
    const address = server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }
  const buildAlertsSection = (mailPort: number, hookPort: number) => `alerts:
  smtp: { server: "127.0.0.1:${mailPort}", from: lvs@example.com, to: [ops@example.com], tls: none, user: lvs, password: ${PASSWORD} }
  webhook: { url: "http://127.0.0.1:${hookPort}/${TOKEN}", headers: { authorization: "Bearer ${TOKEN}" } }`;

  it('send one webhook request per transition, and one mail for all of them', async () => {
    await startAgent(topology);
    sendTransition('BACKUP', 'MASTER');
    sendTransition('MASTER', 'FAULT');
    sendTransition('FAULT', 'BACKUP');
    await expect.poll(() => mail.received.length).toBe(1);
    expect(posted.map(({ from, to, cause }) => `${from} → ${to} (${cause})`)).toEqual([
      'BACKUP → MASTER (from BACKUP)',
      'MASTER → FAULT (from MASTER)',
      'FAULT → BACKUP (from FAULT)',
    ]);
    expect(mail.received[0]).toMatchObject({ helo: 'lb1', login: `lvs:${PASSWORD}`, to: ['ops@example.com'] });
    await expect.poll(alerts).toEqual([]);
    expect((await events()).filter(({ kind }) => kind === 'alert').map(({ message }) => message)).toContain(
      `sent 3 alerts by mail to 127.0.0.1:${mail.port}`,
    );
  });

  it('survive a mail server outage and an agent restart, and never contain secrets', async () => {
    await startAgent(topology);
    const { port: mailPort } = mail;
    await mail.stop();
    isHookDown = true;
    sendTransition('BACKUP', 'MASTER');
    const wait =
      /cannot send 1 alert by (mail|webhook) to 127\.0\.0\.1:\d+: (connect ECONNREFUSED|the webhook returned HTTP 503)/;
    await expect.poll(async () => (await agent.state()).alarms.filter((alarm) => wait.test(alarm)).length).toBe(2);
    expect(alerts()).toHaveLength(1);
    const spooled = readFileSync(join(agent.folder, 'alerts', alerts()[0]!), 'utf8');
    await agent.stop();
    mail = await new SmtpServer().start(mailPort);
    isHookDown = false;
    await agent.start();
    await waitForVrrpState('MASTER');
    await expect.poll(() => mail.received.length).toBe(1);
    await expect.poll(() => posted.map(({ to, late }) => [to, late])).toEqual([['MASTER', false]]);
    await expect.poll(alerts).toEqual([]);
    for (const text of [spooled, ...agent.lines, JSON.stringify(await events()), JSON.stringify(await agent.state())])
      for (const secret of [PASSWORD, Buffer.from(PASSWORD).toString('base64'), TOKEN])
        expect(text).not.toContain(secret);
  });

  it('report a transition that happened while the agent was down', async () => {
    await startAgent(topology);
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=1');
    await agent.restart();
    await waitForVrrpState('MASTER');
    await expect.poll(() => posted.map(({ from, to, late }) => [from, to, late])).toEqual([['BACKUP', 'MASTER', true]]);
  });

  it('are sent immediately when the agent stops permanently', async () => {
    await startAgent(topology);
    sendTransition('BACKUP', 'MASTER');
    await expect.poll(() => posted.length).toBe(1);
    writeFileSync(join(agent.folder, 'handover'), '');
    const stopped = agent.stop();
    sendTransition('MASTER', 'INIT');
    await stopped;
    expect(posted.map(({ to }) => to)).toEqual(['MASTER', 'STOP']);
    expect(mail.received).toHaveLength(1);
    expect(alerts()).toEqual([]);
  });

  it('report when a realserver and its service go down and recover', async () => {
    await startAgent(topology);
    await expect.poll(() => realserver.requests).toBeGreaterThan(1);
    await expect.poll(() => agent.weights()).toBe('127.0.0.21:80=1');
    realserver.behaviour = 'fail';
    const summaries = () => posted.map(({ kind, name, from, to }) => `${kind} ${name}: ${from} → ${to}`);
    await expect.poll(summaries).toEqual(['realserver web1: up → down', 'service http: up → down']);
    expect(posted[0]?.cause).toMatch(/^127\.0\.0\.21:\d+ answered 502/);
    realserver.behaviour = 'serve';
    await expect.poll(() => summaries().slice(2)).toEqual(['realserver web1: down → up', 'service http: down → up']);
  });
});

describe('a webhook of a service', () => {
  let hook: WebhookServer;
  let realserver: Realserver;
  beforeEach(async () => {
    hook = await new WebhookServer().start();
    cleanups.push(() => hook.stop());
    realserver = await agent.realserver(1);
  });
  const toTopology = (keys: string) =>
    webTopology({ ports: [realserver.port], top: `alerts: { webhook: { url: "${hook.url}/${TOKEN}", ${keys} } }` });
  const listAlarms = async () => (await agent.state()).alarms.filter((alarm) => alarm.includes('by webhook'));

  it('raises an alarm when it rejects the default body, until an alert in its own format arrives', async () => {
    hook.reply = ({ body }) => ('text' in body ? { body: 'ok' } : { status: 400, body: 'no_text' });
    await startAgent(toTopology('format: json'), 'MASTER');
    await expect.poll(listAlarms).toEqual([expect.stringContaining('HTTP 400 (no_text)')]);
    await agent.restart();
    await waitForVrrpState('MASTER');
    await agent.request('PUT', '/v1/config', storedConfig(toTopology('format: slack'), { generation: 2, hash: '2' }));
    expect(await listAlarms()).toHaveLength(1);
    sendTransition('MASTER', 'FAULT');
    await expect.poll(listAlarms).toEqual([]);
    expect(hook.received.map(({ body }) => body.text).join()).toContain('public is FAULT on lb1');
  });

  it('keeps PagerDuty incidents across a restart, and resolves them after a recovery that the agent missed', async () => {
    const listEvents = () =>
      hook.received.map(({ body }) => `${body.event_action} ${body.dedup_key.split('/').at(-1)}`);
    realserver.behaviour = 'fail';
    await startAgent(toTopology('format: pagerduty, routing_key: k3y'));
    await expect.poll(listEvents).toEqual(['trigger web1', 'trigger http']);
    await agent.restart();
    const { requests } = realserver;
    await expect.poll(() => realserver.requests).toBeGreaterThan(requests + 3);
    await agent.stop();
    expect(listEvents().filter((event) => event.startsWith('resolve'))).toEqual([]);
    realserver.behaviour = 'serve';
    await agent.start();
    await expect.poll(() => listEvents().slice(-2)).toEqual(['resolve web1', 'resolve http']);
  });
});
