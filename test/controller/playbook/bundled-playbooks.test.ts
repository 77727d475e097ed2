/** Checks that the bundled playbooks are valid, and that site.yaml is equivalent to `lvsctl apply`. */

import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ApplyPhase } from '../../../src/controller/jobs/apply/phases.ts';
import { applyPhase, listPhaseChanges } from '../../../src/controller/jobs/apply/phases.ts';
import { planHosts } from '../../../src/controller/judge/plan/plan.ts';
import type { Task } from '../../../src/controller/playbook/definition/playbook.ts';
import { DISK_FILES } from '../../../src/controller/playbook/local-files.ts';
import { parsePlaybook } from '../../../src/controller/playbook/parse/parse-playbook.ts';
import { SimulatedCluster, withFakeRelease } from '../cluster/simulated-cluster.ts';
import { loadExampleTopology } from '../host/desired/example-topologies.ts';

const FOLDER = resolve(import.meta.dirname, '../../../playbooks');

function read(name: string) {
  const result = parsePlaybook(resolve(FOLDER, name), DISK_FILES);
  if ('problems' in result) throw new Error(JSON.stringify(result.problems, null, 1));
  return result.playbook;
}

const PHASES: Readonly<Record<string, ApplyPhase>> = {
  'realserver prepare': 'realservers',
  'agent ': 'agents',
  'director ': 'directors',
  'realserver finish': 'rest',
};

/** Returns the apply phases that site.yaml runs, in order. */
function getSitePhases(): ApplyPhase[] {
  const tasks = read('site.yaml').plays.flatMap(({ sections }) => sections.flat()) as Task[];
  return tasks.map(({ moduleName, args }) => PHASES[`${moduleName} ${args.get('phase')?.value ?? ''}`]!);
}

describe('playbooks/', () => {
  it.each(globSync('*.yaml', { cwd: FOLDER }).sort())(
    '%s is valid and starts with a description and a usage example',
    (name) => {
      expect(read(name).plays.length).toBeGreaterThan(0);
      const [first = '', ...lines] = readFileSync(resolve(FOLDER, name), 'utf8').split('\n');
      expect(first).toMatch(/^# .{40}/);
      expect(lines.some((line) => line.startsWith(`#   lvsctl play playbooks/${name}`))).toBe(true);
    },
  );

  it.each(['dr', 'nat', 'tun', 'dual-master'] as const)(
    'site.yaml plans and makes the same changes as apply for the %s topology',
    async (name) => {
      const config = loadExampleTopology(name);
      const [whole, inParts] = [new SimulatedCluster(), new SimulatedCluster()];
      await whole.apply(loadExampleTopology('dr'));
      await inParts.apply(loadExampleTopology('dr'));
      const { hosts, shared } = await inParts.runs(config);
      const planned = planHosts(
        hosts.map(({ target, connection, facts }) => ({ target, connection, facts })),
        shared,
      );
      for (const { host, changes } of planned) {
        const { target, facts } = hosts.find((hostRun) => hostRun.target.wanted.host === host)!;
        const parts = getSitePhases().flatMap((part) => listPhaseChanges(target, facts, shared, part));
        const names = (all: typeof changes) => [...new Set(all.map(({ sign, what }) => `${sign} ${what}`))].sort();
        expect(names(parts)).toEqual(names(changes.filter(({ sign }) => sign !== '!')));
      }
      await whole.apply(config);
      for (const part of getSitePhases()) {
        const run = await inParts.runs(config);
        const quiet = { ...run, absent: [], emit: () => {}, stopping: () => false };
        const names = run.hosts.map(({ target }) => target.wanted.host);
        const verifier = inParts.verifier(config, run.hosts);
        expect(await withFakeRelease(() => applyPhase(quiet, verifier, part, names))).toBe('done');
      }
      expect(await inParts.pendingChanges(config)).toEqual([]);
      for (const host of ['web1', 'web2']) {
        expect(inParts.host(host).addresses).toEqual(whole.host(host).addresses);
        expect(inParts.host(host).rules).toEqual(whole.host(host).rules);
      }
    },
    60_000,
  );
});
