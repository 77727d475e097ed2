import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { buildPlanDocument, formatPlan } from '../../../../src/controller/commands/plan/render.ts';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigForHash,
} from '../../../../src/controller/host/desired/agent-config.ts';
import { planCluster } from '../../../../src/controller/judge/plan/cluster-plan.ts';
import { planHosts } from '../../../../src/controller/judge/plan/plan.ts';
import { createStyle } from '../../../../src/controller/output/style.ts';
import { readRecords } from '../../../../src/controller/reach/records/director-records.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { digest } from '../../host/operations/host-facts-fixture.ts';

const DR = loadExampleTopology('dr');
const WITHOUT_WEB2 = {
  ...DR,
  realservers: DR.realservers.slice(0, 1),
  services: DR.services.map((service) => ({ ...service, realservers: service.realservers.slice(0, 1) })),
};

async function plan(cluster, config, { verbose = false, absent = [], version = '0.3.0' } = {}) {
  const { hosts, shared } = await cluster.runs(config, absent);
  const hostSnapshots = hosts.map(({ target, connection, facts }) => ({ target, connection, facts }));
  const directors = hosts.filter(({ target }) => target.wanted.director !== null);
  const records = await Promise.all(
    directors.map(({ target, connection }) => readRecords(target.wanted.host, connection, digest)),
  );
  // The simulated hosts have no interfaces or routes, which a plan reports as problems.
  const plans = planHosts(hostSnapshots, shared).map((hostPlan) => ({ ...hostPlan, problems: [] }));
  const details = { cluster: planCluster({ config, hostSnapshots, shared }, records, version), contents: new Map() };
  return {
    text: formatPlan(plans, createStyle(false), verbose, details),
    document: buildPlanDocument(config.cluster, plans, details),
  };
}

function storeConfig(cluster, director, config, generation) {
  const hash = digest(serializeConfigForHash(config));
  const file = renderAgentConfigFile(serializeAgentConfig(config, director), hash, generation);
  cluster.host(director).prints.set('configuration', file);
}

async function createRunningCluster() {
  const cluster = new SimulatedCluster();
  cluster.host('lb2').role = () => 'BACKUP';
  await cluster.apply(DR);
  for (const director of ['lb1', 'lb2']) storeConfig(cluster, director, DR, 1);
  return cluster;
}

function createEmptyCluster() {
  const cluster = new SimulatedCluster();
  for (const host of cluster.hosts.values()) {
    host.releases.clear();
    host.hasScriptUser = false;
  }
  return cluster;
}

describe('the first plan of dr.yaml', () => {
  it('fits in 35 lines, starts with the cluster and names every change of the hosts', async () => {
    const { text, document } = await plan(createEmptyCluster(), DR);
    const lines = text.split('\n');
    expect(lines.length, text).toBeLessThanOrEqual(35);
    expect(Math.max(...lines.map(({ length }) => length)), text).toBeLessThanOrEqual(120);
    expect(lines[0]).toBe('Cluster shop is new');
    expect(lines).toContain('  + service http (10.77.1.100:80; dr, wrr; web1, web2)');
    expect(lines).toEqual(expect.arrayContaining(['lb1, lb2 (directors)', 'web1, web2 (realservers)']));
    for (const { what } of document.hosts.flatMap(({ changes }) => changes)) expect(text).toContain(what);
  });

  it('explains sysctls only with -v', async () => {
    const reason = 'must not answer ARP';
    expect((await plan(createEmptyCluster(), DR)).text).not.toContain(reason);
    expect((await plan(createEmptyCluster(), DR, { verbose: true })).text).toContain(reason);
  });
});

describe('the plan of a running cluster', () => {
  it('counts a removed realserver', async () => {
    const { text, document } = await plan(await createRunningCluster(), WITHOUT_WEB2);
    expect(text).toMatch(/^ {2}- realserver web2 /m);
    expect(text).toMatch(/^1 to remove in the cluster; /m);
    expect(document.running[0].changes[0]).toMatchObject({ sign: '-', path: ['realservers', 'web2'] });
  });

  it('shows the current value of a changed sysctl, and only on the host that has it', async () => {
    const cluster = await createRunningCluster();
    cluster.host('web2').sysctls.set('net.ipv4.conf.lo.arp_announce', '0');
    expect((await plan(cluster, DR)).text).toContain(
      'web1 (realserver): nothing to change\nweb2 (realserver)\n  ~ sysctl net.ipv4.conf.lo.arp_announce = 2  (currently 0)\n',
    );
  });

  it('compares each configuration that the directors run', async () => {
    const cluster = await createRunningCluster();
    storeConfig(cluster, 'lb2', WITHOUT_WEB2, 2);
    const { text } = await plan(cluster, DR);
    expect(text).toMatch(
      /^Cluster shop on lb2 runs generation 2.*\n {2}\+ realserver web2 .*\nCluster shop on lb1 runs/,
    );
  });

  it('says that a configuration is unreadable, and does not call the cluster new', async () => {
    const cluster = await createRunningCluster();
    for (const director of ['lb1', 'lb2']) cluster.host(director).prints.set('configuration', '{"config":');
    expect((await plan(cluster, DR)).text).toMatch(/^Note: the configuration of lb1 cannot be read/);
  });

  it('says why the generation jumps', async () => {
    const cluster = await createRunningCluster();
    expect((await plan(cluster, WITHOUT_WEB2)).text).not.toContain('jumps');
    const { text } = await plan(cluster, WITHOUT_WEB2, { absent: ['lb2'] });
    expect(text).toMatch(/the generation jumps to 1795\d+ .* unknown generation of lb2$/m);
  });

  it('compares with the configuration of 0.1.0, and takes its author from the change log', async () => {
    const cluster = await createRunningCluster();
    const fixture = new URL('../../../compatibility/fixtures/0.1.0/director/state/config.json', import.meta.url);
    const file = readFileSync(fixture, 'utf8');
    const { generation } = JSON.parse(file);
    for (const director of ['lb1', 'lb2']) {
      const host = cluster.host(director);
      host.state = { ...host.state, version: '0.1.0' };
      host.prints.set('configuration', file);
      host.prints.set(
        'change log',
        `2026-12-01T10:00:00Z ann@desk: apply of compat: ~ configuration, generation ${generation} (the topology has changed)\n`,
      );
    }
    const { text } = await plan(cluster, DR);
    expect(text).toContain(`runs generation ${generation}, applied by ann@desk at 2026-12-01 10:00:00 UTC`);
    expect(text).toContain('~ cluster: compat -> shop');
    expect(text).toContain(
      'Note: the directors run lvsctl 0.1.0; a change that you did not make is a different default',
    );
  });
});
