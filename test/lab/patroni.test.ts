/** Tests Debian's Patroni, etcd and PostgreSQL under systemd, behind a service for writes and one for reads. */
import { beforeAll, describe, expect, it } from 'vitest';
import { tryRun } from '../../vm-lab/exec.ts';
import { eventually } from '../wait.ts';
import { sh } from './cluster-commands.ts';
import { startPatroni } from './databases/patroni.ts';
import { front, HOSTS, LONG, setUpCluster, VIP } from './databases/steps.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ fresh: true, hasDatabases: true });
const { cli, expectExit, deploy, readStatus, printEventsOnFailure } = setUpCluster(lab);
const PATRONICTL = 'patronictl -c /etc/patroni/config.yml';

const toService = (port, path) => ({
  listen: `${VIP}:${port}`,
  mode: 'nat',
  source_nat: true,
  realservers: HOSTS.map((name) => ({ name, port: 5432 })),
  checks: [
    { http: '/health', port: 8008 },
    { http: path, port: 8008, role: true },
  ],
  on_fail: { action: 'reset' },
});

/** lb2 is the BACKUP, so its requests to the VIP are those of a client. */
async function query(port, sql) {
  const target = `host=${VIP} port=${port} user=postgres connect_timeout=10`;
  const { stdout } = await tryRun(lab(), 'lb2', ['/usr/lib/postgresql/15/bin/psql', target, '-Atqc', sql]);
  return String(stdout).trim();
}

const findPrimary = async () => {
  const address = await query(5432, 'insert into writes default values returning host(inet_server_addr())');
  return HOSTS.find((host) => front(host) === address);
};
const waitForHealth = () =>
  eventually(
    () => cli('doctor'),
    ({ exitCode }) => exitCode === 0,
    180_000,
  );

async function switchOver(from, to) {
  await sh(lab(), to, `${PATRONICTL} switchover --leader ${from} --candidate ${to} --force`);
  await eventually(findPrimary, (host) => host === to, 120_000);
  await waitForHealth();
}

beforeAll(() => startPatroni(lab(), 'lb2'), 900_000);

describe('a Patroni cluster', () => {
  it('is healthy before and after a switchover and a maintenance of all hosts', LONG, async () => {
    printEventsOnFailure();
    await deploy({ services: { primary: toService(5432, '/primary'), replicas: toService(5433, '/replica') } });
    await query(5432, 'create table writes (id serial)');
    await expectExit(0, 'doctor');
    expect(await findPrimary()).toBe('web1');
    expect(await query(5433, 'select pg_is_in_recovery()')).toBe('t');

    await switchOver('web1', 'web2');
    const work = 'systemctl restart patroni && echo x >>/run/maintained';
    const command = ['maintain', 'realservers', '--run', work, '--yes'];
    const stopped = await expectExit(3, ...command);
    expect(stopped.output).toMatch(/web2 is the only realserver with the role in service primary; switch/);
    expect(await findPrimary()).toBe('web2');

    await switchOver('web2', 'web3');
    await expectExit(0, ...command);
    for (const host of HOSTS) expect((await sh(lab(), host, 'cat /run/maintained')).trim()).toBe('x');
    await expectExit(0, 'doctor');
    expect((await readStatus()).alarms).toEqual([]);
    expect(await findPrimary()).toBe('web3');
  });
});
