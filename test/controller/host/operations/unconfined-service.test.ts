/** Tests what a plan does for the commands of a director: its preconditions, its sysctl and lvs-unconfined.service. */

import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { DesiredHost } from '../../../../src/controller/host/desired/desired-host.ts';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import { missingRequirementsFact } from '../../../../src/controller/host/facts/command-requirements.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import {
  buildCommandQuery,
  findCommandProblems,
  listCommandWarnings,
} from '../../../../src/controller/host/operations/command-preconditions.ts';
import { planHostChanges } from '../../../../src/controller/host/operations/host-changes.ts';
import { buildDesiredFiles } from '../../../../src/controller/host/operations/managed-files.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { CONTEXT, freshFacts } from './host-facts-fixture.ts';

function buildDirector(notify: string): DesiredHost {
  const text = `cluster: a
directors: { lb1: { dip: { eth1: 10.77.1.11 }, vips: [10.77.1.100] } }
realservers: { web1: { rip: 10.77.1.21 } }
services: { web: { listen: '10.77.1.100:80', mode: dr, checks: [tcp], realservers: [{ name: web1, notify: ${notify} }] } }
`;
  const loaded = loadTopology(text, 't');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return buildDesiredHosts(loaded.config)[0]!;
}

const sandboxed = buildDirector('{ down: date }');
const unconfined = buildDirector('{ down: date, unconfined: true }');

describe('lvs-unconfined.service', () => {
  const active = { active: true, enabled: true, stale: false };
  const findUnit = (desired: DesiredHost) =>
    buildDesiredFiles(desired, freshFacts(), CONTEXT).find(({ path }) => path === MANAGED_PATHS.unconfinedUnit);
  const agent = { releases: [], leftovers: [], nodes: {}, vrrpParts: {}, current: null, state: null, holds: [] };
  const listSteps = (desired: DesiredHost, facts: object): string[] =>
    planHostChanges(desired, freshFacts({ agent, ...facts } as unknown as HostFacts), CONTEXT)
      .steps.map(({ name }) => name)
      .filter((name) => name === 'agent' || name.includes('unconfined'));
  const installed = {
    files: { [MANAGED_PATHS.unconfinedUnit]: { content: findUnit(unconfined)?.content, managed: 'abc' } },
    units: { 'lvs-agent.service': active, 'lvs-unconfined.service': active },
  };

  it('exists only on a director with an unconfined command', () => {
    expect(findUnit(unconfined)).toBeDefined();
    expect(findUnit(sandboxed)).toBeUndefined();
  });

  it('starts before a running agent gets the command, and is removed after the agent has dropped it', () => {
    expect(listSteps(unconfined, { units: { 'lvs-agent.service': active } })).toEqual(['unconfined commands', 'agent']);
    expect(listSteps(unconfined, installed)).toEqual(['agent']);
    expect(listSteps(sandboxed, installed)).toEqual(['agent', 'former unconfined commands']);
  });
});

it('allows ICMP echo sockets only if a sandboxed command does not run as root', () => {
  const hosts = [sandboxed, unconfined, buildDirector('{ down: date, user: root }')];
  expect(hosts.map(({ sysctls }) => 'net.ipv4.ping_group_range' in sysctls)).toEqual([true, false, false]);
});

describe('the preconditions of a command', () => {
  /** Checks the command against this machine. */
  function findProblems(notify: string, changeable = {}): string[] {
    const commands = buildDirector(notify).director?.commands ?? [];
    const script = missingRequirementsFact.script(buildCommandQuery(commands).commandRequirements!);
    const missingForCommands = missingRequirementsFact.parse(execFileSync('sh', ['-c', script], { encoding: 'utf8' }));
    const facts = freshFacts({ missingForCommands, changeable });
    return [
      ...messagesOf(listCommandWarnings(buildDirector(notify), facts)),
      ...commands.flatMap((command) => messagesOf(findCommandProblems(command, facts))),
    ];
  }

  it.each(['{ up: [date], down: "[ -x /no/such ] && /no/such" }', '{ up: [sh, /etc/passwd], user: nobody }'])(
    'accept %s',
    (notify) => expect(findProblems(notify)).toEqual([]),
  );

  it.each([
    ['{ up: date, user: no-user }', 'a notify command of web1 in service web runs as the user no-user, which does not'],
    ['{ up: date, group: no-group }', 'with the group no-group, which does not exist'],
    ['{ up: "no-program -x" }', 'runs no-program, which is not in /usr/local/sbin:'],
    ['{ up: [/etc/passwd] }', 'runs /etc/passwd, which is missing or not executable'],
    [`{ up: [sh, "/no/it's $(here)"] }`, "runs /no/it's $(here), which is missing on"],
  ])('reject %s', (notify, message) => {
    expect(findProblems(notify)).toEqual([expect.stringContaining(message)]);
  });

  it('reject root if others can put a program of that name earlier in the PATH', () => {
    const changeable = { '/usr/local/bin/date': 'bin' };
    expect(findProblems('{ up: date }', changeable)).toEqual([]);
    expect(findProblems('{ up: date, user: root }', changeable)).toEqual([
      expect.stringContaining("would run date as root, but non-root users can modify 'bin' in /usr/local/bin/date"),
    ]);
  });
});
