/** Tests a role check and `on_fail: reset` with Debian's Redis, beside HAProxy with the same check timing. */
// @module-tag alone

import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { execa } from 'execa';
import { beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { toKernelAddress } from '../../src/model/ipvs-connection.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { buildClientPrefix } from '../../vm-lab/namespace.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, sh } from './cluster-commands.ts';
import { front, HOSTS, LONG, setUpCluster, VIP } from './databases/steps.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ hasDatabases: true });
const { cli, expectExit, write, deploy, install, readStatus, printEventsOnFailure } = setUpCluster(lab);
const [OURS, PROXY] = [6379, 6380];
/** The time from a check result to the change of the table, on an emulated director. */
const REACTION_MS = 150;
/** The soak needs only the behaviour. The means in docs/measurements.md need more rounds. */
const [SWITCHOVERS, POWER_LOSSES, FAILOVERS] = inject('soak') ? [3, 1, 1] : [6, 4, 3];

/** The timing equals the defaults of lvsctl. */
const HAPROXY_CONFIG = `listen redis
  bind :${PROXY}
  timeout connect 2s
  timeout check 2s
  timeout client 1h
  timeout server 1h
  option tcp-check
  tcp-check send "INFO replication\\r\\nQUIT\\r\\n"
  tcp-check expect string role:master
  default-server check inter 5s fastinter 1s fall 3 rise 2 on-marked-down shutdown-sessions
${HOSTS.map((host) => `  server ${host} ${front(host)}:6379`).join('\n')}
`;

const isPrimary = { tcp: 6379, send: 'INFO replication\r\nQUIT\r\n', expect: 'role:master' };
const toTopology = (role = true, more = {}) => ({
  services: {
    redis: {
      listen: `${VIP}:${OURS}`,
      mode: 'dr',
      checks: [
        { tcp: 6379, send: 'PING\r\n', expect: 'PONG' },
        { ...isPrimary, role },
      ],
      on_fail: { action: 'reset' },
    },
    web: {
      listen: `${VIP}:80`,
      mode: 'dr',
      realservers: ['web3'],
      checks: [{ tcp: 443 }],
      on_fail: { action: 'remove' },
    },
  },
  ...more,
});

let primary = 'web1';
const replicate = (host, source) =>
  sh(lab(), host, `redis-cli replicaof ${source === null ? 'no one' : `${front(source)} 6379`}`);
const getOther = () => (primary === 'web1' ? 'web2' : 'web1');

/** Returns when the new primary began to accept writes. */
async function promote(host) {
  await replicate(host, null);
  primary = host;
  return Date.now();
}

async function switchOver(to = getOther()) {
  await replicate(primary, to);
  return promote(to);
}

function startClient(mode, port) {
  const program = `${import.meta.dirname}/databases/client-program.ts`;
  const [file, ...args] = [...buildClientPrefix(lab().namespace), process.execPath, program, mode, VIP, String(port)];
  const child = execa(file, args, { buffer: false, reject: false });
  const events = [];
  createInterface({ input: child.stdout }).on('line', (line) => events.push(JSON.parse(line)));
  onTestFinished(() => void child.stdin.end());
  const waitFor = (test) => eventually(async () => events.find(test), Boolean, 90_000);
  const ask = (text) => {
    const at = Date.now();
    child.stdin.write(`${JSON.stringify(text)}\n`);
    return waitFor((event) => event.at >= at);
  };
  return { events, waitFor, ask, waitForWrite: (at) => waitFor((own) => own.sentAt > at && own.answer === '+OK') };
}

async function startWriters() {
  const writers = [OURS, PROXY].map((port) => startClient('write', port));
  await Promise.all(writers.map((writer) => writer.waitForWrite(0)));
  return writers;
}

/** Returns the ms from `at` until each writer has written again. */
const measure = (writers, at) => Promise.all(writers.map(async (own) => (await own.waitForWrite(at)).at - at));

/** Spreads the rounds over the check interval. Each would otherwise begin just after a probe. */
const shiftPhase = (round, rounds) => pause((5_000 * round) / rounds);

function report(label, rounds) {
  const format = (side) => {
    const all = rounds.map((times) => times[side]);
    return `${Math.round(all.reduce((sum, ms) => sum + ms) / all.length)} ms (${all.join(', ')})`;
  };
  console.log(`${label}: writes resume after ${format(0)}; with HAProxy after ${format(1)}`);
}

async function listEvents(director, code) {
  const { stdout } = await expectExit(0, 'events', '--since', '15m', '--json');
  const all = stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line));
  return all.filter((event) => event.director === director && event.code === code);
}

/** Requires that no command reached a replica between the loss of its role and the next switchover. */
async function expectNoLateCommand(writer, starts, director = 'lb1') {
  const losses = await listEvents(director, 'check.role_lost');
  for (const [index, start] of starts.entries()) {
    const noticed = losses.find(({ at }) => at > start).at;
    const isLate = ({ sentAt }) => sentAt > noticed + REACTION_MS && sentAt < (starts[index + 1] ?? Infinity) - 50;
    expect(writer.events.filter((event) => isLate(event) && event.answer !== '+OK')).toEqual([]);
    const last = writer.events.findLast(({ sentAt, answer }) => answer !== '+OK' && sentAt < noticed + REACTION_MS);
    console.log(
      `the last command reached the old primary ${(last?.sentAt ?? NaN) - noticed} ms after the check noticed`,
    );
  }
}

const countEntries = async (director, host) =>
  Number(await sh(lab(), director, `grep -c ' ${toKernelAddress(front(host))} 18EB ' /proc/net/ip_vs_conn || :`));

/** A host that loses power twice in five minutes counts as flapping. */
const waitForHealth = () =>
  eventually(
    async () => {
      const { alarms, directors } = await readStatus();
      const checks = directors.flatMap(({ state }) => state?.checks ?? []);
      const bad = checks.filter(({ verdict }) => verdict !== 'up' && verdict !== 'no-role');
      return [...alarms.filter((alarm) => !alarm.includes('flapping')), ...bad];
    },
    (problems) => problems.length === 0,
    120_000,
  );

beforeAll(async () => {
  const config = 'bind 0.0.0.0\\nprotected-mode no\\nsave ""\\ndir /var/lib/redis\\n';
  const start = `printf '${config}' >/etc/redis/redis.conf; systemctl start redis-server; sync`;
  await Promise.all(HOSTS.map((host) => sh(lab(), host, start)));
  for (const host of ['web2', 'web3']) await replicate(host, 'web1');
  for (const host of ['lb1', 'lb2']) {
    await install(host, '/etc/haproxy/haproxy.cfg', HAPROXY_CONFIG);
    await sh(lab(), host, 'systemctl enable --now haproxy; sync');
  }
}, 240_000);

describe('a Redis primary behind a VIP', () => {
  it('suggests role: true, with which a replica is no fault', LONG, async () => {
    printEventsOnFailure();
    await deploy(toTopology(false));
    expect((await expectExit(2, 'doctor')).output).toMatch(/only web1 passes this check.* add `role: true`/);
    const plain = toTopology();
    plain.services.redis.checks.pop();
    await deploy(plain);
    await deploy(toTopology());
    await expectExit(0, 'doctor');
    expect((await expectExit(0, 'status')).output).toContain('the role of service redis is on web1');
    expect((await expectExit(0, 'metrics')).stdout).not.toMatch(/verdict="down".* 1$/m);
    const typo = toTopology();
    typo.services.redis.checks[1].expect = 'role:primary';
    await write(typo);
    expect((await cli('apply', '--yes')).output).toMatch(/does not have the role/);
    await write(toTopology());
    expect((await expectExit(0, 'plan')).output).toMatch(/no changes|nothing to/i);
  });

  it('moves the writes at each of several switchovers in a minute', LONG, async () => {
    printEventsOnFailure();
    await waitForHealth();
    const writers = await startWriters();
    const [starts, rounds] = [[], []];
    for (let round = 0; round < SWITCHOVERS; round++) {
      await shiftPhase(round, SWITCHOVERS);
      starts.push(Date.now());
      rounds.push(await measure(writers, await switchOver()));
      await eventually(
        () => countEntries('lb2', getOther()),
        (count) => count === 0,
        30_000,
      );
    }
    report('switchover', rounds);
    expect(starts[2] - starts[0]).toBeLessThan(60_000);
    await expectNoLateCommand(writers[0], starts);
    expect(await listEvents('lb1', 'check.realserver_down')).not.toContainEqual(
      expect.objectContaining({ at: expect.toSatisfy((at) => at > starts[0]) }),
    );
    await expectExit(0, 'doctor');
  });

  it.each([0, 1])('resets an idle client, and harms no other service (sloppy_tcp: %i)', LONG, async (sloppy) => {
    printEventsOnFailure();
    await deploy(toTopology(true, { ipvs: { sysctl: { sloppy_tcp: sloppy } } }));
    const [idle, deaf, web] = [startClient('idle', OURS), startClient('idle', OURS), startClient('idle', 80)];
    const get = 'GET / HTTP/1.1\r\nHost: lab\r\n\r\n';
    expect((await idle.ask('PING\r\n')).answer).toContain('PONG');
    expect((await web.ask(get)).answer).toContain('200 OK');
    // A firewall in front of this client drops the SYN with which the director provokes the reset.
    const port = /addr=[\d.]+:(\d+)/.exec((await deaf.ask('CLIENT INFO\r\n')).answer)[1];
    await sh(lab(), 'lb1', `iptables-legacy -A OUTPUT -p tcp --dport ${port} --syn -j DROP`);
    await sh(lab(), 'web3', 'iptables-legacy -A INPUT -p tcp --dport 443 -j DROP');
    await eventually(
      () => sh(lab(), 'lb1', `ipvsadm -Ln -t ${VIP}:80`),
      (text) => !text.includes(front('web3')),
      30_000,
    );
    const start = await switchOver();
    const reset = await idle.waitFor(({ error }) => error);
    const noticed = (await listEvents('lb1', 'check.role_lost')).find(({ at }) => at > start).at;
    expect(reset.error).toBe('ECONNRESET');
    expect(deaf.events.filter(({ error }) => error)).toEqual([]);
    const askedAt = Date.now();
    const answer = await deaf.ask('SET late 1\r\n');
    expect(answer.error).toBe('ECONNRESET');
    console.log(
      `an idle client is reset ${reset.at - noticed} ms after the check; behind a firewall, ${answer.at - askedAt} ms after its next packet`,
    );
    for (const host of ['lb1', 'web3']) await sh(lab(), host, 'iptables-legacy -F');
    await waitForHealth();
    expect((await web.ask(get)).answer).toContain('200 OK');
  });

  it('maintains the replicas, stops at the primary, and continues after a switchover', LONG, async () => {
    printEventsOnFailure();
    const { services } = toTopology();
    await deploy({ services: { redis: services.redis } });
    const [writer] = await startWriters();
    const [first, command] = [primary, ['maintain', ...HOSTS, '--run', 'echo x >>/run/maintained', '--yes']];
    const stopped = await cli(...command);
    expect(stopped.output).toMatch(new RegExp(`${first} is the only realserver with the role.*switch the role over`));
    expect(stopped.exitCode, stopped.output).toBe(3);
    expect(writer.events.filter(({ answer }) => answer !== '+OK')).toEqual([]);
    await writer.waitForWrite(await switchOver());
    await expectExit(0, ...command);
    for (const host of HOSTS) expect((await sh(lab(), host, 'cat /run/maintained')).trim()).toBe('x');
  });

  it(
    'keeps the connections on a BACKUP that gets no answer, and copies them again after a wrong one',
    LONG,
    async () => {
      printEventsOnFailure();
      const idle = startClient('idle', OURS);
      for (const _ of [1, 2, 3]) await idle.ask('PING\r\n');
      await eventually(
        () => countEntries('lb2', primary),
        (count) => count > 0,
        30_000,
      );
      const probes = `-s ${front('lb2')} -p tcp --dport 6379`;
      const repair = () => sh(lab(), primary, 'iptables-legacy -F; iptables-legacy -t nat -F');
      onTestFinished(repair);
      const droppedAt = Date.now();
      await sh(lab(), primary, `iptables-legacy -A INPUT ${probes} -j DROP`);
      await eventually(
        () => listEvents('lb2', 'check.role_lost'),
        (events) => events.some(({ at }) => at > droppedAt),
        30_000,
      );
      expect(await countEntries('lb2', primary)).toBeGreaterThan(0);
      // nginx answers in place of Redis.
      await sh(lab(), primary, `iptables-legacy -t nat -A PREROUTING ${probes} -j REDIRECT --to-ports 80`);
      await eventually(
        () => countEntries('lb2', primary),
        (count) => count === 0,
        60_000,
      );
      await repair();
      await waitForHealth();
      await eventually(
        () => countEntries('lb2', primary),
        (count) => count > 0,
        10_000,
      );
      await powerOff(lab(), 'lb1');
      await eventually(
        () => findVipOwners(lab(), VIP, ['lb2']),
        (owners) => owners.length === 1,
        30_000,
      );
      expect((await idle.ask('PING\r\n')).answer).toContain('PONG');
      await powerOn(lab(), 'lb1');
      await waitForHealth();
      await expectExit(0, 'failover', '--to', 'lb1');
    },
  );

  it('moves the writes after a power loss of the primary', LONG, async () => {
    printEventsOnFailure();
    const writers = await startWriters();
    const rounds = [];
    for (let round = 0; round < POWER_LOSSES; round++) {
      const dead = primary;
      await shiftPhase(round, POWER_LOSSES);
      await powerOff(lab(), dead);
      rounds.push(await measure(writers, await promote(getOther())));
      await powerOn(lab(), dead);
      await sh(
        lab(),
        dead,
        `sed -i /^replicaof/d /etc/redis/redis.conf; echo 'replicaof ${front(primary)} 6379' >>/etc/redis/redis.conf; systemctl start redis-server; sync`,
      );
      await waitForHealth();
      await eventually(
        () => countEntries('lb1', dead),
        (count) => count === 0,
        30_000,
      );
      await measure(writers, Date.now());
    }
    report('power loss', rounds);
  });

  it('sends nothing to the old primary if the director fails just after a switchover', LONG, async () => {
    printEventsOnFailure();
    const writers = await startWriters();
    const rounds = [];
    for (let round = 0; round < FAILOVERS; round++) {
      const [master, backup] = round % 2 === 0 ? ['lb1', 'lb2'] : ['lb2', 'lb1'];
      await waitForHealth();
      await measure(writers, Date.now());
      const [old, start] = [primary, Date.now()];
      await eventually(
        () => countEntries(backup, old),
        (count) => count > 0,
        30_000,
      );
      const at = await switchOver();
      await powerOff(lab(), master);
      rounds.push(await measure(writers, at));
      await eventually(
        () => countEntries(backup, old),
        (count) => count === 0,
        10_000,
      );
      await powerOn(lab(), master);
      await expectNoLateCommand(writers[0], [start], backup);
    }
    report('switchover and director failover', rounds);
  });
});
