/** What `lvsctl maintain` reports and leaves behind after a failed host, a lost connection and a lost lock. */
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { startBuiltLvsctl, withoutHold } from './lvsctl-process.ts';
import { SshDirector } from './ssh-director.ts';
import { startSshProxy } from './ssh-proxy.ts';

const NAMES = Array.from({ length: 27 }, (_, index) => `web${index + 1}`);
/** The peer sync port is fixed, so use random addresses to avoid conflicts with a concurrent run of this test. */
const network = `127.23.${randomInt(1, 250)}`;
const TOPOLOGY = `cluster: shop
directors: { lb1: { dip: { eth1: ${network}.11 } }, lb2: { dip: { eth1: ${network}.12 } } }
realservers:
${NAMES.map((name, index) => `  ${name}: { rip: ${network}.${index + 21}, managed: false }`).join('\n')}
vrrp: { public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] } }
services: { http: { listen: '10.77.1.100:80', mode: dr, checks: [] } }
`;

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-maintain-'));
const directors = [new SshDirector('lb1'), new SshDirector('lb2')];
let proxies = [];

function lvsctl(...args) {
  const files = ['-t', join(folder, 'topology.yaml'), '-i', join(folder, 'hosts.yaml')];
  const running = startBuiltLvsctl([...withoutHold(args), ...files], { NO_COLOR: '1', XDG_STATE_HOME: folder });
  onTestFinished(() => running.kill());
  return running;
}

/** Starts a maintenance, and waits until its command runs. `finish` lets the command end, and returns the result. */
async function startWork(name, ...args) {
  const go = join(folder, name);
  const running = lvsctl(
    'maintain',
    ...args,
    '--local',
    `echo begun; until [ -e ${go} ] || [ ! -d ${folder} ]; do sleep 0.1; done`,
  );
  await running.waitForStderr(/local\| begun/);
  return {
    running,
    finish() {
      writeFileSync(go, '');
      return running.ended;
    },
  };
}

const listDrained = async () => (await directors[0].agent.state()).overrides.map(({ realserver }) => realserver);

describe('lvsctl maintain', { tags: ['hosts'] }, () => {
  beforeAll(async () => {
    await Promise.all(directors.map((director) => director.start(TOPOLOGY)));
    await Promise.all(directors.map((director) => director.listen()));
    proxies = await Promise.all(directors.map(({ ssh }) => startSshProxy(ssh)));
    const lines = directors.map(({ name }, index) => `    ${proxies[index].inventoryLine(name)}\n`);
    writeFileSync(join(folder, 'hosts.yaml'), `all:\n  hosts:\n${lines.join('')}`);
    writeFileSync(join(folder, 'topology.yaml'), TOPOLOGY);
  });
  afterAll(async () => {
    for (const proxy of proxies) proxy.end();
    await Promise.all(directors.map((director) => director.end()));
    rmSync(folder, { recursive: true, force: true });
  });
  beforeEach(async () => {
    for (const { agent } of directors) await agent.request('POST', '/v1/undrain', { realservers: NAMES });
  });

  it('M6: reports a failure of the last host in the exit code, the JSON and the last message', async () => {
    const { exitCode, stdout, stderr } = await lvsctl('maintain', 'web1', '--json', '--local', 'exit 9').ended;
    const why = 'web1: the command exited with code 9';
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([
      2,
      { ended: 'failed', why, drained: [{ realserver: 'web1' }] },
    ]);
    expect(stderr.split('\n').findLast((line) => !line.startsWith('hint:'))).toBe(`error: ${why}`);
  });

  it('M10: shows a host that an earlier run finished as skipped', async () => {
    const args = ['maintain', 'web1', 'web2', '--local', `[ $LVS_HOSTS = web1 ] || [ -e ${folder}/repaired ]`];
    expect((await lvsctl(...args).ended).exitCode).toBe(2);
    await lvsctl('undrain', 'web2').ended;
    writeFileSync(join(folder, 'repaired'), '');
    const { exitCode, stdout, stderr } = await lvsctl(...args).ended;
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toMatch(/^web1 .* changed=0 .* skipped=1 .*\nweb2 .* changed=1 .* skipped=0/m);
    expect(stderr).toMatch(/web1: skipped: an earlier run finished the work \d+s ago; to repeat it, add --again/);
  });

  it('runs --only-if, --gate and --undo on the controller, and says which host has which release', async () => {
    const { exitCode, stdout, stderr } = await lvsctl(
      'maintain',
      'web1',
      'web2',
      'web3',
      'web4',
      '--json',
      '--local',
      'echo $LVS_HOSTS',
      '--only-if',
      '[ $LVS_HOSTS != web1 ]',
      '--undo',
      'echo $LVS_HOSTS',
      '--gate',
      'echo "[$LVS_HOSTS]"; [ "$LVS_HOSTS" != web3 ]',
    ).ended;
    expect(stderr.match(/^\S+\| .*/gm).join()).toBe(
      'gate| [],local| web2,gate| [web2],local| web3,gate| [web3],undo| web3',
    );
    expect([exitCode, await listDrained(), JSON.parse(stdout).hosts]).toMatchObject([
      3,
      [],
      [
        { host: 'web1', outcome: 'done', work: 'not needed', skipped: true },
        { host: 'web2', outcome: 'done', work: 'done' },
        { host: 'web3', outcome: 'unhealthy', work: 'undone' },
        { host: 'web4', outcome: 'not begun' },
      ],
    ]);
    expect(stderr).toContain('hint: new release: web2; old release: web3, web4; skipped by --only-if: web1\n');
  });

  it('M7: opens one new connection if one is lost during a batch of 25 hosts', async () => {
    const { running, finish } = await startWork('batch', ...NAMES.slice(0, 25), '--serial', '25');
    const before = proxies[1].received.length;
    proxies[1].cut();
    const ended = finish();
    await running.waitForOutput(/^web25 .* ok=/m);
    expect(proxies[1].received.length - before).toBe(1);
    expect([(await ended).exitCode, await listDrained()]).toEqual([0, []]);
  });

  it('M11: stops without a change if another run has taken the lock after all connections broke', async () => {
    const first = await startWork('first', 'web1', 'web2');
    for (const proxy of proxies) proxy.cut();
    const second = await startWork('second', 'web3');
    const { exitCode, stderr } = await first.finish();
    expect([exitCode, stderr]).toEqual([
      6,
      expect.stringMatching(/^error: stopped: this run lost the cluster lock .* not started on web2$/m),
    ]);
    expect(await listDrained()).toEqual(['web1', 'web3']);
    expect((await second.finish()).exitCode).toBe(0);
  });

  it('does not take the lock again after lock release --force', async () => {
    const { finish } = await startWork('forced', 'web1', 'web2');
    expect((await lvsctl('lock', 'release', '--force').ended).exitCode).toBe(0);
    expect((await lvsctl('maintain', 'web3', '--local', 'true').ended).exitCode).toBe(0);
    const { exitCode, stderr } = await finish();
    expect([exitCode, stderr]).toEqual([
      6,
      expect.stringMatching(/^error: stopped: .*lvsctl lock release --force.* not started on web2$/m),
    ]);
    expect(await listDrained()).toEqual(['web1']);
  });

  it('takes the lock again after all connections broke', async () => {
    const { finish } = await startWork('alone', 'web1', 'web2');
    for (const proxy of proxies) proxy.cut();
    expect([(await finish()).exitCode, await listDrained()]).toEqual([0, []]);
    expect((await lvsctl('lock', 'status').ended).stdout).toBe('lb1: free\nlb2: free');
  });
});
