import { describe, expect, it } from 'vitest';
import { wantedHosts } from '../../../../src/controller/host/desired/build-hosts.ts';
import type { Wanted } from '../../../../src/controller/host/desired/desired-host.ts';
import { PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import { hostRoute } from '../../../../src/controller/host/operations/default-route.ts';
import { growing } from '../../../../src/controller/host/operations/rollout-phases.ts';
import { renderForPeople } from '../../../../src/controller/transport/shell/render-command.ts';
import { topology } from '../desired/example-topologies.ts';
import { CONTEXT, freshFacts, satisfied } from './host-facts-fixture.ts';

const web1 = wantedHosts(topology('nat')).find(({ host }) => host === 'web1')!;
const route = web1.placed.returnRoute!;
const whole: Wanted = { ...web1, placed: { ...web1.placed, returnRoute: { ...route, hostWide: true } } };
const noted = { [PATHS.hostRoute]: { content: `${route.via}\n`, managed: null } };
const there = { ...satisfied(whole), files: noted };

describe('the default route of a whole host', () => {
  it('is shown in a plan and begun elsewhere, by which it can be confirmed', () => {
    for (const facts of [freshFacts(), { ...there, files: {} }, { ...there, network: freshFacts().network }])
      expect(hostRoute.decide(whole, facts, CONTEXT)).toMatchObject({
        changes: [{ sign: '+', what: `default route of the host by ${route.via}` }],
        commands: [],
      });
  });

  it('is left alone where it is there and confirmed, also while the realserver grows', () => {
    expect(hostRoute.decide(whole, there, CONTEXT)).toEqual({ nothing: 'confirmed, and there' });
    expect(hostRoute.decide(growing(web1, there), there, CONTEXT)).toEqual({ nothing: 'confirmed, and there' });
    expect(hostRoute.decide(web1, satisfied(web1), CONTEXT)).toEqual({ nothing: 'stays as it is' });
  });

  it('is taken back when it is no longer wanted', () => {
    const decided = hostRoute.decide(web1, there, CONTEXT);
    expect('commands' in decided && decided.commands.map(renderForPeople)).toEqual([
      `ip -4 route del 0.0.0.0/1 via ${route.via}`,
      `ip -4 route del 128.0.0.0/1 via ${route.via}`,
      `rm -f ${PATHS.hostRoute}`,
    ]);
  });
});
