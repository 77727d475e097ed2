/** Tests apply against simulated hosts: the commands, their order, and invariants that must hold after each command. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import { summarizeDirectors } from '../../../../src/controller/jobs/apply/director-summary.ts';
import type { RunEvent } from '../../../../src/controller/steps/run/progress-event.ts';
import { convergeHost } from '../../../../src/controller/steps/run/run.ts';
import { storedConfig } from '../../../agent/stored-config-fixture.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { skipPollPauses } from '../../cluster/skip-poll-pauses.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';

const NAMES = ['dr', 'nat', 'tun', 'fwmark', 'dual-master'] as const;

describe('apply', () => {
  it.each(NAMES)('sets up %s on fresh hosts, after which the plan is empty', async (name) => {
    const cluster = new SimulatedCluster();
    expect((await cluster.apply(loadExampleTopology(name))).ended).toBe('done');
    expect(await cluster.pendingChanges(loadExampleTopology(name))).toEqual([]);
  });

  it.each(['lb1', 'lb2'])('upgrades no director if the new agent cannot start on %s, and says so', async (name) => {
    const [cluster, config] = [new SimulatedCluster(), loadExampleTopology('dr')];
    await cluster.apply(config);
    const directors = [cluster.host('lb1'), cluster.host('lb2')];
    for (const host of directors)
      Object.assign(host, { releases: new Set(['aa']), current: 'aa', state: { ...host.state, release: 'aa' } });
    cluster.host(name).failing = 'start test';
    const { ended, hosts } = await cluster.apply(config);
    expect([ended, ...directors.map(({ current }) => current)]).toEqual(['failed', 'aa', 'aa']);
    expect(hosts.flatMap(({ failure }) => failure ?? [])).toMatchObject([
      { host: name, message: expect.stringContaining('the new agent cannot run on this director') },
    ]);
    const run = await cluster.runs(config);
    expect(await summarizeDirectors(run, cluster.verifier(config, run.hosts).access)).toMatchObject(
      Array(2).fill({ text: expect.stringContaining('still with its earlier agent') }),
    );
  });

  it.each([
    ['has set it temporarily', 2, true, []],
    ['has not set it', 2, false, [expect.stringMatching(/still not applied.*expire_nodest_conn = 0 \(currently 1/)]],
    ['never answers', Infinity, true, [expect.stringMatching(/^lb1: cannot verify the sysctls.*within 3 s$/)]],
  ])('judges a sysctl after an upgrade if the busy agent %s', async (_title, lateAnswers, isTemporary, expected) => {
    skipPollPauses();
    const [cluster, config] = [new SimulatedCluster(), loadExampleTopology('dr')];
    await cluster.apply(config);
    const [host, key] = [cluster.host('lb1'), 'net.ipv4.vs.expire_nodest_conn'];
    Object.assign(host, { releases: new Set(['aa']), current: 'aa', state: { ...host.state, release: 'aa' } });
    host.onUnit = (_verb, unit) => {
      if (unit !== 'lvs-agent.service') return;
      host.sysctls.set(key, '1');
      host.lateAnswers = lateAnswers;
      if (isTemporary) host.state.lent = { [key]: { before: '0', now: '1' } };
    };
    const { hosts } = await cluster.apply(config);
    expect(hosts.flatMap(({ failure }) => failure?.message ?? [])).toEqual(expected);
  });

  it('names the action in each progress line', async () => {
    const lines: string[] = [];
    await new SimulatedCluster().apply(loadExampleTopology('dr'), {
      emit: (event) => {
        if (!('what' in event) || event.host !== 'web2') return;
        lines.push(event.type === 'step' ? `${event.done}` : event.what);
      },
    });
    expect(lines).toEqual([
      'configuring the realserver',
      'updated the configuration files',
      'set the sysctls',
      'added the VIPs',
      'updated the units that restore the settings at boot',
      'configured the realserver',
    ]);
  });

  it.each([
    ['accepts', 9, ['updated the agent']],
    ['refuses', 0, []],
  ])('reports the update of an agent that %s generation %i as %j', async (_answer, generation, expected) => {
    const cluster = new SimulatedCluster();
    const config = loadExampleTopology('dr');
    await cluster.apply(config);
    const { hosts, shared } = await cluster.runs({ ...config, sync: { ...config.sync, ttl: 2 } });
    const host = hosts.find(({ target }) => target.wanted.host === 'lb2')!;
    const events: RunEvent[] = [];
    const emit = (event: RunEvent) => void events.push(event);
    const run = { hosts, shared: { ...shared, generation }, absent: [], emit, stopping: () => false };
    expect(await convergeHost(run, host, host.target.wanted, { doing: 'a', done: 'b' })).toBe(expected.length > 0);
    expect(events.flatMap((event) => (event.type === 'step' ? (event.done ?? []) : []))).toEqual(expected);
  });

  it('converts any topology to any other without leftovers, and realservers never answer ARP for a VIP', async () => {
    await fc.assert(
      fc.property(fc.array(fc.constantFrom(...NAMES), { minLength: 2, maxLength: 4 }), async (names) => {
        const cluster = new SimulatedCluster();
        for (const name of names) {
          expect((await cluster.apply(loadExampleTopology(name))).ended).toBe('done');
          expect(await cluster.pendingChanges(loadExampleTopology(name))).toEqual([]);
        }
        const alone = new SimulatedCluster();
        await alone.apply(loadExampleTopology(names.at(-1)!));
        for (const name of ['web1', 'web2']) {
          const [one, other] = [cluster.host(name), alone.host(name)];
          expect(one.addresses).toEqual(other.addresses);
          expect(one.rules).toEqual(other.rules);
          expect([one.via, one.linksUp]).toEqual([other.via, other.linksUp]);
          expect(one.sysctls.get('net.ipv4.conf.all.arp_ignore')).toBe(
            other.sysctls.get('net.ipv4.conf.all.arp_ignore'),
          );
        }
      }),
      { numRuns: inject('soak') ? 200 : 10 },
    );
  });

  it('sets the sysctls of an interface that the agent creates, without waiting for udev', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('dr'));
    for (const name of ['lb1', 'lb2']) {
      const { sysctls } = cluster.host(name);
      cluster.host(name).onConfig = () =>
        sysctls.set('net.ipv6.conf.vrrp/51.accept_ra', '1').set('net.ipv6.conf.vrrp/51.autoconf', '1');
    }
    const config = loadExampleTopology('dr');
    const virtualMac = { enabled: true, transmitFrom: 'base' } as const;
    const virtual = { ...config, instances: config.instances.map((instance) => ({ ...instance, virtualMac })) };
    expect((await cluster.apply(virtual)).ended).toBe('done');
    expect(cluster.host('lb2').sysctls.get('net.ipv6.conf.vrrp/51.accept_ra')).toBe('0');
    expect(await cluster.pendingChanges(virtual)).toEqual([]);
  });

  it('gives a realserver that joins a NAT cluster its return route before a director uses it', async () => {
    const nat = readFileSync(new URL('../../../../inventory/topologies/nat.yaml', import.meta.url), 'utf8');
    const cluster = new SimulatedCluster();
    cluster.host('lb2').role = () => 'BACKUP';
    await cluster.apply(storedConfig(nat.replaceAll(/^.*web2.*\n/gm, '')).config);
    cluster.log.length = 0;
    expect((await cluster.apply(storedConfig(nat).config)).ended).toBe('done');
    const steps = cluster.log.filter((line) => /^web2: return route|^lb\d: agent/.test(line));
    expect(steps).toEqual(['web2: return route', 'lb2: agent', 'lb1: agent']);
  });

  it('adds return routes after updating directors, and removes old VIPs and sysctls last', async () => {
    const cluster = new SimulatedCluster();
    cluster.host('lb2').role = () => 'BACKUP';
    await cluster.apply(loadExampleTopology('dr'));
    cluster.log.length = 0;
    await cluster.apply(loadExampleTopology('nat'));
    const first = (pattern: string) => cluster.log.findIndex((line) => line.includes(pattern));
    const last = (pattern: string) => cluster.log.findLastIndex((line) => line.includes(pattern));
    expect(first('web1: return route')).toBeGreaterThan(last('lb1:'));
    expect(first('web1: return route')).toBeGreaterThan(last('lb2:'));
    expect(first('web1: former VIPs')).toBeGreaterThan(last('web1: return route'));
    expect(first('web1: former sysctls')).toBeGreaterThan(first('web1: former VIPs'));
  });

  it('disables forwarding only after NAT is removed from all directors', async () => {
    const cluster = new SimulatedCluster();
    const forwards = () => ['lb1', 'lb2'].map((name) => cluster.host(name).sysctls.get('net.ipv4.ip_forward'));
    await cluster.apply(loadExampleTopology('nat'));
    expect(forwards()).toEqual(['1', '1']);
    cluster.log.length = 0;
    expect((await cluster.apply(loadExampleTopology('dr'))).ended).toBe('done');
    expect(forwards()).toEqual(['0', '0']);
    const [former, agents] = [/^lb.: former sysctls/, /^lb.: agent/].map((pattern) =>
      cluster.log.flatMap((line, at) => (pattern.test(line) ? [at] : [])),
    );
    expect(former).toHaveLength(2);
    expect(Math.min(...former!)).toBeGreaterThan(Math.max(...agents!));
    expect(await cluster.pendingChanges(loadExampleTopology('dr'))).toEqual([]);
  });

  it('uploads the release to all directors before changing any, and skips those that have it', async () => {
    const cluster = new SimulatedCluster();
    const [lb1, lb2] = [cluster.host('lb1'), cluster.host('lb2')];
    lb1.releases.clear();
    lb2.releases.clear();
    expect((await cluster.apply(loadExampleTopology('dr'))).ended).toBe('done');
    const sent = cluster.log.flatMap((line, at) => (line.includes('upload') ? [at] : []));
    expect(sent).toHaveLength(2);
    expect(Math.max(...sent)).toBeLessThan(
      cluster.log.findIndex((line) => line.includes('managed files') && line.startsWith('lb')),
    );
    expect(await cluster.pendingChanges(loadExampleTopology('dr'))).toEqual([]);
    lb2.releases.clear();
    lb2.current = null;
    cluster.log.length = 0;
    await cluster.apply(loadExampleTopology('dr'));
    expect(cluster.log.filter((line) => line.includes('upload'))).toEqual([expect.stringMatching(/^lb2: /)]);
  });

  it('changes no director if one fails to unpack the release', async () => {
    const cluster = new SimulatedCluster();
    cluster.host('lb2').releases.clear();
    cluster.host('lb2').failing = 'agent release';
    const { ended, hosts } = await cluster.apply(loadExampleTopology('dr'));
    expect(ended).toBe('failed');
    expect(hosts.find(({ failure }) => failure)?.failure?.message).toMatch(/^lb2: unpacking the agent failed/);
    expect(cluster.log.filter((line) => line.startsWith('lb1'))).toEqual([]);
  });

  it('updates the MASTER last', async () => {
    const cluster = new SimulatedCluster();
    cluster.host('lb1').role = () => 'BACKUP';
    await cluster.apply(loadExampleTopology('tun'));
    cluster.log.length = 0;
    await cluster.apply({ ...loadExampleTopology('tun'), dns: { 'changed.example': [] } });
    const order = cluster.log.filter((line) => line.endsWith(': agent'));
    expect(order).toEqual(['lb1: agent', 'lb2: agent']);
  });

  it('moves a new instance to its preferred director if another one is MASTER', async () => {
    const cluster = new SimulatedCluster();
    const [lb1, lb2] = [cluster.host('lb1'), cluster.host('lb2')];
    lb2.role = () => 'BACKUP';
    const yielded: string[] = [];
    const { onYield } = lb1;
    lb1.onYield = (instance) => {
      yielded.push(instance);
      onYield(instance);
    };
    expect((await cluster.apply(loadExampleTopology('dual-master'))).ended).toBe('done');
    expect(yielded).toEqual(['green']);
    await cluster.apply({ ...loadExampleTopology('dual-master'), dns: { 'changed.example': [] } });
    expect(yielded).toEqual(['green']);
  });

  it('treats an instance as new if its VRID changes, but not for other changes', async () => {
    const cluster = new SimulatedCluster();
    const [lb1, lb2] = [cluster.host('lb1'), cluster.host('lb2')];
    lb1.role = () => 'BACKUP';
    const yielded: string[] = [];
    const { onYield } = lb2;
    lb2.onYield = (instance) => {
      yielded.push(instance);
      onYield(instance);
    };
    // This topology prefers lb2, and the next one prefers lb1.
    await cluster.apply(loadExampleTopology('tun'));
    expect(yielded).toEqual([]);
    expect((await cluster.apply(loadExampleTopology('fwmark'))).ended).toBe('done');
    expect(yielded).toEqual(['public']);
    await cluster.apply({ ...loadExampleTopology('fwmark'), dns: { 'changed.example': [] } });
    expect(yielded).toEqual(['public']);
  });

  it('stops at the first director that fails and leaves the other unchanged', async () => {
    const cluster = new SimulatedCluster();
    cluster.host('lb1').failing = 'agent';
    const { ended, hosts } = await cluster.apply(loadExampleTopology('dr'));
    expect(ended).toBe('failed');
    expect(cluster.log.filter((line) => line.startsWith('lb2'))).toEqual([]);
    expect(hosts.find(({ failure }) => failure)?.failure?.message).toMatch(/^lb1: agent failed: no such thing \(/);
    cluster.host('lb1').failing = null;
    expect((await cluster.apply(loadExampleTopology('dr'))).ended).toBe('done');
    expect(await cluster.pendingChanges(loadExampleTopology('dr'))).toEqual([]);
  });

  it('fails with the MAC address if another host uses the VIP, and leaves the other director unchanged', async () => {
    const cluster = new SimulatedCluster();
    cluster.host('lb1').foreign = { mac: '02:00:00:00:00:99', forMs: 10_000 };
    const { ended, hosts } = await cluster.apply(loadExampleTopology('dr'));
    expect(ended).toBe('failed');
    expect(cluster.log.filter((line) => line.startsWith('lb2'))).toEqual([]);
    expect(hosts.find(({ failure }) => failure)?.failure).toEqual({
      host: 'lb1',
      kind: 'failed',
      message: 'lb1: cannot take a VIP of public: 10.77.1.100 is in use by 02:00:00:00:00:99.',
      hints: [expect.stringContaining('remove the address from'), expect.stringContaining('journalctl')],
    });
  });

  it('restores the previous topology after a failed apply left the directors inconsistent', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadExampleTopology('dr'));
    cluster.host('lb1').failing = 'kernel modules';
    expect((await cluster.apply(loadExampleTopology('fwmark'))).ended).toBe('failed');
    expect((await cluster.apply(loadExampleTopology('dr'))).ended).toBe('done');
    expect(await cluster.pendingChanges(loadExampleTopology('dr'))).toEqual([]);
    const generations = ['lb1', 'lb2'].map((name) => cluster.host(name).state?.config.generation);
    expect(generations).toEqual([3, 3]);
  });

  it('changes no director if a realserver fails, but finishes the other realservers', async () => {
    const cluster = new SimulatedCluster();
    cluster.host('web1').failing = 'VIPs';
    expect((await cluster.apply(loadExampleTopology('dr'))).ended).toBe('failed');
    expect(cluster.log.filter((line) => line.startsWith('lb'))).toEqual([]);
    expect(cluster.host('web2').addresses).toEqual(new Set(['10.77.1.100/32 dev lo']));
  });

  it.each(NAMES)('converges to %s after a failure at any step', async (name) => {
    const steps = new SimulatedCluster();
    await steps.apply(loadExampleTopology('dr'));
    steps.log.length = 0;
    await steps.apply(loadExampleTopology(name));
    for (const line of new Set(steps.log)) {
      const [host = '', step = ''] = line.split(': ');
      const cluster = new SimulatedCluster();
      await cluster.apply(loadExampleTopology('dr'));
      cluster.host(host).failing = step;
      await cluster.apply(loadExampleTopology(name));
      cluster.host(host).failing = null;
      expect((await cluster.apply(loadExampleTopology(name))).ended).toBe('done');
      expect(await cluster.pendingChanges(loadExampleTopology(name))).toEqual([]);
    }
  });

  it('starts no new work after a stop request', async () => {
    const cluster = new SimulatedCluster();
    const { ended } = await cluster.apply(loadExampleTopology('dr'), {
      stopping: () => cluster.log.some((line) => line.startsWith('lb1')),
    });
    expect(ended).toBe('stopped');
    expect(cluster.log.some((line) => line.startsWith('lb2'))).toBe(false);
  });
});
