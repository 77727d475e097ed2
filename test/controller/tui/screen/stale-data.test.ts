/** What a director told before it fell silent is not shown as if it were so now. */
import { expect, it } from 'vitest';
import { clusterAfter, newCluster } from '../../../../src/controller/tui/data/live-cluster.ts';
import { stateOf } from '../cluster-fixture.ts';
import { after, clusterWith, ONE, textOf, weighing } from '../screen-fixture.ts';

const master = stateOf('lb1', ONE, 7);
/** lb2 was MASTER five seconds ago, its connection has not timed out yet, and lb1 has taken over. */
const cluster = clusterAfter(
  clusterWith(() => ({ vrrp: master.vrrp })),
  { type: 'state', director: 'lb1', state: { ...master, ...weighing(master, [7, 7, 7]) } },
  7_000,
);

it('has the figures of the MASTER that is heard', () => {
  expect(textOf(after(cluster))).toMatch(/Route +7 .*web1 +● up$/m);
});

it('has old verdicts as questions, and no rates', () => {
  expect(textOf(after(cluster, '3'))).toMatch(/web1 +http +lb1 +● up [\s\S]*web1 +http +lb2 +\? up\? /);
  expect(textOf(after(cluster, 'tab', 'tab'))).toMatch(/\? 3 of 3 up\?\n.*web1 +\? up\?/);
  expect(textOf(after(cluster, 'tab', 'tab', '2'))).toMatch(/10\.77\.2\.1:80( +-){5}/);
});

it.each([...'12346'])('does not say in view %s that there is nothing, when nobody has answered', (view) => {
  expect(textOf(after(newCluster('shop', ['lb1']), view))).toContain('no director has answered yet');
});
