/** Runs `lvsctl alert test` and `lvsctl status` over SSH against two agents, with a mail server and a webhook. */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCtl } from '../../src/agent/api/ctl-command.ts';
import { storedConfig, webTopology } from '../agent/stored-config-fixture.ts';
import { SmtpServer } from './smtp-server.ts';
import { SshDirector, writeClusterFiles } from './ssh-director.ts';
import { WebhookServer } from './webhook-server.ts';

const TOKEN = 't0ken-of-the-webhook';
/** The peer sync port is fixed, so use random addresses to avoid conflicts with a concurrent run of this test. */
const host = randomInt(1, 250);
let lb1: SshDirector;
let lb2: SshDirector;
let both: readonly SshDirector[];
let hook: WebhookServer;
let mail: SmtpServer;
let base = '';
let files: readonly string[];

const webhook = (keys: string) => `webhook: { url: "${hook.url}/${TOKEN}", ${keys} }`;
const write = (alerts: string) => writeClusterFiles(lb1.agent.folder, `${base}\nalerts: { ${alerts} }\n`, both);

async function configure(alerts: string): Promise<void> {
  files = write(alerts);
  for (const { name, agent } of both) {
    const stored = storedConfig(`${base}\nalerts: { ${alerts} }\n`, { self: name, generation: 2, hash: 'h2' });
    expect(await agent.request('PUT', '/v1/config', stored)).toMatchObject({ status: 200 });
  }
}

async function lvsctl(...args: string[]) {
  const cli = resolve(import.meta.dirname, '../../dist/cli.js');
  const options = { reject: false, stdin: 'ignore', timeout: 60_000, env: { NO_COLOR: '1' } } as const;
  const { exitCode, stdout, stderr } = await execa(process.execPath, [cli, ...args, ...files], options);
  expect(stdout + stderr).not.toContain(TOKEN);
  return { exitCode, stdout, stderr };
}

const ctl = () => runCtl(join(lb1.agent.folder, 'control.sock'), ['alert', 'test'], () => {});
const listAlarms = async () => (await lb1.agent.state()).alarms.filter((alarm) => alarm.includes(' by '));

describe('lvsctl alert test', { tags: ['hosts'], timeout: 120_000 }, () => {
  beforeEach(async () => {
    [lb1, lb2, hook, mail] = [new SshDirector('lb1'), new SshDirector('lb2'), new WebhookServer(), new SmtpServer()];
    both = [lb1, lb2];
    await Promise.all([hook.start(), mail.start()]);
    base = webTopology({ ports: [(await lb1.agent.realserver(1)).port] }).replaceAll(
      'eth1: 10.77.1.',
      `eth1: 127.8.${host}.`,
    );
    await Promise.all(both.map((director) => director.start(base)));
    await Promise.all(both.map((director) => director.listen()));
  }, 120_000);
  afterEach(() => Promise.all([...both.map((director) => director.end()), hook.stop(), mail.stop()]));

  it('fails if a director has no channel, or not that of the topology', async () => {
    files = write(webhook('format: slack'));
    const { exitCode, stderr } = await lvsctl('alert', 'test');
    expect([exitCode, await ctl()]).toEqual([2, 1]);
    expect(stderr).toContain("lb2: the agent does not have the topology's settings for alerts.webhook");
  });

  it('sends through every channel from every director', async () => {
    const smtp = `smtp: { server: "127.0.0.1:${mail.port}", from: a@example.com, to: [b@example.com], tls: none }`;
    await configure(`${smtp}, ${webhook('format: slack')}`);
    hook.reply = () => ({ body: 'ok' });
    const { exitCode, stdout } = await lvsctl('alert', 'test', '--yes');
    expect([exitCode, stdout.split('\n').length, mail.received.length]).toEqual([0, 4, 2]);
    expect(stdout).toContain(`✓ lb2: webhook (slack) to 127.0.0.1:${hook.port}: accepted: HTTP 200 (ok)`);
    expect(hook.received.map(({ body }) => /test alert from (\w+)/.exec(body.text)?.[1]).sort()).toEqual([
      'lb1',
      'lb2',
    ]);
  });

  it('reports an error in a 200 response, which status shows across a restart until a test succeeds', async () => {
    await configure(webhook('format: dingtalk'));
    hook.reply = ({ path }) => ({ body: `{"errcode":310000,"errmsg":"keywords not in content of ${path}"}` });
    const { exitCode, stdout } = await lvsctl('alert', 'test', '--json', '--limit', 'lb1');
    const channels = [
      { channel: 'webhook', format: 'dingtalk', accepted: false, answer: expect.stringContaining('310000') },
    ];
    expect(exitCode).toBe(2);
    expect(JSON.parse(stdout)).toMatchObject({
      accepted: false,
      directors: [{ director: 'lb1', channels, error: null }],
    });
    expect(await ctl()).toBe(1);
    await lb1.agent.restart();
    expect((await lvsctl('status')).stdout).toMatch(/! lb1: alerts by webhook to \S+ have failed since .*310000/);
    expect(await lb1.agent.text('/v1/events')).not.toContain(TOKEN);
    hook.reply = () => ({ body: '{"errcode":0}' });
    expect([await ctl(), await listAlarms()]).toEqual([0, []]);
  });

  it('leaves no PagerDuty incident open, even if the first resolve event fails', async () => {
    await configure(webhook('format: pagerduty, routing_key: k3y'));
    const listEvents = () => hook.received.splice(0).map(({ body }) => `${body.event_action} ${body.dedup_key}`);
    const [trigger, end] = ['trigger lvsctl/test/lb1/test/test', 'resolve lvsctl/test/lb1/test/test'];
    hook.reply = () => ({ status: 202, body: '{"status":"success"}' });
    expect([await ctl(), listEvents()]).toEqual([0, [trigger, end]]);
    hook.reply = () => ({ status: hook.received.length === 2 ? 500 : 202 });
    expect(await ctl()).toBe(1);
    await expect.poll(() => hook.received.length, { timeout: 15_000 }).toBe(3);
    expect(listEvents()).toEqual([trigger, end, end]);
  });

  it('says that an agent without the route is too old, and still tests the other director', async () => {
    await configure(webhook('format: json'));
    await lb2.agent.stop();
    const old = createServer((_request, response) => response.writeHead(404).end('{"error":"no such path"}'));
    Object.assign(old, { httpAllowHalfOpen: true });
    await once(old.listen(join(lb2.agent.folder, 'control.sock')), 'listening');
    hook.reply = () => ({ status: 202 });
    const { exitCode, stdout, stderr } = await lvsctl('alert', 'test').finally(() => old.close());
    expect([exitCode, stdout]).toEqual([2, expect.stringContaining('✓ lb1')]);
    expect(stderr).toContain('lb2: the agent is too old to send a test alert\n  update it with: lvsctl apply');
  });
});
