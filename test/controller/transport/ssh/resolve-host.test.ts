// @module-tag ssh

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { HostConnection, ResolvedHost } from '../../../../src/controller/transport/ssh/connection.ts';
import { createHostLookups } from '../../../../src/controller/transport/ssh/look-up-host.ts';
import { resolveHost } from '../../../../src/controller/transport/ssh/resolve-host.ts';
import type { SshEnvironment } from '../../../../src/controller/transport/ssh/ssh-environment.ts';
import { createHome, withoutOpenSsh } from './home-fixture.ts';
import { SHAPES } from './ssh-config-shapes.ts';

const resolveIn = (environment: SshEnvironment, host: HostConnection) =>
  resolveHost(host, createHostLookups(environment));

function formatRoute(host: ResolvedHost, { localUser }: SshEnvironment): string {
  return [host, ...host.jumps.toReversed()]
    .map(({ user, address, port, proxyCommand }) =>
      [
        user === localUser ? '' : `${user}@`,
        `${address}:${port}`,
        proxyCommand === null ? '' : ` by ${proxyCommand}`,
      ].join(''),
    )
    .join(' via ');
}

/** Compares the settings that a login uses with the output of `ssh -G`. */
function expectAgreement(host: ResolvedHost, printed: string, { home }: SshEnvironment): void {
  const getAll = (keyword: string) =>
    [...printed.matchAll(new RegExp(`^${keyword} (.*)$`, 'gm'))].map(([, value = '']) => value);
  const get = (keyword: string) => getAll(keyword)[0];
  const policies: Record<string, string> = { false: 'off', 'accept-new': 'accept-new', ask: 'strict', true: 'strict' };
  expect(host).toMatchObject({
    address: get('hostname'),
    port: Number(get('port')),
    user: get('user'),
    identitiesOnly: get('identitiesonly') === 'yes',
    hostKeyPolicy: policies[get('stricthostkeychecking') ?? ''],
    hostKeyName:
      get('hostkeyalias') ?? (get('port') === '22' ? get('hostname') : `[${get('hostname')}]:${get('port')}`),
  });
  expect([host.jumps.length > 0, host.proxyCommand !== null]).toEqual(
    [get('proxyjump'), get('proxycommand')].map(Boolean),
  );
  // The default keys depend on the version of OpenSSH.
  const isCommon = (file: string): boolean => !/id_(?:\w+_sk|xmss|dsa)$/.test(file);
  expect(host.identities.filter(isCommon)).toEqual(
    getAll('identityfile')
      .filter(isCommon)
      .map((file) => file.replace('~', home)),
  );
  const files = `${get('userknownhostsfile')} ${get('globalknownhostsfile')}`.replace(/\S*\/\.ssh\/\S+ /g, '');
  expect(host.knownHostsFiles.filter((file) => !file.includes('/.ssh/')).join(' ')).toBe(files);
}

it.each(SHAPES)('agrees with ssh -G, and without OpenSSH agrees or refuses: $title', async (shape) => {
  const { config, files, destination = 'web1', route, refusal } = shape;
  const environment = createHome({ config, ...files });
  const printed = execFileSync('ssh', ['-GT', '-F', join(environment.home, '.ssh/config'), destination], {
    env: environment.variables,
    encoding: 'utf8',
  });
  const hosts = [await resolveIn(environment, { name: destination })];
  const fallback = resolveIn(withoutOpenSsh(environment), { name: destination });
  if (refusal === undefined) hosts.push(await fallback);
  else await expect(fallback).rejects.toThrow(new RegExp(`${refusal}.*OpenSSH .* not installed`));
  for (const host of hosts) {
    expect(formatRoute(host, environment)).toBe(route);
    expectAgreement(host, printed, environment);
  }
});

describe.each([
  ['with OpenSSH', (environment: SshEnvironment) => environment],
  ['without OpenSSH', withoutOpenSsh],
])('%s', (_title, adapt) => {
  const resolve = (config: string, host: HostConnection) =>
    resolveIn(adapt(createHome({ config }, { KEYS: '/keys' })), host);

  it('gives explicit settings precedence over ssh_config', async () => {
    const config = 'User ops\nPort 2\nIdentityFile /own\nStrictHostKeyChecking no\nProxyCommand nc\n';
    const explicit = {
      user: 'root',
      port: 3,
      identity: '/my key',
      hostKeyPolicy: 'strict',
      knownHostsFiles: ['/a b'],
    } as const;
    const host = await resolve(config, { name: 'lb1', ...explicit, jump: 'none', become: 'sudo' });
    expect(host).toMatchObject({ user: 'root', port: 3, identities: ['/my key', '/own'], hostKeyPolicy: 'strict' });
    expect([host.proxyCommand, host.become, host.knownHostsFiles[0]]).toEqual([null, 'none', '/a b']);
    const sshArguments = ['-o', 'HostKeyAlias=one'];
    expect((await resolve('HostKeyAlias two', { name: 'lb1', sshArguments })).hostKeyName).toBe('one');
  });

  it.each([
    ['', null, '10.0.0.1'],
    ['Host lb1\n HostName 192.0.2.1', null, '192.0.2.1'],
    ['Host lb1\n HostName lb1', null, 'lb1'],
    ['', 'lb1', 'lb1'],
    ['Host lb1\n HostName 192.0.2.1', '192.0.2.9', '192.0.2.9'],
    ['Host alias\n HostName 192.0.2.2', 'alias', '192.0.2.2'],
  ])("uses the topology's address only if nothing names another: %j, %s", async (config, address, expected) => {
    const host = await resolve(config, { name: 'lb1', address, fallbackAddress: '10.0.0.1' });
    expect([host.address, host.hostKeyName]).toEqual([expected, expected]);
  });

  it('reads the default files from $HOME, and expands tokens in paths', async () => {
    const { identities, knownHostsFiles } = await resolve('', { name: 'lb1' });
    for (const file of [identities[0], knownHostsFiles[0]]) expect(file).toMatch(/\/lvsctl-home-\w+\/\.ssh\/\w+$/);
    const config = `User ops\nIdentityFile \${KEYS}/%r@%h:%p\nIdentityAgent $KEYS`;
    expect(await resolve(config, { name: 'lb1' })).toMatchObject({
      identities: ['/keys/ops@lb1:22'],
      agentSocket: '/keys',
    });
  });

  it('passes the explicit key and host key policy on to jump hosts that have no policy of their own', async () => {
    const explicit = { identity: '/key', hostKeyPolicy: 'off', knownHostsFiles: ['/dev/null'] } as const;
    const { jumps } = await resolve('Host b\n StrictHostKeyChecking yes', { name: 'lb1', jump: 'a,b', ...explicit });
    expect(jumps.map(({ identities, hostKeyPolicy, become }) => [identities[0], hostKeyPolicy, become])).toEqual([
      ['/key', 'off', 'none'],
      ['/key', 'strict', 'none'],
    ]);
  });

  it('reaches a jump host of the cluster directly, and reports a loop', async () => {
    expect((await resolve('', { name: 'lb1', jump: 'lb1' })).jumps).toEqual([]);
    await expect(resolve('Host a\n ProxyJump b\nHost b\n ProxyJump a', { name: 'a' })).rejects.toThrow('form a loop');
  });

  it.each([
    [{ name: 'a;b', proxyCommand: 'nc %h %p' }],
    [{ name: 'a', address: '-oPort=2' }],
    [{ name: 'a', address: '' }],
    [{ name: 'a', user: '$(id)', proxyCommand: 'nc %r@%h' }],
  ])('rejects names that are shell syntax or options: %j', async (host) => {
    await expect(resolve('', host)).rejects.toMatchObject({ phase: 'resolve', code: 4 });
  });

  it.each(['Prot 22', 'Port 99999', 'User "ops', 'Include config', '\uFEFFPort 2'])(
    'reports a broken file: %j',
    async (line) => {
      await expect(resolve(`${line}\n`, { name: 'lb1' })).rejects.toThrow(/^lb1 .*(?:config|not a valid port)/);
    },
  );
});

describe('ssh -G', () => {
  it("applies the blocks for the name and for the topology's address", async () => {
    const environment = createHome({
      config: 'Host lb1\n Port 2\nHost 10.*\n User ops\nMatch host 10.*\n HostKeyAlias a',
    });
    const host = await resolveIn(environment, { name: 'lb1', fallbackAddress: '10.0.0.1' });
    expect(host).toMatchObject({ address: '10.0.0.1', port: 2, user: 'ops', hostKeyName: 'a' });
  });

  it("prefers a HostName under Match exec to the topology's address", async () => {
    const environment = createHome({ config: 'Match exec "test %n = lb1"\n HostName 192.0.2.1' });
    const resolve = async (name: string) =>
      (await resolveIn(environment, { name, fallbackAddress: '10.0.0.1' })).address;
    expect([await resolve('lb1'), await resolve('lb2')]).toEqual(['192.0.2.1', '10.0.0.1']);
  });

  it('runs once per host until the results are forgotten, also if a command stays in the background', async () => {
    const environment = createHome({
      config: 'Match exec "echo %n >>$HOME/log; sleep 2 &"\nHost web*\n ProxyJump a\n User ops',
    });
    const lookups = createHostLookups(environment);
    expect(lookups.lookUpUserSync({ name: 'web1' })).toBe('ops');
    await Promise.all(['web1', 'web2', 'web2'].map((name) => resolveHost({ name }, lookups)));
    lookups.forget();
    await resolveHost({ name: 'a' }, lookups);
    expect(readFileSync(join(environment.home, 'log'), 'utf8').trim().split('\n').sort()).toEqual([
      'a',
      'a',
      'web1',
      'web2',
    ]);
  });
});
