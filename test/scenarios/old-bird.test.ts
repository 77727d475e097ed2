/** Compares the verdict of a plan with that of Debian 11's BIRD 2.0.7, and of the installed BIRD. */
// @module-tag hosts

import { execa } from 'execa';
import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../src/controller/host/desired/compute-desired-state.ts';
import { routingDaemonFact } from '../../src/controller/host/facts/routing-daemon.ts';
import { findBgpProblems } from '../../src/controller/host/operations/bgp-preconditions.ts';
import { buildHostQuery } from '../../src/controller/host/operations/required-host-facts.ts';
import { loadExampleTopology } from '../controller/host/desired/example-topologies.ts';
import { freshFacts } from '../controller/host/operations/host-facts-fixture.ts';
import { messagesOf } from '../finding-messages.ts';
import { unpackFromSuite } from '../unpack-packages.ts';

it.each([
  { isOld: true, hasBfd: true, works: false },
  { isOld: true, hasBfd: false, works: true },
  { isOld: false, hasBfd: true, works: true },
])('%j', { timeout: 300_000 }, async ({ isOld, hasBfd, works }) => {
  const env = { PATH: `${isOld ? await unpackFromSuite('bullseye', 'bird2') : ''}/usr/sbin:/usr/bin` };
  const config = loadExampleTopology('bgp');
  const peers = config.bgp.peers.map((peer) => ({ ...peer, ttlSecurity: true, bfd: hasBfd ? peer.bfd : null }));
  const [desired] = buildDesiredHosts({ ...config, bgp: { ...config.bgp, peers } });
  const input = desired.director.bgp.birdConfig.secret;
  expect((await execa('sh', ['-c', 'cat | bird -p -c /dev/stdin'], { env, input, reject: false })).failed).toBe(!works);
  const { stdout } = await execa('sh', ['-c', routingDaemonFact.script(buildHostQuery(desired, null).routingDaemon)], {
    env,
  });
  const routingDaemon = { version: routingDaemonFact.parse(stdout).version, running: [] };
  const problems = messagesOf(findBgpProblems(desired, freshFacts({ routingDaemon }))).filter((text) =>
    text.includes('BIRD'),
  );
  expect(problems).toEqual(
    works ? [] : [expect.stringMatching(/2.0.8 or later, but this host has BIRD 2.0.7. Set `bfd: false`/)],
  );
});
