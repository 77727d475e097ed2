/** Counts, in the log of a real sshd and in the calls of a real sudo, how often a rejected login is repeated. */
// @module-tag sshd

import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import { createHostLookups } from '../../src/controller/transport/ssh/look-up-host.ts';
import { createHome } from '../controller/transport/ssh/home-fixture.ts';
import { freePort, keygen, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { startSshdWithAccounts } from './sudo-accounts.ts';

const HOSTS = ['h1', 'h2', 'h3', 'h4', 'h5', 'h6'];

async function setUp(config = '') {
  const sshd = await startSshd();
  onTestFinished(() => sshd.stop());
  const at = (name: string) => join(sshd.folder, name);
  keygen(at('wrong'), 'ed25519');
  const common = `HostName 127.0.0.1\n Port ${sshd.port}\n IdentityFile ${at('wrong')}\n UserKnownHostsFile ${at('known_hosts')}`;
  const environment = createHome({ config: `${config}\nHost *\n ${common}\n` });
  const connect = createConnect({ lookups: createHostLookups(environment) });
  const fail = (host) =>
    connect(host).then(
      (connection) => connection.close(),
      (error) => error,
    );
  /** sshd logs in order, so the line of a good login shows that the earlier lines are complete. */
  async function countFailures() {
    const accepted = sshd.readLog().split('Accepted publickey').length;
    await (await createConnect()(sshd.host)).close();
    await expect.poll(() => sshd.readLog().split('Accepted publickey').length).toBeGreaterThan(accepted);
    return sshd.readLog().match(/authenticating user .*\[preauth\]/g)?.length ?? 0;
  }
  return { sshd, at, fail, countFailures, home: environment.home };
}

describe('a rejected login', () => {
  it.each([
    [undefined, 2],
    ['ssh2', 1],
    ['openssh', 1],
  ])('to a host with transport %s is tried %i times', async (transport, count) => {
    const { fail, countFailures } = await setUp();
    for (const _ of HOSTS) expect(await fail({ name: 'h1', transport })).toMatchObject({ code: 7 });
    expect(await countFailures()).toBe(count);
  });

  it.each([
    [undefined, 2],
    ['ssh2', 1],
    ['openssh', 1],
  ])('to the jump host of six hosts with transport %s is tried %i times', async (transport, count) => {
    const { fail, countFailures } = await setUp('Host h?\n ProxyJump gate');
    for (const _ of [1, 2])
      for (const error of await Promise.all(HOSTS.map((name) => fail({ name, transport }))))
        expect(error.message).toMatch(/^jump host gate .* was rejected/);
    expect(await countFailures()).toBe(count);
  });

  it.each([undefined, 'openssh'])('by the ssh of a ProxyCommand is tried once with transport %s', async (transport) => {
    const { fail, countFailures, home } = await setUp();
    const proxyCommand = `ssh -F ${home}/.ssh/config -o BatchMode=yes -W %h:%p gate`;
    for (const _ of [1, 2])
      for (const error of await Promise.all(
        HOSTS.map((name, port) => fail({ name, port: 100 + port, proxyCommand, transport })),
      ))
        expect(error.message).toContain('Permission denied');
    expect(await countFailures()).toBe(1);
  });

  it('of one host does not stop the other hosts behind its jump host', async () => {
    const { fail, at } = await setUp('Host h?\n ProxyJump gate');
    appendFileSync(at('id.pub'), readFileSync(at('wrong.pub')));
    expect((await fail({ name: 'h1', user: 'no-such-user' })).message).toMatch(/^h1 /);
    expect(await fail({ name: 'h2' })).toBeUndefined();
  });

  it('with a key that has worked gets two more tries, a minute apart', async () => {
    const { fail, at, sshd, countFailures } = await setUp();
    const keys = readFileSync(at('id.pub'));
    appendFileSync(at('id.pub'), readFileSync(at('wrong.pub')));
    expect(await fail({ name: 'h1' })).toBeUndefined();
    rmSync(at('id.pub'));
    appendFileSync(at('id.pub'), keys);
    const startMs = performance.now();
    const clock = vi.spyOn(performance, 'now');
    onTestFinished(() => clock.mockRestore());
    const counts = [];
    for (const seconds of [0, 59, 70, 71, 140, 210, 9_000]) {
      clock.mockReturnValue(startMs + seconds * 1_000);
      await fail({ name: 'h1' });
      counts.push(await countFailures());
    }
    expect(counts, sshd.readLog()).toEqual([2, 2, 3, 3, 4, 4, 4]);
  });
});

it('tries again after a network failure, and explains the answer of an sshd that refuses the address', async () => {
  const { fail } = await setUp();
  const host = { name: 'h1', port: await freePort() };
  expect((await fail(host)).message).toContain('connection refused');
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .end('Not allowed at this time\r\n'),
  );
  await new Promise((resolve) => server.listen(host.port, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  expect(await fail(host)).toMatchObject({ code: 4, hints: [expect.stringContaining('PerSourcePenalties')] });
});

it('sends a wrong sudo password once, whatever is started at the same time or later', { tags: ['hosts'] }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-sudo-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const sshd = await startSshdWithAccounts(folder, ['LogLevel VERBOSE']);
  onTestFinished(() => sshd.stop());
  const connect = createConnect();
  for (const _ of [1, 2]) {
    const connection = await connect({ ...sshd.host, user: 'asked', become: 'sudo', becomePassword: 'wrong' });
    const starts = [
      connection.runScript([{ name: 'id', text: 'id' }]),
      connection.open(['id']),
      connection.open(['id']),
    ];
    for (const { reason } of await Promise.allSettled(starts))
      expect(reason.message).toContain('rejected the password');
    await connection.close();
  }
  expect(sshd.readLog().match(/Starting session/g)).toHaveLength(1);
});
