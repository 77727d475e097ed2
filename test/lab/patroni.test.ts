/** Tests Debian's Patroni, etcd and PostgreSQL under systemd, behind a service for writes and one for reads. */
import { beforeAll, describe, expect, it } from 'vitest';
import { tryRun } from '../../vm-lab/exec.ts';
import { sh } from './cluster-commands.ts';
import { front, HOSTS, LONG, setUpCluster, VIP } from './databases/steps.ts';
import { eventually, labForTests } from './lab-for-tests.ts';

const lab = labForTests({ fresh: true, hasDatabases: true });
const { cli, expectExit, deploy, install, readStatus, printEventsOnFailure } = setUpCluster(lab);
const PATRONICTL = 'patronictl -c /etc/patroni/config.yml';

/** The long timeouts are for emulated machines. One etcd serves, on a director, so that its data is not part of the test. */
const ETCD_SETTINGS = `ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_ADVERTISE_CLIENT_URLS=http://${front('lb2')}:2379
ETCD_ENABLE_V2=true
`;

const toPatroniConfig = (name) => ({
  scope: 'lab',
  name,
  restapi: { listen: '0.0.0.0:8008', connect_address: `${front(name)}:8008` },
  etcd: { host: `${front('lb2')}:2379` },
  bootstrap: {
    dcs: {
      ttl: 90,
      loop_wait: 5,
      retry_timeout: 30,
      postgresql: { parameters: { shared_buffers: '16MB', fsync: 'off' } },
    },
    initdb: ['no-sync'],
    pg_hba: ['host all all 10.77.0.0/16 trust', 'host replication all 10.77.0.0/16 trust'],
  },
  postgresql: {
    listen: '0.0.0.0:5432',
    connect_address: `${front(name)}:5432`,
    data_dir: '/var/lib/postgresql/lab',
    bin_dir: '/usr/lib/postgresql/15/bin',
    authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
  },
});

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

beforeAll(async () => {
  await install('lb2', '/etc/default/etcd', ETCD_SETTINGS);
  await sh(lab(), 'lb2', 'systemctl start etcd');
  for (const host of HOSTS) {
    await install(host, '/etc/patroni/config.yml', JSON.stringify(toPatroniConfig(host)));
    await sh(lab(), host, 'systemctl start patroni');
    const ask = () => tryRun(lab(), 'client', ['curl', '-sf', '-m', '5', `http://${front(host)}:8008/health`]);
    await eventually(ask, ({ exitCode }) => exitCode === 0, 300_000);
  }
}, 900_000);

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
