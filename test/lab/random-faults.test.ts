/**
 * Extends random-actions with seeded faults in the middle of commands, with default timers. A client judges the
 * outage. After the repair there must be one MASTER, the same command must complete, and plan and doctor must be clean.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, inject, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { requireSuccess } from './layout-commands.ts';
import { INITIAL_CLUSTER, MAIN_VIP, renderTopology, WEB_MACHINES } from './operator/cluster-model.ts';
import { planEpisodes } from './operator/plan-episodes.ts';
import { EpisodeCluster } from './operator/run-episode.ts';
import { DIRECTORS, VIP } from './scale-out/steps.ts';

const EPISODES_PER_MODE = 2;

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-episodes-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function renderFor(mode, weight, checkPath) {
  const realservers = WEB_MACHINES.map((name) => ({ name, machine: name, weight: 1 }));
  const base =
    mode === 'bgp'
      ? readFileSync(topologyPath('bgp'), 'utf8')
      : renderTopology({ ...INITIAL_CLUSTER.topology, mode, realservers });
  const { check_defaults: _shortTimers, ...topology } = parse(base);
  topology.realservers.web2.weight = weight;
  Object.assign(topology.services.http, {
    checks: [{ http: checkPath, status: 200 }],
    fail_open: false,
    drain: { timeout: '5s' },
  });
  return stringify(topology);
}

describe.each(['dr', 'nat', 'bgp'].map((mode, index) => [mode, index]))(
  'faults during commands, with %s',
  (mode, offset) => {
    const isBgp = mode === 'bgp';
    const lab = labForTests({ fresh: true, scaleOut: isBgp });
    let cluster: EpisodeCluster;
    let hasFailed = false;

    beforeAll(async () => {
      cluster = new EpisodeCluster(lab(), {
        mode,
        path: join(folder, `${mode}.yaml`),
        render: (weight, checkPath) => renderFor(mode, weight, checkPath),
        ...(isBgp ? { vip: VIP, directors: DIRECTORS } : { vip: MAIN_VIP, directors: DIRECTORS.slice(0, 2) }),
      });
      await cluster.write();
      requireSuccess(await cluster.run('apply', '--yes'));
    }, 600_000);

    for (const [index, episode] of planEpisodes(EPISODES_PER_MODE, inject('seed') + 2 * offset, isBgp).entries())
      it(`episode ${index + 1}: ${episode.title}`, { timeout: 600_000 }, async () => {
        if (hasFailed) await cluster.restore();
        hasFailed = true;
        await cluster.play(episode);
        hasFailed = false;
      });
  },
);
