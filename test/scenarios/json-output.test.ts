/**
 * Runs every command with --json. Whatever the result, stdout must contain only JSON and stderr no stack trace. The
 * hosts are unreachable, so a newly added command cannot change anything.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { afterAll, describe, expect, it } from 'vitest';
import { CATALOGUE } from '../../src/controller/commands/command-list.ts';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-json-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));
const TOPOLOGY = join(FOLDER, 'topology.yaml');
const ssh = 'ssh: { host: 127.0.0.1, port: 1, user: nobody }';
writeFileSync(
  TOPOLOGY,
  `cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, ${ssh} } }
realservers: { web1: { rip: 10.0.0.3, ${ssh} } }
vrrp: { public: { vrid: 1, vips: [10.0.0.9], prefer: [lb1] } }
services: { http: { listen: 10.0.0.9:80, mode: dr, checks: [{ tcp: 80 }] } }
`,
);

/** The only subcommands to run for these commands. The others would change the lab's virtual machines. */
const SAFE_SUBCOMMANDS: Readonly<Record<string, readonly string[]>> = { lab: ['status'] };

/** A sample value for each positional argument, by argument name. */
const SAMPLE_ARGUMENTS: Readonly<Record<string, string>> = {
  topology: TOPOLOGY,
  director: 'lb1',
  realservers: 'web1',
  key: 'services',
  files: join(FOLDER, 'keepalived.conf'),
  dir: join(FOLDER, 'new'),
  url: 'http://127.0.0.1:1/',
};

function listLeafCommands(command: Command, path: readonly string[]): (readonly string[])[] {
  const allowed = SAFE_SUBCOMMANDS[path[0] ?? ''];
  const children = command.commands.filter((child) => allowed === undefined || allowed.includes(child.name()));
  if (children.length > 0) return children.flatMap((child) => listLeafCommands(child, [...path, child.name()]));
  return [[...path, ...command.registeredArguments.map((argument) => SAMPLE_ARGUMENTS[argument.name()] ?? 'web1')]];
}

const commands = (
  await Promise.all(CATALOGUE.map(async ({ name, load }) => listLeafCommands(await load(), [name])))
).flat();
const lvsctl = createLvsctlRunner(FOLDER);

describe('with --json', () => {
  it('covers every command', () => {
    expect(new Set(commands.map(([name]) => name)).size).toBe(CATALOGUE.length);
  });

  it.concurrent.each(commands.map((args) => [args.join(' ').replaceAll(FOLDER, '.'), args] as const))(
    '%s prints JSON or nothing',
    async (_name, args) => {
      const { stdout, stderr, exitCode } = await lvsctl('--json', '-t', TOPOLOGY, ...args);
      expect(stderr).not.toMatch(/^\s+at .*:\d+:\d+|unexpected:/m);
      expect([0, 2, 3, 4, 5, 7]).toContain(exitCode);
      expect(isJson(stdout), stdout.slice(0, 300)).toBe(true);
    },
  );

  it('plan prints a document even if hosts are unreachable', async () => {
    const { stdout, exitCode } = await lvsctl('plan', resolve(ROOT, TOPOLOGY), '--json');
    expect(exitCode).toBe(4);
    expect(JSON.parse(stdout)).toMatchObject({
      cluster: 'a',
      hosts: [{ host: 'lb1', unreadable: {} }, { host: 'web1' }],
    });
  });
});

/** Accepts empty output, one JSON document, or JSON Lines. */
function isJson(text: string): boolean {
  const parses = (piece: string): boolean => {
    try {
      return typeof JSON.parse(piece) === 'object';
    } catch {
      return false;
    }
  };
  return text.trim() === '' || parses(text) || text.trim().split('\n').every(parses);
}
