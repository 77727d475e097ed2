/** Tests alerts from real directors to a receiver on the lab's client, starting with a cluster of release 0.1.0. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { buildClientPrefix } from '../../vm-lab/namespace.ts';
import { buildReleasedLvsctl } from '../compatibility/released-package.ts';
import { readWithDefaultTiming } from '../example-text.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ machines: ['lb1', 'lb2', 'web1', 'web2'] });
const ORIGIN = 'http://10.77.1.254:8099';
const TOKEN = 't0ken';
/** Prints each accepted body on one line. The path /down stands for a webhook that is out of order. */
const RECEIVER = `require('node:http').createServer(async (request, response) => {
  const body = await require('node:stream/consumers').text(request);
  if (request.url.startsWith('/down')) return response.writeHead(503).end('no ' + request.url);
  process.stdout.write(body);
  response.writeHead(202).end('{"status":"success"}');
}).listen(8099, '10.77.1.254')`;

const folder = mkdtempSync(join(tmpdir(), 'lab-alerts-'));
const path = join(folder, 'topology.yaml');
const receiver = new AbortController();
let received = '';

const writeTopology = (keys: string) =>
  writeFileSync(path, `${readWithDefaultTiming('dr')}alerts:\n  webhook: { ${keys} }\n`);
const listEvents = (): string[] =>
  received
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line))
    .map(({ event_action, dedup_key }) => `${event_action} ${dedup_key}`);
const waitForEvent = (event: string) =>
  eventually(
    async () => listEvents(),
    (events) => events.includes(event),
    90_000,
  );

async function run(exitCode: number, ...args: string[]): Promise<string> {
  const result = await lvsctl(lab(), [...args, '-t', path], { HOOK: `${ORIGIN}/up/${TOKEN}?key=${TOKEN}` });
  const printed = `${result.stdout}\n${result.stderr}`;
  expect(result.exitCode, printed).toBe(exitCode);
  expect(printed).not.toContain(TOKEN);
  return printed;
}

beforeAll(async () => {
  const [program, ...args] = [...buildClientPrefix(lab().namespace), process.execPath, '-e', RECEIVER];
  execa(program, args, { reject: false, cancelSignal: receiver.signal, timeout: 900_000 }).stdout.on('data', (part) => {
    received += part;
  });
  writeTopology(`url: "${ORIGIN}/down/${TOKEN}"`);
  const released = await buildReleasedLvsctl();
  await execa(released, ['apply', '--yes', '-t', path, '-i', lab().paths.inventory], { stdin: 'ignore' });
}, 900_000);
beforeEach(({ onTestFailed }) => {
  onTestFailed(() => console.log(`received:\n${received}`));
});
afterAll(() => {
  receiver.abort();
  rmSync(folder, { recursive: true });
});

it('tests the updated director of a mixed pair, and says that the other one is too old', async () => {
  await run(0, 'apply', '--yes', '--limit', 'lb2');
  const printed = await run(2, 'alert', 'test');
  expect(printed).toContain('lb1: the agent is too old to send a test alert');
  expect(printed).toContain('lb2: webhook to 10.77.1.254:8099: failed: the webhook returned HTTP 503');
  const status = await run(0, 'status');
  expect(status).toMatch(/^! lb1: .* by webhook .*503/m);
  expect(status).toMatch(/^! lb2: .* by webhook .*HTTP 503/m);
});

it('prints no token while the webhook changes, and delivers the alerts that the old agent has queued', async () => {
  writeTopology(`url: "\${env:HOOK}", format: pagerduty, routing_key: ${TOKEN}-key`);
  const [plan, bundle] = [join(folder, 'plan.json'), join(folder, 'bundle.json')];
  expect(await run(2, 'plan', '--diff', '--out', plan)).toContain('webhook.url changes');
  await run(2, 'plan', '--diff', '--json');
  await run(0, 'apply', '--yes');
  await waitForEvent('resolve lvsctl/shop/lb1/instance/public');
  await run(0, 'alert', 'test');
  expect(await run(0, 'status')).not.toContain('webhook');
  await lvsctl(lab(), ['doctor', '--bundle', bundle, '-t', path], { HOOK: `${ORIGIN}/up/${TOKEN}?key=${TOKEN}` });
  for (const args of [['plan'], ['events'], ['history', 'show', '1'], ['history', 'show', '2']]) await run(0, ...args);
  const stored = await sh(lab(), 'lb2', 'journalctl -u lvs-agent; cat /var/lib/lvs-agent/history/*');
  expect(readFileSync(plan, 'utf8') + readFileSync(bundle, 'utf8') + stored).not.toContain(TOKEN);
});

it('opens an incident when the MASTER loses power, and resolves it when that director is back', async () => {
  received = '';
  await powerOff(lab(), 'lb1');
  await waitForEvent('trigger lvsctl/shop/instance/public/(takeover)');
  expect(listEvents()).not.toContain('resolve lvsctl/shop/instance/public/(takeover)');
  await powerOn(lab(), 'lb1');
  await waitForEvent('resolve lvsctl/shop/instance/public/(takeover)');
});
