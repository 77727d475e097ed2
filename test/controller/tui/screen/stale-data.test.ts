/** What a director told before it fell silent is not shown as if it were so now. */
import { expect, it } from 'vitest';
import { createLiveCluster, updateCluster } from '../../../../src/controller/tui/data/live-cluster.ts';
import { createAgentState } from '../cluster-fixture.ts';
import { createClusterWith, ONE_SERVICE, pressKeys, renderText, withWeights } from '../screen-fixture.ts';

const master = createAgentState('lb1', ONE_SERVICE, 7);
/** lb2 was MASTER five seconds ago, its connection has not timed out yet, and lb1 has taken over. */
const cluster = updateCluster(
  createClusterWith(() => ({ vrrp: master.vrrp })),
  { type: 'state', director: 'lb1', state: { ...master, ...withWeights(master, [7, 7, 7]) } },
  7_000,
);

it('has the figures of the MASTER that is heard', () => {
  expect(renderText(pressKeys(cluster))).toMatch(/Route +7 .*web1 +● up$/m);
});

it('has old verdicts as questions, and no rates', () => {
  expect(renderText(pressKeys(cluster, '3'))).toMatch(/web1 +http +lb1 +● up [\s\S]*web1 +http +lb2 +\? up\? /);
  expect(renderText(pressKeys(cluster, 'tab', 'tab'))).toMatch(/\? 3 of 3 up\?\n.*web1 +\? up\?/);
  expect(renderText(pressKeys(cluster, 'tab', 'tab', '2'))).toMatch(/10\.77\.2\.1:80( +-){5}/);
});

it.each([...'12346'])('does not say in view %s that there is nothing, when nobody has answered', (view) => {
  expect(renderText(pressKeys(createLiveCluster('shop', ['lb1']), view))).toContain('no director has answered yet');
});
