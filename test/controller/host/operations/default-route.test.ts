import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { DesiredHost } from '../../../../src/controller/host/desired/desired-host.ts';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import { hostRouteOperation } from '../../../../src/controller/host/operations/default-route.ts';
import { buildAddOnlyState } from '../../../../src/controller/host/operations/realserver-update-phases.ts';
import { renderForDisplay } from '../../../../src/controller/transport/shell/render-command.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { CONTEXT, convergedFacts, freshFacts } from './host-facts-fixture.ts';

const web1 = buildDesiredHosts(loadExampleTopology('nat')).find(({ host }) => host === 'web1')!;
const route = web1.placed.returnRoute!;
const hostWide: DesiredHost = { ...web1, placed: { ...web1.placed, returnRoute: { ...route, hostWide: true } } };
const gatewayFile = { [MANAGED_PATHS.hostRoute]: { content: `${route.via}\n`, managed: null } };
const confirmed = { ...convergedFacts(hostWide), files: gatewayFile };

describe('host-wide default route', () => {
  it('appears in the plan without commands, because apply sets and confirms it separately', () => {
    for (const facts of [freshFacts(), { ...confirmed, files: {} }, { ...confirmed, network: freshFacts().network }])
      expect(hostRouteOperation.decide(hostWide, facts, CONTEXT)).toMatchObject({
        changes: [{ sign: '+', what: `default route via ${route.via}` }],
        commands: [],
      });
  });

  it('is unchanged if present and confirmed, also during the add-only phase', () => {
    expect(hostRouteOperation.decide(hostWide, confirmed, CONTEXT)).toEqual({
      nothing: 'the route exists and is tested',
    });
    expect(hostRouteOperation.decide(buildAddOnlyState(web1, confirmed), confirmed, CONTEXT)).toEqual({
      nothing: 'the route exists and is tested',
    });
    expect(hostRouteOperation.decide(web1, convergedFacts(web1), CONTEXT)).toEqual({
      nothing: 'the default route is not managed',
    });
  });

  it('is removed when it is no longer needed', () => {
    const result = hostRouteOperation.decide(web1, confirmed, CONTEXT);
    expect('commands' in result && result.commands.map(renderForDisplay)).toEqual([
      `ip -4 route del 0.0.0.0/1 via ${route.via}`,
      `ip -4 route del 128.0.0.0/1 via ${route.via}`,
      `rm -f ${MANAGED_PATHS.hostRoute}`,
    ]);
  });
});
