/** Runs playbooks and commands against two agents with fake kernels, including realservers that are already drained. */
import { randomInt } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { acquireLock } from '../../src/controller/reach/lock.ts';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import { webTopology } from '../agent/stored-config-fixture.ts';
import { startBuiltLvsctl } from './lvsctl-process.ts';
import { ROOT } from './lvsctl-runner.ts';
import { SshDirector, writeClusterFiles } from './ssh-director.ts';

/** The peer sync port is fixed, so use random addresses to avoid conflicts with a concurrent run of this test. */
const host = randomInt(1, 250);
const both = [new SshDirector('lb1'), new SshDirector('lb2')] as const;
const [lb1] = both;
let files: readonly string[];

const lvsctl = (...args: string[]) => startBuiltLvsctl([...args, ...files]).ended;
const emergency = (vars: string) => lvsctl('play', join(ROOT, 'playbooks/emergency-stop.yaml'), '-e', vars);

async function drains(): Promise<string[]> {
  const { overrides } = await lb1.agent.state();
  return overrides.map(({ realserver, service, reason }) => `${realserver} ${service ?? 'all'}: ${reason}`).sort();
}

function play(hosts: string, task: object) {
  const file = join(lb1.agent.folder, 'play.yaml');
  writeFileSync(file, JSON.stringify([{ hosts, tasks: [task] }]));
  return lvsctl('play', file);
}

describe('on a running cluster', { tags: ['hosts'] }, () => {
  beforeAll(async () => {
    const servers = [await lb1.agent.realserver(1), await lb1.agent.realserver(2)];
    const service = '  mail: { listen: 10.77.1.100:25, mode: dr, checks: [{ tcp: 1, interval: 1m }] }\n';
    const topology = webTopology({ ports: servers.map(({ port }) => port), service })
      .replace('eth1: 10.77.1.11', `eth1: 127.23.${host}.11`)
      .replace('eth1: 10.77.1.12', `eth1: 127.23.${host}.12`);
    await Promise.all(both.map((director) => director.start(topology)));
    await Promise.all(both.map((director) => director.listen()));
    files = writeClusterFiles(lb1.agent.folder, topology, both);
  });
  afterAll(() => Promise.all(both.map((director) => director.end())));
  beforeEach(async () => {
    for (const { agent } of both) await agent.request('POST', '/v1/undrain', { realservers: ['web1', 'web2'] });
  });

  it('ending an emergency stop keeps earlier drains', async () => {
    await lvsctl('drain', 'web1', '--force', '--reason', 'disk');
    await lvsctl('drain', 'web2', '--force', '--reason', 'spam', '--service', 'mail');
    expect(await emergency('stop=true')).toMatchObject({ exitCode: 0 });
    expect(await drains()).toEqual(['web1 all: disk', 'web2 http: emergency stop', 'web2 mail: spam']);
    const resumed = await emergency('stop=false');
    expect(resumed).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/\[web1\] => still drained by \S+: disk/),
    });
    expect(await drains()).toEqual(['web1 all: disk', 'web2 mail: spam']);
  });

  it('ending an emergency stop keeps a drain that was added during the stop', async () => {
    await emergency('stop=true');
    const body = { realservers: ['web2'], services: ['mail'], owner: 'ops', reason: 'spam' };
    for (const { agent } of both) await agent.request('POST', '/v1/drain', body);
    expect((await emergency('stop=false')).stdout).toContain('[web2] => still drained by ops: spam');
    expect(await drains()).toEqual(['web2 mail: spam']);
  });

  it('an emergency stop fails if it cannot do what was requested', async () => {
    const misspelt = await emergency('service=htpp');
    expect(misspelt).toMatchObject({
      exitCode: 5,
      stderr: expect.stringContaining('unknown service htpp; did you mean http?'),
    });
    await emergency('stop=true');
    const part = await emergency('stop=false service=http');
    expect(part).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('drained in all services') });
    await emergency('stop=false');
    expect(await drains()).toEqual([]);
  });

  it('an emergency stop proceeds when a director is unreachable', async () => {
    const [, topology = '', , inventory = ''] = files;
    const brokenInventory = join(lb1.agent.folder, 'away.yaml');
    writeFileSync(brokenInventory, readFileSync(inventory, 'utf8').replace(`port: ${both[1].ssh.port}`, 'port: 1'));
    const args = ['play', join(ROOT, 'playbooks/emergency-stop.yaml'), '-t', topology, '-i', brokenInventory];
    expect(await startBuiltLvsctl(args).ended).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('lb2') });
    expect(await drains()).toEqual(['web1 all: emergency stop', 'web2 all: emergency stop']);
  });

  it('the drain module evaluates its arguments for each host', async () => {
    const services = "{{ 'http' if inventory_hostname == 'web1' else 'mail' }}";
    await play('realservers', { drain: { services, wait: false, force: true } });
    expect(await drains()).toEqual(['web1 http: playbook', 'web2 mail: playbook']);
  });

  it('a playbook replaces a manual weight for its work and restores it', async () => {
    const body = { realservers: ['web1'], services: ['http'], weight: 5, owner: 'ops' };
    for (const { agent } of both) await agent.request('POST', '/v1/weight', body);
    await play('web1', { drain: { services: 'http', reason: 'work', wait: false, force: true } });
    expect(await drains()).toEqual(['web1 http: work [replaces weight 5 by "ops"]']);
    expect(await play('web1', { undrain: { reason: 'work' } })).toMatchObject({ exitCode: 0 });
    for (const { agent } of both)
      expect((await agent.state()).overrides).toMatchObject([{ service: 'http', weight: 5, owner: 'ops' }]);
  });

  it('a drain that a director cannot save is in effect, with a warning and an alarm', async () => {
    const blocker = join(lb1.agent.folder, 'overrides.json.new');
    mkdirSync(blocker);
    onTestFinished(() => rmSync(blocker, { recursive: true, force: true }));
    expect(await lvsctl('drain', 'web2', '--force')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('lb1 cannot save its drains'),
    });
    expect(await lb1.agent.weights()).toContain('127.0.0.22:80=0');
    expect((await lb1.agent.state()).alarms.join()).toMatch(/cannot write \S+overrides\.json/);
    rmSync(blocker, { recursive: true });
    const readSaved = () => readFileSync(join(lb1.agent.folder, 'overrides.json'), 'utf8');
    await expect.poll(readSaved, { timeout: 10_000 }).toContain('web2');
  });

  it('only the commands that send or hash a configuration fetch secrets', async () => {
    const [, topology = '', ...inventory] = files;
    const [withSecret, marker] = [join(lb1.agent.folder, 'secret.yaml'), join(lb1.agent.folder, 'fetched')];
    const hmac = `prefer: [lb1, lb2], hmac: { key: "\${cmd:touch ${marker}; false}" }`;
    writeFileSync(withSecret, readFileSync(topology, 'utf8').replace('prefer: [lb1, lb2]', hmac));
    const run = (args: string) => startBuiltLvsctl([...args.split(' '), '-t', withSecret, ...inventory]).ended;
    const commands = ['status', 'metrics', 'events', 'lock status', 'drain web1 --force', 'undrain web1'];
    for (const args of commands) expect(await run(args), args).toMatchObject({ exitCode: 0 });
    for (const args of ['maintain web1 --run true --check', 'failover --to lb9', 'destroy --check']) await run(args);
    expect(existsSync(marker)).toBe(false);
    expect(await run('plan')).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('cannot read the secret') });
  });

  it('a playbook needs allow_removals to remove a service', async () => {
    const [, topology = '', ...inventory] = files;
    const reducedTopology = join(lb1.agent.folder, 'less.yaml');
    writeFileSync(reducedTopology, readFileSync(topology, 'utf8').replace(/^ {2}mail:.*/m, ''));
    const file = join(lb1.agent.folder, 'director.yaml');
    writeFileSync(file, '- { hosts: directors, tasks: [director: ] }\n');
    const { exitCode, stderr } = await startBuiltLvsctl(['play', file, '-t', reducedTopology, ...inventory]).ended;
    expect(stderr).toMatch(/service mail\. if this is intended, add allow_removals=1/);
    expect(exitCode).toBe(3);
  });

  it('successful commands print only JSON with --json', async () => {
    const commands = ['status', 'metrics', 'lock status', 'lock release', 'drain web1 --force', 'undrain web1'];
    for (const args of commands) {
      const { stdout, stderr } = await lvsctl(...args.split(' '), '--json');
      expect(() => JSON.parse(stdout), `${args}: ${stdout}${stderr}`).not.toThrow();
    }
    for (const args of [['events'], ['play', join(ROOT, 'playbooks/emergency-stop.yaml')]]) {
      const { stdout } = await lvsctl(...args, '--json');
      expect(() => stdout.split('\n').map((line) => JSON.parse(line)), stdout).not.toThrow();
    }
  });

  it('a playbook exits with 6 when another run holds the lock', async () => {
    const connection = await createConnect()(lb1.ssh.host);
    const lock = await acquireLock([connection], {
      token: 'a',
      who: 'ops@desk',
      since: '2026-12-01T10:00:00Z',
      why: 'a',
    });
    onTestFinished(() => lock.release().then(() => connection.close()));
    expect(await play('lb1', { failover: {} })).toMatchObject({
      exitCode: 6,
      stderr: expect.stringContaining('ops@desk'),
    });
  });
});
