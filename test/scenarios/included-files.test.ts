/** Applies a topology of several files over SSH, and runs the commands that store or compare its text. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { SystemdCluster } from './systemd-cluster.ts';

const TIMEOUT_MS = 300_000;
const PASSWORD = '00731942';

let cluster: SystemdCluster;
let path = '';
let site = '';

async function lvsctl(exitCode: number, ...args: string[]) {
  const result = await cluster.lvsctl(...args, '-t', path).ended;
  expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode);
  return result;
}

const inFolder = (name: string): string => join(dirname(path), name);

describe('a topology with included files', { tags: ['hosts'], timeout: TIMEOUT_MS }, () => {
  beforeAll(async () => {
    cluster = await SystemdCluster.start();
    path = cluster.writeNextTopology();
    const { vrrp, ...main } = parse(readFileSync(path, 'utf8'));
    const smtp = '{ server: "127.0.0.1:9", from: a@example.com, to: b@example.com, user: a, password: *password }';
    site = `x-password: &password ${PASSWORD}\n${stringify({ vrrp })}alerts: { smtp: ${smtp} }\n`;
    mkdirSync(inFolder('sites'));
    writeFileSync(path, stringify({ ...main, include: 'sites/*.yaml' }));
    writeFileSync(inFolder('sites/a.yaml'), site);
    await lvsctl(0, 'apply', '--yes');
  }, TIMEOUT_MS);
  afterAll(() => cluster.stop());

  it('makes a saved plan out of date when an included file changes', async () => {
    writeFileSync(inFolder('sites/a.yaml'), site.replace('110ms', '300ms'));
    await lvsctl(2, 'plan', '-o', inFolder('plan.json'));
    writeFileSync(inFolder('sites/a.yaml'), site.replace('110ms', '200ms'));
    const { stderr } = await cluster.lvsctl('apply', inFolder('plan.json'), '--yes').ended;
    expect(stderr).toContain('the plan is out of date');
  });

  it('is rolled back after its included file was replaced', async () => {
    rmSync(inFolder('sites/a.yaml'));
    writeFileSync(inFolder('sites/b.yaml'), site.replace('110ms', '200ms'));
    await lvsctl(0, 'apply', '--yes');
    const { stdout } = await lvsctl(0, 'history', 'show', '1');
    expect(stdout).toContain('advert_interval: 110ms');
    expect(stdout).not.toContain(PASSWORD);
    expect((await lvsctl(0, 'rollback', '--yes')).stderr).toContain('advert_interval 200ms -> 110ms');
  });

  it('is in the support bundle as one text without secrets', async () => {
    await cluster.lvsctl('doctor', '--bundle', inFolder('bundle.json'), '-t', path).ended;
    const bundle = readFileSync(inFolder('bundle.json'), 'utf8');
    expect(JSON.parse(bundle).topology).toContain('advert_interval: 200ms');
    expect(bundle).not.toContain(PASSWORD);
  });
});
