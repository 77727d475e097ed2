/**
 * Tests tracking of files, links, scripts and services end to end, with a real supervisor and VRRP process on each
 * director. The VIP holder is read from the kernel.
 */
// @module-tag root

import { type ChildProcess, execFileSync } from 'node:child_process';
import { chmodSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Config } from '../../src/model/config/config.ts';
import { loadTopology } from '../../src/model/config/load-topology.ts';
import { type AgentState, agentState } from '../../src/model/status/agent-state.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { START_TIMEOUT_MS, VrrpLan } from './vrrp/lan.ts';

const ROOT = resolve(import.meta.dirname, '../..');
const VIP = '10.9.0.100';
let lan: VrrpLan;

beforeEach(() => {
  lan = new VrrpLan();
  for (const [host, last] of [['a', 1], ['b', 2]] as const) // biome-ignore format: a table
    lan.addHost(host, { eth1: `10.9.0.${last}`, eth2: `10.9.1.${last}` });
});
afterEach(() => lan.close());

/** The two processes of a director, started as their systemd units start them. */
class Director {
  readonly host: string;
  readonly vrrp: VrrpAgent;
  readonly lines: string[] = [];
  readonly #config: string;
  readonly #program: string;
  #supervisor: ChildProcess | undefined;

  constructor(host: string, config: Config) {
    this.host = host;
    this.#program = config.services.length > 0 ? 'test/netns/vrrp/supervisor-program.ts' : 'dist/agent.mjs';
    this.#config = join(lan.dir, host, 'config.json');
    execFileSync('mkdir', ['-p', join(lan.dir, host)]);
    writeFileSync(this.#config, JSON.stringify({ generation: 1, hash: 'x', self: host, config }));
    this.vrrp = new VrrpAgent(lan, host, config);
  }

  async start(): Promise<this> {
    this.vrrp.start();
    await this.startSupervisor();
    await this.vrrp.connect();
    return this;
  }

  /** Resolves once the control socket exists. */
  async startSupervisor(): Promise<void> {
    const paths = {
      config: this.#config,
      socket: join(lan.dir, this.host, 'control.sock'),
      'vrrp-socket': join(lan.dir, `${this.host}.sock`),
      handover: join(lan.dir, this.host, 'handover'),
    };
    const argv = Object.entries(paths).flatMap(([name, value]) => [`--${name}`, value]);
    this.#supervisor = lan.spawn(this.host, [process.execPath, join(ROOT, this.#program), ...argv]);
    this.#supervisor.stdout?.on('data', (text: Buffer) => this.lines.push(text.toString()));
    this.#supervisor.stderr?.on('data', (text: Buffer) => this.lines.push(text.toString()));
    await waitUntil(
      () => `the agent of ${this.host} answers; output: ${this.lines.join('')}`,
      () => existsSync(paths.socket),
      START_TIMEOUT_MS,
    );
  }

  async stopSupervisor(): Promise<void> {
    const child = this.#supervisor;
    const ended = new Promise((done) => child?.once('exit', done));
    child?.kill('SIGTERM');
    await ended;
  }

  get(path: string): string {
    return lan.exec(
      this.host,
      'curl',
      '-s',
      '--unix-socket',
      join(lan.dir, this.host, 'control.sock'),
      `http://x${path}`,
    );
  }

  state(): AgentState {
    return agentState.parse(JSON.parse(this.get('/v1/state')));
  }
}

/**
 * Builds a topology with one instance and a short advertisement interval. `more` adds instance keys, and `top` adds
 * top-level sections.
 */
function config(more: string, top = ''): Config {
  const text = `cluster: test
directors: { a: { dip: { eth1: 10.9.0.1, eth2: 10.9.1.1 } }, b: { dip: { eth1: 10.9.0.2, eth2: 10.9.1.2 } } }
${top}
vrrp:
  public:
    { vrid: 51, vips: [${VIP}], prefer: [a, b], advert_interval: 200ms, start_after: { link_up: 0s, verdicts: false }, ${more} }
`;
  const loaded = loadTopology(text, 't');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return JSON.parse(JSON.stringify(loaded.config)) as Config;
}

async function startPair(directorConfig: Config): Promise<{ a: Director; b: Director }> {
  const a = await new Director('a', directorConfig).start();
  await waitForSoleHolder('a');
  return { a, b: await new Director('b', directorConfig).start() };
}

/** Accepts TCP connections on port 8080 of the realserver host. */
function startListener(address: string): ChildProcess {
  const program = `require('node:net').createServer((socket) => socket.destroy()).listen(8080, '${address}')`;
  return lan.spawn('w', [process.execPath, '-e', program]);
}

const waitForSoleHolder = (host: string): Promise<unknown> =>
  waitUntil(
    `${host} alone holds the VIP`,
    () => ['a', 'b'].filter((candidate) => lan.hasAddress(candidate, VIP)).join() === host,
  );

describe('the VIP', () => {
  it.each([
    ['weight 0 (FAULT), and does not return without preemption', '0', false, 'FAULT'],
    ['a weight, and returns by preemption', '-20', true, 'BACKUP'],
  ])('moves while a tracked file exists, with %s', async (_name, weight, preempt, state) => {
    const hold = join(lan.dir, 'hold');
    // Each director tracks its own file, and only a's file is created.
    const directorConfig = (path: string) =>
      config(`preempt: ${preempt}, track: { files: [{ path: ${path}, weight: ${weight} }] }`);
    const a = await new Director('a', directorConfig(hold)).start();
    await waitForSoleHolder('a');
    const b = await new Director('b', directorConfig(`${hold}.b`)).start();
    writeFileSync(hold, '');
    await waitForSoleHolder('b');
    await a.vrrp.waitForState(state as 'FAULT' | 'BACKUP');
    await waitUntil('the alarms show the change', () => a.state().alarms.includes(`file ${hold} exists`));
    expect(a.state().vrrp.instances[0]?.trackers).toMatchObject([
      { kind: 'file', name: hold, state: 'down', isDown: true },
    ]);
    rmSync(hold);
    await waitForSoleHolder(preempt ? 'a' : 'b');
    const listFileAlarms = (director: Director) => director.state().alarms.filter((alarm) => alarm.startsWith('file '));
    await waitUntil('the alarms show the change', () => listFileAlarms(a).length === 0);
    expect(listFileAlarms(b)).toEqual([]);
    await waitUntil('the change is logged', () => a.lines.join('').includes(`tracked file ${hold} was removed`));
  });

  it('moves when a tracked interface goes down, and returns when it comes up', async () => {
    const { a } = await startPair(config('preempt: true, track: { interfaces: [{ name: eth2, weight: -20 }] }'));
    lan.ip('lan', 'link set aeth2 down');
    await waitForSoleHolder('b');
    expect((await a.vrrp.waitForState('BACKUP')).priority).toBe(90);
    lan.ip('lan', 'link set aeth2 up');
    await waitForSoleHolder('a');
  });

  it('leaves a director that reaches too few realservers of a tracked service', async () => {
    lan.addHost('w', { eth2: '10.9.1.3' });
    lan.ip('w', 'addr add 10.9.1.4/24 dev eth2');
    const [web1, web2] = ['10.9.1.3', '10.9.1.4'].map((address) => startListener(address));
    const top = `
realservers: { web1: { rip: 10.9.1.3 }, web2: { rip: 10.9.1.4 } }
sync: { enabled: false }
check_defaults: { interval: 200ms, timeout: 200ms, retries: 0, warmup: 0s, rise: 1 }
services: { http: { listen: "${VIP}:80", mode: dr, checks: [{ tcp: 8080 }] } }`;
    const { a } = await startPair(config('preempt: true, track: { services: [{ name: http, weight: -20 }] }', top));
    const verdicts = (): string =>
      a
        .state()
        .checks.map(({ verdict }) => verdict)
        .join();
    await waitUntil('both realservers are up', () => verdicts() === 'up,up');
    web1?.kill('SIGKILL');
    await waitUntil('one realserver is down', () => verdicts() === 'down,up');
    expect(a.vrrp.instance()).toMatchObject({ state: 'MASTER', priority: 110 });
    lan.cut('a', 'eth2');
    await waitForSoleHolder('b');
    expect(a.state().alarms).toContain('service http is down');
    lan.heal('a', 'eth2');
    await waitForSoleHolder('a');
    expect(web2?.exitCode).toBeNull();
  });

  it('moves when a script that runs as nobody fails, but not when the supervisor restarts without a script result', async () => {
    const [script, flag] = [join(lan.dir, 'check.sh'), join(lan.dir, 'flag')];
    chmodSync(lan.dir, 0o755);
    const onB = 'ip -4 -o addr show dev eth1 | grep -q 10.9.0.2';
    writeFileSync(script, `#!/bin/sh\n[ "$(id -un)" = nobody ] || exit 9\n${onB} || [ ! -e ${flag} ]\n`);
    chmodSync(script, 0o755);
    const scripts = `scripts: { own: { run: [${script}], interval: 200ms, timeout: 2s, user: nobody, start: down } }`;
    const { a } = await startPair(config('preempt: true, track: { scripts: [own] }', scripts));
    writeFileSync(flag, '');
    await waitForSoleHolder('b');
    await a.vrrp.waitForState('FAULT');
    expect(a.state().vrrp.instances[0]?.trackers[0]?.error).toMatch(/check\.sh exited with code 1/);
    rmSync(flag);
    await waitForSoleHolder('a');
    const { since } = await a.vrrp.waitForState('MASTER');
    await a.stopSupervisor();
    a.lines.length = 0;
    await a.startSupervisor();
    await waitUntil('the new supervisor knows the script', () => a.lines.join('').includes('script own is up'));
    const now = a.vrrp.instance();
    expect(now?.state).toBe('MASTER');
    // `since` is converted from the monotonic clock to wall time, so two readings can differ by a millisecond.
    expect(Math.abs((now?.since ?? 0) - since)).toBeLessThan(100);
    expect(a.vrrp.transitions.at(-1)?.to).toBe('MASTER');
  });

  it('does not move until preempt_delay has passed', async () => {
    const hold = join(lan.dir, 'hold');
    const directorConfig = (path: string) =>
      config(`preempt: true, preempt_delay: 3s, track: { files: [{ path: ${path}, weight: -20 }] }`);
    const a = await new Director('a', directorConfig(hold)).start();
    await waitForSoleHolder('a');
    await new Director('b', directorConfig(`${hold}.b`)).start();
    const startedMs = performance.now();
    writeFileSync(hold, '');
    await waitUntil('the priority is lower', () => a.vrrp.instance()?.priority === 90);
    await waitForSoleHolder('b');
    expect(performance.now() - startedMs).toBeGreaterThan(3000);
  });

  it('is not taken while a root script is writable by other users, and the state gives the reason', async () => {
    const script = join(lan.dir, 'root.sh');
    chmodSync(lan.dir, 0o755);
    writeFileSync(script, '#!/bin/sh\nexit 0\n');
    chmodSync(script, 0o777);
    const scripts = `scripts: { own: { run: [${script}], interval: 200ms, user: root } }`;
    const a = await new Director('a', config('track: { scripts: [own] }', scripts)).start();
    await a.vrrp.waitForState('FAULT');
    const refusal = `script own is down: refusing to run ${script} as root: ${script} can be modified by a non-root user`;
    await waitUntil('the alarms show the change', () => a.state().alarms.includes(refusal));
    await waitUntil('the change is logged', () => a.lines.join('').includes(refusal));
    chmodSync(script, 0o755);
    await waitForSoleHolder('a');
    expect(a.get('/v1/metrics')).toContain(
      'lvs_vrrp_tracker_down{vrrp_instance="public",kind="script",tracker="own"} 0\n',
    );
  });
});
