/**
 * Runs every command that reads a director while the agent of lb2 hangs, and while the connection to lb2 goes silent
 * after the login. Each command must exit, and name lb2.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { CATALOGUE } from '../../src/controller/commands/command-list.ts';
import { LVSCTL } from './lvsctl-process.ts';
import { SystemdCluster } from './systemd-cluster.ts';
import { Terminal } from './terminal.ts';

/** These read no director, or only keepalived's files. */
const OTHER_COMMANDS = 'init validate explain schema digest import export lab completion fetch-node'.split(' ');
/** These read only files on a director. */
const WITHOUT_AGENT = ['lock status', 'lock release', 'history'];
const UNLOCKED = [
  'status', 'metrics', 'events', 'alert test', 'plan', 'doctor', 'drain web1', 'drain web1 --wait', 'undrain web1',
  'weight web1 2', 'block 192.0.2.1', 'block --list', 'unblock 192.0.2.1', ...WITHOUT_AGENT,
]; // biome-ignore format: a table
const ENDLESS = ['status --watch', 'events --follow'];
/** These take the cluster lock, so they run one at a time. The last ones change lb2. */
const LOCKED = [
  'failover', 'withdraw lb1', 'withdraw lb2', 'announce lb2', 'maintain web1 --run true', 'play PLAYBOOK',
  'replace-key', 'migrate lb2 --back --yes', 'apply --yes', 'rollback 1 --yes', 'destroy --yes',
]; // biome-ignore format: a table
/** The hosts have no IPVS, so these commands get a topology with a service that is not applied. */
const NEEDS_SERVICE = /^(drain|undrain|weight|maintain|withdraw|announce)/;
const SERVICE = `bgp: { asn: 64513, peers: { router: { address: 10.77.1.254, asn: 64512 } }, announce: { wide: { vips: [10.77.9.100] } } }
services: { http: { listen: '10.77.9.100:80', mode: dr, checks: [{ tcp: true }] } }
`;
/** `maintain` waits a minute for a director. */
const EXIT_TIMEOUT_MS = 100_000;

let cluster: SystemdCluster;
let topology = '';

function start(command) {
  const args = command.replace('PLAYBOOK', `${topology}.play`).split(' ');
  const running = cluster.lvsctl(...args, '-t', NEEDS_SERVICE.test(command) ? `${topology}.service` : topology);
  const timer = setTimeout(running.kill, EXIT_TIMEOUT_MS);
  void running.ended.then(() => clearTimeout(timer));
  return running;
}

async function expectExit(command, running, pattern) {
  const { exitCode, stdout, stderr } = await running.ended;
  console.log(
    `${command}: ${exitCode}: ${pattern
      .exec(stdout + stderr)?.[0]
      .split('\n')
      .at(-1)}`,
  );
  // -1 means that the command had to be killed, and 1 is an unexpected error.
  expect
    .soft([command, Math.abs(exitCode) === 1, stdout + stderr])
    .toEqual([command, false, expect.stringMatching(pattern)]);
}

async function expectTopNames(pattern) {
  const terminal = new Terminal();
  onTestFinished(() => terminal.close());
  await terminal.open({ columns: 200, rows: 40 });
  await terminal.run(`${LVSCTL} top ${topology}; echo "exit $?"`);
  await expect.poll(() => terminal.screen(), { timeout: 60_000 }).toMatch(pattern);
  await terminal.press('q');
  await expect.poll(() => terminal.screen(), { timeout: 30_000 }).toContain('exit 0');
}

async function expectUnlockedCommands(commands, pattern) {
  const interrupt = async (command) => {
    const running = start(command);
    await running.waitForOutput(pattern);
    running.kill('SIGINT');
    await expectExit(command, running, pattern);
  };
  // More logins at once would exceed sshd's MaxStartups.
  const queue = commands.values();
  const runQueue = async () => {
    for (const command of queue) await expectExit(command, start(command), pattern);
  };
  await Promise.all([...ENDLESS.map(interrupt), expectTopNames(pattern), ...Array.from({ length: 4 }, runQueue)]);
}

it('leaves out no command', () => {
  const tested = [...UNLOCKED, ...LOCKED, 'top'].map((command) => command.split(' ')[0]);
  expect(new Set([...tested, ...OTHER_COMMANDS])).toEqual(new Set(CATALOGUE.map(({ name }) => name)));
});

describe('a cluster', { tags: ['hosts'], timeout: 600_000 }, () => {
  const signalAgent = (name) =>
    cluster.sh('lb2', `[ ! -e /run/lvs-agent.service.pid ] || kill -${name} "$(cat /run/lvs-agent.service.pid)"`);

  async function apply() {
    topology = cluster.writeNextTopology();
    writeFileSync(`${topology}.service`, readFileSync(topology, 'utf8') + SERVICE);
    writeFileSync(`${topology}.play`, '- { hosts: lb1, gather_facts: false, tasks: [{ failover: {} }] }\n');
    const { exitCode, stderr } = await start('apply --yes').ended;
    expect(exitCode, stderr).toBe(0);
  }

  beforeAll(async () => {
    cluster = await SystemdCluster.start();
    await apply();
  });
  afterAll(() => cluster?.stop());

  describe('whose connection to lb2 goes silent', () => {
    const pattern = /lb2.*(timed out|connection was lost)/;

    beforeAll(async () => {
      // The shortest of the commands must miss its last answer.
      const proxy = cluster.getProxy('lb2');
      await start('lock status').ended;
      proxy.silenceAfter(proxy.received.at(-1) - 200);
      return () => {
        proxy.silenceAfter(Infinity);
        proxy.cut();
      };
    });

    it('ends each command that takes no lock', () => expectUnlockedCommands(UNLOCKED, pattern));
    it.each(LOCKED)('ends lvsctl %s', (command) => expectExit(command, start(command), pattern));
  });

  describe('whose agent on lb2 hangs', () => {
    const pattern = /lb2.*the agent does not answer within 3 s/s;

    it('M1: ends each command that takes no lock', async () => {
      await signalAgent('STOP');
      await expectUnlockedCommands(
        UNLOCKED.filter((command) => !WITHOUT_AGENT.includes(command)),
        pattern,
      );
      for (const command of WITHOUT_AGENT) expect((await start(command).ended).exitCode).toBe(0);
    });

    it.each(['lb2', 'web1'])('refuses to remove %s', async (host) => {
      await signalAgent('STOP');
      const { exitCode, stderr } = await start(`destroy --limit ${host} --yes`).ended;
      expect([exitCode, stderr]).toEqual([3, expect.stringContaining('lb2 cannot tell which hosts are in use')]);
    });

    it.each(LOCKED)('ends lvsctl %s', async (command) => {
      if (command.startsWith('rollback')) await apply();
      await signalAgent('STOP');
      await expectExit(command, start(command), pattern);
    });
  });
});
