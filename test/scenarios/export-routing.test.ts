/** Tests `lvsctl export bird` and `export frr`. The real programs check the syntax; the lab runs the lines. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));
const lvsctl = createLvsctlRunner(FOLDER);

const example = readFileSync(join(ROOT, 'inventory/topologies/bgp.yaml'), 'utf8')
  .replaceAll(/eth1: 10.77.1.(1\d)/g, 'eth1: [10.77.1.$1, "fd77:1::$1"]')
  .replace('[10.77.9.100]', '[10.77.9.100, "fd77:9::100"]');
const PEERS = `asn: 64512, password: "\${cmd:echo s3cret}", ttl_security: true }\n    six: { address: "fd77:1::254", asn: 64512, bfd: false }`;
const managed = example
  .replace('asn: 64512 }', PEERS)
  .replace('100"]', '100"], standby: [lb1], communities: ["1:2", "1:2:3"]');
writeFileSync(join(FOLDER, 'bird.yaml'), managed);
writeFileSync(join(FOLDER, 'internal.yaml'), managed.replace('asn: 64512, password', 'asn: 64513, password'));
writeFileSync(join(FOLDER, 'space.yaml'), managed.replace('s3cret', 'two words'));
writeFileSync(join(FOLDER, 'own.yaml'), example.replace(/ {2}asn: 64513\n {2}peers:\n.*\n/, '  daemon: external\n'));
writeFileSync(join(FOLDER, 'vtysh.conf'), '');

const CHECKS = {
  bird: (path) => execa('bird', ['-p', '-c', path]),
  frr: (path) => execa('vtysh', ['--config_dir', FOLDER, '--dryrun', '-f', path]),
};

it.each(
  ['bird', 'frr'].flatMap((daemon) => [
    [daemon, 'bird.yaml --director lb1 --secrets'],
    [daemon, 'bird.yaml --router router --router fd77:1::254 --secrets'],
    [daemon, 'internal.yaml --director lb1 --secrets'],
    [daemon, 'own.yaml --director lb1'],
    [daemon, 'own.yaml --director lb1 --asn 4200000000 --peer fd77:1::254=1 --peer 10.77.1.254=1'],
  ]),
)('%s accepts the lines of %s', { tags: ['bird', 'vtysh'] }, async (daemon, args) => {
  const { exitCode, stdout } = await lvsctl('export', daemon, ...args.split(' '));
  expect([exitCode, stdout.includes('s3cret')]).toEqual([0, args.includes('--secrets')]);
  const path = join(FOLDER, 'exported.conf');
  writeFileSync(path, `${stdout}\n`);
  expect((await CHECKS[daemon](path)).stderr).toBe('');
});

it.each([
  ['bird.yaml --director lb1', 2, /bgp.peers.router.password: add --secrets/],
  ['space.yaml --director lb1 --secrets', 5, /FRR cannot use a password with a space/],
  ['own.yaml --director lb1 --asn 1 --peer 10.77.1.254=2', 2, /none of these sessions carries fd77:9::100/],
  ['bird.yaml', 5, /either --director or --router.*lb1, lb2, lb3.*router, six/s],
  ['bird.yaml --director lb1 --ttl-security', 5, /needs --peer/],
  ['bird.yaml --router edge', 5, /unknown router 'edge'/],
  ['bird.yaml --director lb1 --asn 1', 5, /only for `daemon: external`/],
  ['own.yaml --director lb1 --asn 0 --peer 10.77.1.254', 5, /--asn 0: expected.*--peer 10.77.1.254: expected/],
])('export frr %s exits with %d', async (args, code, message) => {
  const { exitCode, stdout, stderr } = await lvsctl('export', 'frr', ...args.split(' '));
  expect([exitCode, stderr]).toEqual([code, expect.stringMatching(message)]);
  expect(stdout + stderr).not.toMatch(/s3cret|two words/);
});

it.each([
  ['bird', /ttl security on;/g, /(bgp_path.prepend\(64513\); ){5}/],
  ['frr', /ttl-security hops 1/g, /as-path prepend( 64513){5}\n.*10.77.1.254 route-map lvs-standby out/s],
])('export %s has TTL security and the longer path of a standby', async (daemon, ttl, prepend) => {
  const print = async (args) => (await lvsctl('export', daemon, ...args.split(' '))).stdout;
  expect((await print('bird.yaml --director lb1')).match(ttl)).toHaveLength(1);
  expect((await print('bird.yaml --router router')).match(ttl)).toHaveLength(3);
  expect((await print('own.yaml --director lb1 --asn 1 --peer 10.77.1.254=2 --ttl-security')).match(ttl)).toHaveLength(
    1,
  );
  expect(await print('bird.yaml --director lb1')).toMatch(prepend);
  expect(await print('bird.yaml --director lb2')).not.toContain('prepend');
});
