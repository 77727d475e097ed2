/** Tests Debian's Patroni, etcd and PostgreSQL under systemd, behind services, and with the VIP on their own hosts. */
// @module-tag alone
import { beforeAll, describe, expect, it } from 'vitest';
import { tryRun } from '../../vm-lab/exec.ts';
import { eventually } from '../wait.ts';
import { sh } from './cluster-commands.ts';
import { hidePatroniApi, startPatroni } from './databases/patroni.ts';
import { front, HOSTS, LONG, setUpCluster, VIP } from './databases/steps.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ hasDatabases: true });
const { cli, expectExit, write, deploy, readStatus, printEventsOnFailure } = setUpCluster(lab);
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
  const name = await query(
    5432,
    "insert into writes default values returning pg_read_file('/proc/sys/kernel/hostname')",
  );
  return HOSTS.find((host) => host === name);
};
const waitForHealth = () =>
  eventually(
    () => cli('doctor'),
    ({ exitCode }) => exitCode === 0,
    180_000,
  );

/** Returns the ms from the moment at which the new primary says so until it takes a write through the VIP. */
async function switchOver(from, to) {
  const switching = sh(lab(), to, `${PATRONICTL} switchover --leader ${from} --candidate ${to} --force`);
  const ask = () => tryRun(lab(), 'client', ['curl', '-sf', '-m', '5', `http://${front(to)}:8008/primary`]);
  await eventually(ask, ({ exitCode }) => exitCode === 0, 120_000);
  const promotedMs = performance.now();
  await eventually(findPrimary, (host) => host === to, 120_000);
  const tookMs = Math.round(performance.now() - promotedMs);
  await switching;
  await waitForHealth();
  return tookMs;
}

async function expectSessionToSurvive(primary) {
  const session = query(5432, "select 'alive', pg_sleep(25)");
  const count = `select count(*) from pg_stat_activity where wait_event = 'PgSleep'`;
  await eventually(
    () => query(5432, count),
    (text) => text === '1',
    20_000,
  );
  await hidePatroniApi(lab(), primary);
  expect(await session).toContain('alive');
  await waitForHealth();
}

beforeAll(async () => {
  await startPatroni(lab(), 'lb2');
  await sh(lab(), 'web1', `psql -h ${front('web1')} -U postgres -c 'create table writes (id serial)'`);
}, 900_000);

const listFrom = (first) => [first, ...HOSTS.filter((host) => host !== first)];

describe('a Patroni cluster', () => {
  it('is healthy before and after a switchover and a maintenance of all hosts', LONG, async () => {
    printEventsOnFailure();
    await deploy({ services: { primary: toService(5432, '/primary'), replicas: toService(5433, '/replica') } });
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

  it.each([false, true])(
    'keeps the sessions while the API is away, and switches over (one_writer: %s)',
    LONG,
    async (isOne) => {
      printEventsOnFailure();
      await deploy({
        check_defaults: { interval: '2s' },
        services: { primary: { ...toService(5432, '/primary'), one_writer: isOne } },
      });
      const [first, second, third] = listFrom(await findPrimary());
      await expectSessionToSurvive(first);
      expect((await cli('events', '--since', '1m')).output).toContain(`${first} does not have the role`);
      const times = [await switchOver(first, second), await switchOver(second, third), await switchOver(third, first)];
      console.log(`one_writer: ${isOne}: writes resume ${times.join(', ')} ms after the promotion`);
    },
  );

  it('holds the VIP on the primary itself, and a replica is no fault', LONG, async () => {
    printEventsOnFailure();
    const members = JSON.parse(await sh(lab(), 'web1', `${PATRONICTL} list --format json`));
    const [primary, next, last] = listFrom(members.find(({ Role }) => Role === 'Leader').Member);
    await write({ services: { primary: toService(5432, '/primary') } });
    await expectExit(0, 'destroy', '--yes');
    await write({
      directors: Object.fromEntries(HOSTS.map((name) => [name, { dip: { eth1: front(name) } }])),
      realservers: undefined,
      scripts: { primary: { run: ['/usr/bin/curl', '-fs', 'http://127.0.0.1:8008/primary'], timeout: '3s' } },
      vrrp: {
        database: {
          vrid: 52,
          vips: [VIP],
          prefer: [last, next, primary],
          track: { scripts: [{ name: 'primary', role: true }] },
        },
      },
    });
    await expectExit(0, 'apply', '--yes');
    await expectExit(0, 'doctor');
    expect([await findPrimary(), (await readStatus()).alarms]).toEqual([primary, []]);
    await expectSessionToSurvive(primary);

    const command = ['maintain', 'directors', '--run', 'systemctl restart patroni && echo x >>/run/again', '--yes'];
    expect((await expectExit(3, ...command)).output).toContain(`${primary} is the only director with the role`);
    console.log(`with a tracker: writes resume ${await switchOver(primary, next)} ms after the promotion`);
    await expectExit(0, ...command);
    for (const host of HOSTS) expect((await sh(lab(), host, 'cat /run/again')).trim()).toBe('x');
    await expectExit(0, 'doctor');
  });
});
