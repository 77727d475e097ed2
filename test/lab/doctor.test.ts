/**
 * Tests diagnostics on a real cluster: doctor finds each injected fault, and events, status and metrics match their
 * schemas.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { buildDocumentSchema } from '../../src/model/status/json-schema.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { findSchemaErrors } from '../model/config/json-schema-validator.ts';
import { parseExposition } from '../model/status/prometheus-parser.ts';
import { LVSCTL } from '../scenarios/lvsctl-process.ts';
import { eventually } from '../wait.ts';
import { apply, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const DR = topologyPath('dr');
const SERVICE = '-t 10.77.1.100:80';

beforeEach(() => apply(lab(), 'dr'));

interface Finding {
  readonly severity: string;
  readonly what: string;
}

async function findProblems(): Promise<readonly Finding[]> {
  const { stdout, stderr } = await lvsctl(lab(), ['doctor', DR, '--json']);
  if (stdout === '') throw new Error(stderr);
  return (JSON.parse(stdout).findings as Finding[]).filter(({ severity }) => severity === 'problem');
}

const hasFinding = (pattern: RegExp) => (findings: readonly Finding[]) =>
  findings.some(({ what }) => pattern.test(what));

const FAULTS: readonly (readonly [on: Machine, how: string, again: string, named: RegExp])[] = [
  ['web1', 'ip address del 10.77.1.100/32 dev lo', '', /^web1 .* needs VIP 10\.77\.1\.100\/32 on lo/],
  ['web2', 'sysctl -qw net.ipv4.conf.all.arp_ignore=0', '', /^web2: net\.ipv4\.conf\.all\.arp_ignore is 0, must be 1/],
  [
    'web2',
    'systemctl stop nginx',
    'systemctl start nginx',
    /^web2 fails its check .*; nothing is listening on 10\.77\.1\.100 port 80 on web2 \(also on lb\d\)$/,
  ],
  [
    'web1',
    'iptables-legacy -I INPUT -p tcp --dport 80 -j DROP',
    'iptables-legacy -D INPUT -p tcp --dport 80 -j DROP',
    /^web1: the firewall .* blocks required traffic: tcp port 80/,
  ],
  ['lb1', `ipvsadm -d ${SERVICE} -r 10.77.1.21:80`, '', /^another program changed the IPVS table on lb1/],
];

it('doctor reports each of five successive faults, and none after they are repaired', async () => {
  const repairs: (readonly [Machine, string])[] = [];
  const repair = () => Promise.all(repairs.splice(0).map(([machine, command]) => sh(lab(), machine, command)));
  onTestFinished(async () => void (await repair()));
  await eventually(
    findProblems,
    (found) => found.length === 0 || found.every(({ what }) => /IPVS table/.test(what)),
    60_000,
  );
  for (const [machine, breakCommand, repairCommand, pattern] of FAULTS) {
    await sh(lab(), machine, breakCommand);
    if (repairCommand !== '') repairs.push([machine, repairCommand]);
    await eventually(findProblems, hasFinding(pattern), 30_000);
  }
  expect((await lvsctl(lab(), ['doctor', DR])).exitCode).toBe(2);
  await repair();
  await apply(lab(), 'dr');
  // doctor keeps reporting an external change of the IPVS table for ten minutes.
  await eventually(findProblems, (found) => found.every(({ what }) => /IPVS table on lb1/.test(what)), 60_000);
});

it('events, status and metrics match their documented formats', async () => {
  const events = (await lvsctl(lab(), ['events', DR, '--json', '--since', 'all'])).stdout.split('\n');
  expect(events.length).toBeGreaterThan(5);
  const schema = (name: 'events' | 'status') => buildDocumentSchema(name) as Readonly<Record<string, unknown>>;
  for (const line of events) expect(findSchemaErrors(JSON.parse(line), schema('events'))).toEqual([]);
  const status = await lvsctl(lab(), ['status', DR, '--json', '--rates']);
  expect(findSchemaErrors(JSON.parse(status.stdout), schema('status'))).toEqual([]);
  const metrics = parseExposition(`${(await lvsctl(lab(), ['metrics', '-t', DR])).stdout}\n`);
  expect([...(metrics.get('lvs_director_up')?.series.values() ?? [])].map(({ value }) => value)).toEqual([1, 1]);
});

it('ipvsadm -R accepts the output of export, and ipvsadm -S prints the same rules', async () => {
  for (const name of ['nat', 'fwmark', 'ipv6']) {
    const { exitCode, stdout, stderr } = await lvsctl(lab(), ['export', 'ipvsadm', topologyPath(name)]);
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toMatch(/^-A .*\n-a /);
    const table = await sh(lab(), 'web3', `ipvsadm -C; ipvsadm -R <<'END'\n${stdout}\nEND\nipvsadm -Sn; ipvsadm -C`);
    expect(table.trim().split('\n').sort()).toEqual(stdout.trim().split('\n').sort());
  }
});

it('doctor connects to the VIP only from inside the lab', async () => {
  const { stdout } = await execa(LVSCTL, ['doctor', DR, '-i', lab().paths.inventory], { reject: false });
  expect(stdout).toContain('? not verified: this machine did not connect to the VIPs, because it is outside the lab');
  expect(stdout).not.toContain('cannot connect');
  const bundle = join(lab().paths.folder, 'bundle.json');
  expect((await lvsctl(lab(), ['doctor', DR, '--bundle', bundle])).stdout).not.toContain('did not connect');
  expect(JSON.parse(await readFile(bundle, 'utf8')).answers).toMatchObject([
    { listener: '10.77.1.100:80', error: null },
  ]);
});

it('doctor says what it could not check on a host where df hangs', async () => {
  await sh(
    lab(),
    'lb2',
    String.raw`printf '#!/bin/sh\nexec sleep 25\n' >/usr/local/bin/df; chmod +x /usr/local/bin/df`,
  );
  try {
    const { stdout } = await lvsctl(lab(), ['doctor', DR]);
    expect(stdout.split('\n').filter((line) => line.includes('conntrack table'))).toEqual([
      expect.stringMatching(/^\? not verified: cannot check the disks, .* on lb2: .*20 s/),
    ]);
  } finally {
    await sh(lab(), 'lb2', 'rm /usr/local/bin/df');
  }
});
