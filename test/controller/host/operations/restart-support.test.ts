import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { readDrainSettings, readRetrySettings } from '../../../../src/controller/host/desired/restart-settings.ts';
import { buildEmptyDesiredHost } from '../../../../src/controller/host/operations/agent-removal.ts';
import { addOtherShares } from '../../../../src/controller/host/operations/cluster-shares.ts';
import { planHostChanges } from '../../../../src/controller/host/operations/host-changes.ts';
import { checkPrograms } from '../../../../src/controller/host/operations/required-programs.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { CONTEXT, convergedFacts, freshFacts } from './host-facts-fixture.ts';

const DR = '{ listen: "10.0.0.100:80", mode: dr, checks: [tcp] }';
const toText = ({ service = DR, host = '', keys = 'retry_refused: true\nself_drain: true', cluster = 'shop' } = {}) =>
  `cluster: ${cluster}
directors: { lb1: { dip: { eth0: 10.0.0.11 }, vips: [10.0.0.100, 10.0.0.101] } }
realservers: { web1: { rip: 10.0.0.21, ${host} } }
services: { http: ${service} }
${keys}`;
const build = (parts?) => buildDesiredHosts(storedConfig(toText(parts)).config).find(({ host }) => host === 'web1');

describe('the restart settings of a realserver', () => {
  it('hide refusals for as long as the checks need, and open the port of the drain to the directors', () => {
    const { restarts, inbound } = build();
    expect(readRetrySettings(restarts)).toEqual({
      ports: [{ address: '10.0.0.100', first: 80, last: 80, rip: '10.0.0.21' }],
      directors: ['10.0.0.11'],
      hideS: 8,
      quietS: 6,
    });
    expect(inbound).toContainEqual(expect.objectContaining({ port: 302, source: '10.0.0.11' }));
  });

  it.each([
    ['no key', { keys: '' }, false, false],
    ['an exempt host', { host: 'retry_refused: false, self_drain: false' }, false, false],
    ['source NAT', { service: '{ listen: "10.0.0.100:80", mode: nat, source_nat: true }' }, false, true],
    ['UDP', { service: '{ listen: "10.0.0.100:53/udp", mode: dr }' }, false, true],
  ])('with %s', (_title, parts, retries, drains) => {
    const { restarts } = build(parts);
    expect([readRetrySettings(restarts), readDrainSettings(restarts)].map(Boolean)).toEqual([retries, drains]);
  });

  it('stay for another cluster, whose rules are loaded without ours', () => {
    const other = build({ cluster: 'other', service: DR.replace('100', '101') });
    const { shares } = addOtherShares(build(), convergedFacts(other));
    const facts = { ...convergedFacts(build()), shares };
    const empty = buildEmptyDesiredHost(build());
    expect(addOtherShares(empty, facts).restarts).toEqual(other.restarts);
    const { changes } = planHostChanges(empty, facts, CONTEXT);
    expect(changes).toContainEqual({ sign: '~', what: 'rules of retry_refused', why: 'they differ' });
    expect(changes.filter(({ sign, what }) => sign === '-' && /drain|retry/.test(what))).toEqual([]);
  });

  it('name what the host lacks', () => {
    const system = { ...freshFacts().system, distribution: ['debian'], missingPrograms: ['nft', 'ss'] };
    const facts = freshFacts({ system, retryRules: { labels: [], isUnable: true } });
    expect(JSON.stringify(checkPrograms(build(), facts, null))).toMatch(
      /ss \(to count the clients.*`retry_refused` needs nftables.*apt-get install nftables/,
    );
  });

  it.each([
    [{ service: '{ listen: "10.0.0.100:53/udp", mode: dr }' }, '`retry_refused` has no effect'],
    [{ keys: '', host: 'self_drain: true' }, '`self_drain: true` has no effect here'],
    [{ keys: '', host: 'retry_refused: true' }, '`retry_refused: true` has no effect here'],
    [
      {
        service: DR.replace('mode', 'sorry: { address: 10.0.0.9, checks: [{ http: /, draining_status: 410 }] }, mode'),
      },
      'a sorry server cannot drain itself',
    ],
    [{ host: 'managed: false' }, 'no realserver drains itself'],
    [{ service: DR.replace('mode', 'scheduler: dh, mode') }, 'wait in vain'],
    [{ service: DR.replace('tcp', '{ http: /, status: 200, draining_status: 200 }') }, 'could never pass'],
    [{ service: DR.replace('tcp', '{ http: /, role: true, draining_status: 410 }') }, 'a role check cannot'],
  ])('are questioned by validate in %j', (parts, text) => {
    expect(JSON.stringify(loadTopology(toText(parts), 'topology.yaml'))).toContain(text);
  });
});
