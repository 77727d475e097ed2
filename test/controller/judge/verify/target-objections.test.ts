/** Tests that a failover refuses a target that would serve the clients worse than the MASTER. */
import { describe, expect, it } from 'vitest';
import { planFailover, UnfitTargetError } from '../../../../src/controller/steps/failover/failover-plan.ts';
import { requireFitTargets } from '../../../../src/controller/steps/failover/verify-failover.ts';
import type { DirectorView } from '../../../../src/model/status/director-view.ts';
import { loadConfig, NOT_FOUND, view } from './director-views.ts';

const config = loadConfig();
const checks = { web1: NOT_FOUND, web2: NOT_FOUND };
const plan = (views: DirectorView[], force = false) =>
  planFailover(config, views, { instance: null, to: 'lb2', back: false, force });

describe('a failover', () => {
  it('is refused if all weights on the target are 0 while the MASTER still forwards', () => {
    const views = [view('lb1', { checks, failOpen: true }), view('lb2', { checks })];
    expect(() => plan(views)).toThrow(/lb1 stays MASTER because lb2 cannot serve the clients: .*status 404/);
    expect(plan(views, true).moves).toHaveLength(1);
  });

  it('is refused if the target could not program its table', () => {
    const ipvs = { inSync: false, error: 'no such scheduler', leaving: [], services: [] };
    expect(() => plan([view('lb1'), view('lb2', { state: { ipvs } })])).toThrow(UnfitTargetError);
  });

  it('is allowed if the MASTER does no better, or if the target has lost only some realservers', () => {
    expect(plan([view('lb1', { checks }), view('lb2', { checks })]).moves).toHaveLength(1);
    expect(plan([view('lb1'), view('lb2', { checks: { web1: NOT_FOUND } })]).moves).toHaveLength(1);
  });

  it('is refused if a path fails only through the target', async () => {
    const views = [view('lb1'), view('lb2')];
    const failThrough = (...directors: string[]) => {
      const subject = { instance: null, service: 'http', realserver: 'web2', message: 'no response', hints: [] };
      const testPaths = async () =>
        directors.map((director) => ({
          code: 'path.probe_failed',
          severity: 'failure' as const,
          director,
          ...subject,
        }));
      return requireFitTargets({ config, connections: new Map(), testPaths }, views, plan(views).moves);
    };
    await expect(failThrough('lb2')).rejects.toThrow('lb2 cannot serve the clients: no response');
    await expect(failThrough('lb1', 'lb2')).resolves.toEqual([
      expect.stringContaining('the host of lb2 was not examined'),
    ]);
  });
});
