/** Tests the stdout, stderr and exit codes of `lvsctl validate`, `schema`, `explain` and `init`. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { TEMPLATES } from '../../src/controller/commands/init/templates.ts';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));

const lvsctl = createLvsctlRunner(FOLDER);

const BAD = join(FOLDER, 'bad.yaml');
writeFileSync(BAD, 'cluster: a\ndirectors: { lb1: { dip: { eth1: 10.0.0.1 } } }\nvrpp: {}\nfirewall: "\u001b[31mx"\n');

describe('lvsctl validate', () => {
  it('prints a one-line summary of a valid topology and exits with 0', async () => {
    const topology = resolve(ROOT, 'inventory/topologies/dr.yaml');
    const result = await lvsctl('validate', topology);
    expect(result).toMatchObject({ exitCode: 0, stderr: '' });
    expect(result.stdout).toBe(`${topology} is valid: 2 directors, 2 realservers, 1 VRRP instance, 1 service`);
  });

  it('accepts a topology that uses every key', async () => {
    const { exitCode, stdout } = await lvsctl('-t', resolve(ROOT, 'inventory/topologies/full.yaml'), 'validate');
    expect([exitCode, stdout]).toEqual([0, expect.stringMatching(/is valid: 3 directors/)]);
  });

  it('prints every problem on stderr with control characters escaped, and exits with 5', async () => {
    const { exitCode, stderr, stdout } = await lvsctl('validate', BAD);
    expect({ exitCode, stdout }).toEqual({ exitCode: 5, stdout: '' });
    expect(stderr.split('\n')).toEqual([
      expect.stringContaining(`${BAD}:3:1: vrpp: unknown key 'vrpp' (expected one of cluster, `),
      expect.stringContaining(`${BAD}:4:11: firewall: '\\x1b[31mx' is not valid here`),
      `error: ${BAD} has 2 errors`,
    ]);
  });

  it('with --json prints one document', async () => {
    const { exitCode, stdout } = await lvsctl('validate', BAD, '--json');
    expect(exitCode).toBe(5);
    expect(JSON.parse(stdout)).toMatchObject({
      valid: false,
      problems: [
        { line: 3, column: 1, path: 'vrpp', suggestion: 'vrrp' },
        { line: 4, column: 11 },
      ],
    });
  });

  it.each([[['validate']], [['validate', 'nowhere.yaml']], [['validate', '/']]])(
    '%j exits with 5 and an error message',
    async (args) => {
      const { exitCode, stderr } = await lvsctl(...args);
      expect(exitCode).toBe(5);
      expect(stderr).toMatch(/^error: cannot read the topology .*: (no such file or directory|it is a directory)/);
    },
  );
});

describe('lvsctl explain', () => {
  it('prints meaning, default, reason and example', async () => {
    const { exitCode, stdout } = await lvsctl('explain', 'vrrp.preempt');
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(
      /^vrrp\.\*\.preempt\n {2}Whether .*\n {2}expected .*\n {2}default +false\n {2}reason .*\n {2}example +preempt: true/,
    );
  });

  it('prints what each command does about a finding', async () => {
    const { stdout } = await lvsctl('explain', 'host.firewall_blocks');
    expect(stdout).toMatch(/^host\.firewall_blocks\n {2}A firewall drops .*\n {2}stop +plan and apply/);
    expect((await lvsctl('explain', 'state.no_mastr')).stderr).toContain("did you mean 'state.no_master'?");
  });

  it('exits with 5 and a suggestion for an unknown key', async () => {
    expect(await lvsctl('explain', 'preemt')).toMatchObject({
      exitCode: 5,
      stdout: '',
      stderr: "error: unknown topology key 'preemt'\n  did you mean 'preempt'?",
    });
  });
});

describe('lvsctl schema', () => {
  it('prints JSON', async () => {
    const { exitCode, stdout } = await lvsctl('schema');
    expect(exitCode).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ type: 'object', required: ['cluster', 'directors'] });
  });
});

describe('lvsctl init', () => {
  it.each(Object.keys(TEMPLATES))('writes the template %s, which has a recipe and no warning', async (name) => {
    const created = await lvsctl('init', `templates/${name}`, '--template', name);
    const topology = join(FOLDER, 'templates', name, 'topology.yaml');
    expect(await lvsctl('validate', topology)).toMatchObject({ exitCode: 0, stderr: '' });
    expect(readFileSync(topology, 'utf8')).not.toMatch(/10\.77\.|\blab\b|shop/);
    const [, page] = /fill in: (.*), section/.exec(created.stderr);
    expect(readFileSync(page, 'utf8')).toContain(`\n## ${name}\n`);
  });

  it('lists the templates for an unknown one, and writes nothing', async () => {
    const { exitCode, stderr } = await lvsctl('init', 'unknown', '--template', 'k8s');
    expect([exitCode, stderr]).toEqual([5, expect.stringContaining('kubernetes-api')]);
    expect(existsSync(join(FOLDER, 'unknown'))).toBe(false);
  });

  it.each(['nat', 'other -t nat'])('warns that `init %s` selects no template', async (args) => {
    const { exitCode, stderr } = await lvsctl('init', ...args.split(' '));
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('lvsctl init DIR --template nat')]);
  });

  it('writes a valid topology with a complete inventory, and never overwrites it', async () => {
    expect((await lvsctl('init', 'new/cluster')).exitCode).toBe(0);
    const topology = join(FOLDER, 'new/cluster/topology.yaml');
    expect(await lvsctl('validate', topology)).toMatchObject({ exitCode: 0, stderr: '' });
    const before = readFileSync(topology, 'utf8');
    const schema = readFileSync(join(FOLDER, 'new/cluster', /\$schema=(\S+)/.exec(before)[1]), 'utf8');
    expect(JSON.parse(schema)).toEqual(JSON.parse((await lvsctl('schema')).stdout));
    const again = await lvsctl('init', 'new/cluster');
    expect(again).toMatchObject({ exitCode: 5, stdout: '' });
    expect(again.stderr).toMatch(/topology\.yaml already exists/);
    expect(readFileSync(topology, 'utf8')).toBe(before);
  });
});
