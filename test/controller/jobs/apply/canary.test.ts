/** Tests that apply undoes a change that makes a director worse, and that it succeeds only if clients are served. */
import { describe, expect, it } from 'vitest';
import { buildHostRecap } from '../../../../src/controller/commands/apply/render.ts';
import { serializeConfigForHash } from '../../../../src/controller/host/desired/agent-config.ts';
import { applyHosts } from '../../../../src/controller/jobs/apply/apply.ts';
import { summarizeDirectors } from '../../../../src/controller/jobs/apply/director-summary.ts';
import { describeNewerAgents } from '../../../../src/controller/judge/plan/newer-agents.ts';
import { planHosts } from '../../../../src/controller/judge/plan/plan.ts';
import { undoAbandonedTrials } from '../../../../src/controller/steps/update-directors/trials.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import { SimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { SimulatedHost } from '../../cluster/simulated-host.ts';
import { digest } from '../../host/operations/host-facts-fixture.ts';
import { buildServiceState, loadConfig, NOT_FOUND, SHOP } from '../../judge/verify/director-views.ts';

const TYPO = SHOP.replace('/index.html', '/idnex.html');
const REWEIGHTED = SHOP.replace('10.77.1.21', '10.77.1.21, weight: 2');
const JOINING = '/var/lib/lvs-agent/joining.json';

/** Reports the checks of a director. They pass for /index.html, unless the realserver is in `dead`. */
function reportChecks(host: SimulatedHost, config: Config, dead: ReadonlySet<string>): void {
  const state = host.state!;
  const isMaster = state.vrrp.instances.some((instance) => instance.state === 'MASTER');
  const active = config.services.filter(({ onlyWhenMaster }) => isMaster || !onlyWhenMaster);
  const reports = active.map(({ name, realservers }) =>
    buildServiceState(
      name,
      realservers.map(({ name: realserver, checks }) => {
        const passes = JSON.stringify(checks).includes('/index.html') && !dead.has(`${host.name} ${realserver}`);
        return { realserver, ...(passes ? {} : NOT_FOUND) };
      }),
    ),
  );
  for (const { service } of reports) for (const destination of service.destinations) destination.connections = 1;
  host.state = {
    ...state,
    ipvs: { ...state.ipvs, services: reports.map(({ service }) => service) },
    checks: reports.flatMap(({ checks }) => checks),
    waiting: config.services.filter((service) => !active.includes(service)).map(({ name }) => name),
  };
}

async function startCluster(topology = SHOP, dead: readonly string[] = [], sysctls = {}) {
  const cluster = new SimulatedCluster();
  const [lb1, lb2] = [cluster.host('lb1'), cluster.host('lb2')];
  const running = new Map<string, Config>();
  for (const entry of Object.entries(sysctls)) lb2.sysctls.set(...entry);
  for (const host of [lb1, lb2])
    host.onConfig = (config) => {
      running.set(host.name, config);
      reportChecks(host, config, new Set(dead));
    };
  await cluster.apply(loadConfig(topology));
  cluster.log.length = 0;
  const apply = (text: string, options = {}) => cluster.apply(loadConfig(text), options);
  return { cluster, lb1, lb2, running, apply, before: lb1.state!.config };
}

const getFailures = ({ hosts }: Awaited<ReturnType<SimulatedCluster['apply']>>) =>
  hosts.flatMap(({ failure }) => failure ?? []);

describe('a change that breaks a check', () => {
  it('is undone on the BACKUP with its old generation, and never reaches the MASTER', async () => {
    const { cluster, lb2, apply, before } = await startCluster();
    const result = await apply(TYPO);
    expect(getFailures(result)).toMatchObject([
      { host: 'lb2', kind: 'policy', message: expect.stringContaining('404') },
    ]);
    expect(result.verification).toMatchObject({ passed: false, restored: ['lb2'] });
    expect(lb2.state?.config).toEqual(before);
    expect(cluster.log.filter((line) => line.startsWith('lb1'))).toEqual([]);
    expect(await cluster.pendingChanges(loadConfig())).toEqual([]);
  });

  it('is undone if a denied role sends all traffic to the standby', async () => {
    const withStandby = (checks) =>
      SHOP.replace('[web1, web2]', `[{ name: web1, checks: [${checks}] }, { name: web2, standby: true }]`);
    const { lb2, apply } = await startCluster(withStandby(''));
    const report = lb2.onConfig;
    lb2.onConfig = (config) => {
      report(config);
      if (!JSON.stringify(config).includes('"role"')) return;
      const denied = { ...lb2.state.checks[0], role: true, verdict: 'no-role', lastError: 'connection refused' };
      const standbys = { realservers: ['web2'], since: 1, failBackAt: null, waiting: [] };
      const quorum = { state: 'up', since: 1, alive: 1, undecided: 0, needed: 1, hysteresis: 0 };
      const policy = { name: 'http', quorum, standbys, sorry: null, failOpen: null, rising: [] };
      lb2.state = { ...lb2.state, checks: [...lb2.state.checks, denied], policies: [policy] };
    };
    const result = await apply(withStandby('{ tcp: 9, role: true }'));
    expect(result.verification).toMatchObject({ restored: ['lb2'], findings: [{ code: 'state.role_lost' }] });
    expect(getFailures(result)[0].message).toContain('web1 does not have the role: connection refused');
  });

  it.each([
    ['is undone', 1, { kind: 'policy', message: expect.stringContaining('the change could not be verified') }],
    ['stays if the previous check has never passed', null, { kind: 'failed' }],
  ])('during an outage of all realservers %s', async (_what, latencyMs, failure) => {
    const dead = ['lb1', 'lb2'].flatMap((director) => [`${director} web1`, `${director} web2`]);
    const { lb1, lb2, apply, before } = await startCluster(SHOP, dead);
    for (const { state } of [lb1, lb2]) for (const check of state.checks) check.latencyMs = latencyMs;
    expect(getFailures(await apply(TYPO))).toMatchObject([failure]);
    for (const { state } of [lb1, lb2]) expect(state.config.hash === before.hash).toBe(latencyMs !== null);
  });

  it('removes nothing from the realservers', async () => {
    const { cluster, apply } = await startCluster();
    await apply(TYPO.replace('[web1, web2]', '[web1]'));
    expect([...cluster.host('web2').addresses]).toEqual(['10.77.1.100/32 dev lo']);
  });

  it.each([
    ['the same topology', TYPO],
    ['another topology with the same mistake', TYPO.replace('scheduler: rr', 'scheduler: wrr')],
  ])('is undone by an apply of %s after a killed apply has left it on the BACKUP', async (_what, second) => {
    const { lb1, lb2, apply, before } = await startCluster();
    await apply(TYPO, { force: true, stopping: () => lb2.state?.config.hash !== before.hash });
    expect(lb2.state?.config.hash).not.toBe(before.hash);
    expect(getFailures(await apply(second))).toMatchObject([{ host: 'lb2', kind: 'policy' }]);
    expect([lb1.state?.config, lb2.state?.config]).toEqual([before, before]);
  });

  it('is undone on both directors if only the MASTER runs the checks', async () => {
    const masterOnly = (text: string) => text.replace('mode: dr', 'mode: dr, only_when_master: true');
    const { lb1, lb2, apply, before } = await startCluster(masterOnly(SHOP));
    expect((await apply(masterOnly(TYPO))).verification?.restored).toEqual(['lb1', 'lb2']);
    expect([lb1.state?.config, lb2.state?.config]).toEqual([before, before]);
  });

  it('is undone on a single director', async () => {
    const single = (text: string) => text.replace(/ {2}lb2.*\n/, '').replace('[lb1, lb2]', '[lb1]');
    const { lb1, apply, before } = await startCluster(single(SHOP));
    expect((await apply(single(TYPO))).verification?.restored).toEqual(['lb1']);
    expect(lb1.state?.config).toEqual(before);
  });

  it('is recognised although the service and the instance are renamed with it', async () => {
    const { apply } = await startCluster();
    const renamed = TYPO.replace('  http: {', '  www: {').replace('public:', 'front:');
    expect((await apply(renamed)).verification?.restored).toEqual(['lb2']);
  });

  it('is undone on a director that is renamed with it, and the agent keeps running', async () => {
    const { cluster, lb2, apply, before } = await startCluster();
    cluster.hosts.set('lb9', lb2);
    expect((await apply(TYPO.replaceAll('lb2', 'lb9'))).verification?.restored).toEqual(['lb9']);
    expect([lb2.state?.config, lb2.active.has('lvs-agent.service')]).toEqual([before, true]);
  });

  it('reaches all directors if forced, but the apply fails, and the repair is accepted', async () => {
    const { lb1, apply, before } = await startCluster();
    expect(getFailures(await apply(TYPO, { force: true }))).toMatchObject([{ host: 'lb1', kind: 'failed' }]);
    expect(lb1.state?.config.hash).not.toBe(before.hash);
    expect((await apply(SHOP)).ended).toBe('done');
  });
});

describe('a trial', () => {
  /** Calls `action` when the director has the new configuration, just before its verification. */
  const onVerifying = (name, action) => ({
    emit: ({ host, what }) => host === name && what === 'verifying the director' && action(),
  });
  const summarize = async (cluster, text, { hosts }) => {
    const config = loadConfig(text);
    const shared = { configHash: digest(serializeConfigForHash(config)), generation: 2 };
    return (await summarizeDirectors({ hosts, shared }, cluster.verifier(config, hosts).access)).map(
      ({ text }) => text,
    );
  };

  it('lasts until its own director is verified', async () => {
    const { cluster, lb1, lb2, apply } = await startCluster();
    const trials = [];
    cluster.testPaths = async () => {
      trials.push([lb1, lb2].map(({ state }) => state.trial !== undefined));
      return [];
    };
    expect((await apply(REWEIGHTED)).ended).toBe('done');
    expect(trials).toEqual([
      [false, false],
      [false, true],
      [true, false],
    ]);
    expect(await cluster.pendingChanges(loadConfig(REWEIGHTED))).toEqual([]);
  });

  it.each([
    ['a new VRID', SHOP.replace('vrid: 51', 'vrid: 52'), {}, ['lb2']],
    ['--force', REWEIGHTED, { force: true }, []],
  ])('is left out where going back would do harm: %s', async (_what, text, options, expected) => {
    const { lb1, lb2, apply } = await startCluster();
    const tried = [];
    for (const host of [lb1, lb2]) {
      const { onConfig } = host;
      host.onConfig = (config) => onConfig(config) ?? (host.state.trial && tried.push(host.name));
    }
    expect([(await apply(text, options)).ended, tried]).toEqual(['done', expected]);
  });

  it('keeps the old sysctls of a director until the confirmation', async () => {
    const { cluster, lb2, apply } = await startCluster(
      SHOP.replace('lb2: {', "lb2: { sysctl: { net.ipv4.conf.all.arp_filter: '2' },"),
      [],
      { 'net.ipv4.conf.all.arp_filter': '0' },
    );
    const values = [];
    const read = () => values.push(lb2.sysctls.get('net.ipv4.conf.all.arp_filter'));
    expect((await apply(REWEIGHTED, onVerifying('lb2', read))).ended).toBe('done');
    expect([values, await cluster.pendingChanges(loadConfig(REWEIGHTED))]).toEqual([['2', '0'], []]);
  });

  it('stops the apply before the MASTER if the canary cannot be read', async () => {
    const { cluster, lb1, lb2, apply, before } = await startCluster();
    const result = await apply(
      TYPO,
      onVerifying('lb2', () => lb2.lose()),
    );
    expect(getFailures(result)).toMatchObject([
      { host: 'lb2', kind: 'failed', message: expect.stringContaining('cannot verify') },
    ]);
    expect(lb1.state.config).toEqual(before);
    expect(await summarize(cluster, TYPO, result)).toEqual([
      'lb1 runs generation 1, which does not have this change',
      expect.stringMatching(/^lb2 could not be read; generation 2 is not confirmed there/),
    ]);
  });

  it('is not confirmed if the agent could not probe the paths', async () => {
    const { cluster, lb1, lb2, apply, before } = await startCluster();
    const finding = {
      code: 'path.probe_unsupported',
      severity: 'not-verified',
      director: 'lb2',
      service: null,
      message: 'no probe',
    };
    cluster.testPaths = async () => (lb2.state.trial ? [finding] : []);
    expect(getFailures(await apply(REWEIGHTED))).toMatchObject([{ host: 'lb2', kind: 'failed' }]);
    expect([lb1.state.config, lb2.state.config]).toEqual([before, before]);
  });

  it('is undone although the MASTER never answers', async () => {
    const { lb1, lb2, apply, before } = await startCluster();
    const result = await apply(
      TYPO,
      onVerifying('lb2', () => lb1.hang()),
    );
    expect([result.verification.restored, lb2.state.config]).toEqual([['lb2'], before]);
  });

  it.each([
    ['takeover', 'failed', 2],
    ['worse', 'policy', 1],
  ])('that the MASTER has ended as "%s" gives the failure "%s"', async (cause, kind, generation) => {
    const { lb1, lb2, apply } = await startCluster();
    const result = await apply(
      REWEIGHTED,
      onVerifying('lb1', () => lb1.undoTrial(cause, 'its reason')),
    );
    expect(getFailures(result)).toMatchObject([{ host: 'lb1', kind, message: expect.stringContaining('its reason') }]);
    expect([lb1, lb2].map(({ state }) => state.config.generation)).toEqual([1, generation]);
  });

  it('is not reported as confirmed if it ends during the path tests', async () => {
    const { cluster, lb1, lb2, apply, before } = await startCluster();
    cluster.testPaths = async () => lb2.undoTrial('takeover', 'its reason') ?? [];
    expect(getFailures(await apply(REWEIGHTED))).toMatchObject([
      { host: 'lb2', message: expect.stringContaining('its reason') },
    ]);
    expect(lb1.state.config).toEqual(before);
  });

  it('of a dead run counts as a change, keeps its generation free, and is undone by the next run', async () => {
    const { cluster, lb2, apply, before } = await startCluster();
    await apply(
      REWEIGHTED,
      onVerifying('lb2', () => lb2.lose()),
    );
    lb2.lose(false);
    expect(await cluster.pendingChanges(loadConfig())).toEqual(['lb2: configuration, generation 1']);
    expect(await cluster.pendingChanges(loadConfig(REWEIGHTED))).toContain('lb2: configuration, generation 2');
    expect(await undoAbandonedTrials((await cluster.runs(loadConfig())).hosts, () => {})).toBe(true);
    expect(lb2.state.config).toEqual(before);
  });
});

it('removes nothing from a realserver while a director lacks the change', async () => {
  const { cluster } = await startCluster();
  const config = loadConfig(SHOP.replace('[web1, web2]', '[web1]'));
  const { hosts, shared } = await cluster.runs(config);
  const events = [];
  const run = { hosts, shared, absent: [], emit: (event) => events.push(event), stopping: () => false };
  await applyHosts(run, cluster.verifier(config, hosts), { stages: ['clean-up'], hosts: ['web2'] });
  expect(cluster.host('web2').addresses.size).toBe(1);
  expect(events.at(-1).message).toContain('the old settings stay on web2, because lb1, lb2 may still need them');
});

describe('a BACKUP whose checks are coming up', () => {
  /** Makes checks that pass count as down, until the state has been read that many times. */
  function delayRise(host, reads, realservers = ['web1', 'web2']) {
    const rising = host.state.checks.filter(
      (check) => check.verdict === 'up' && realservers.includes(check.realserver),
    );
    const ownDestinations = host.state.ipvs.services
      .flatMap(({ destinations }) => destinations)
      .filter(({ name }) => rising.some(({ realserver }) => realserver === name));
    for (const destination of ownDestinations) destination.weight = 0;
    for (const check of rising) {
      let left = reads;
      check.verdict = 'down';
      Object.defineProperty(check, 'toJSON', {
        value: () => {
          if (left-- === 0) {
            check.verdict = 'up';
            for (const destination of ownDestinations) destination.weight = 1;
          }
          return { ...check };
        },
      });
    }
  }

  function delayRiseAfterUpdates(host, reads, realservers?) {
    const { onConfig } = host;
    host.onConfig = (config) => {
      onConfig(config);
      delayRise(host, reads, realservers);
    };
  }

  it('keeps a broken check from the MASTER', async () => {
    const { lb2, apply } = await startCluster();
    delayRise(lb2, Infinity);
    expect((await apply(TYPO)).verification?.restored).toEqual(['lb2']);
  });

  it.each([[['web2']], [['web1', 'web2']]])('keeps a wrong RIP from the MASTER while %j come up', async (rising) => {
    const { cluster, lb2, running, apply } = await startCluster();
    delayRise(lb2, Infinity, rising);
    delayRiseAfterUpdates(lb2, 20, ['web2']);
    const finding = { code: 'path.probe_failed', instance: null, service: 'http', realserver: 'web2', hints: [] };
    cluster.testPaths = async ({ directors }) =>
      directors
        .filter((director) => JSON.stringify(running.get(director)).includes('10.77.1.23'))
        .filter((director) => cluster.host(director).state.checks.every(({ verdict }) => verdict === 'up'))
        .map((director) => ({ ...finding, severity: 'failure', director, message: 'no response from 10.77.1.23' }));
    expect((await apply(SHOP.replace('10.77.1.22', '10.77.1.23'))).verification?.restored).toEqual(['lb2']);
  });

  it('does not stop a good change, even if the checks need longer than lvsctl waits', async () => {
    const { lb2, apply } = await startCluster();
    delayRise(lb2, Infinity);
    delayRiseAfterUpdates(lb2, Infinity);
    expect((await apply(REWEIGHTED)).ended).toBe('done');
  });
});

describe('the verification of an apply', () => {
  it('undoes a change after which a path fails, such as a wrong RIP', async () => {
    const { cluster, running, apply } = await startCluster();
    const finding = { code: 'path.probe_failed', instance: null, service: 'http', realserver: 'web2', hints: [] };
    cluster.testPaths = async ({ directors }) =>
      directors
        .filter((director) => JSON.stringify(running.get(director)).includes('10.77.1.23'))
        .map((director) => ({ ...finding, severity: 'failure', director, message: 'no response from 10.77.1.23' }));
    const result = await apply(SHOP.replace('10.77.1.22', '10.77.1.23'));
    expect(getFailures(result)).toMatchObject([{ kind: 'policy', message: expect.stringContaining('10.77.1.23') }]);
  });

  it('tests the paths three times: before, and once through each updated director', async () => {
    const { cluster, apply } = await startCluster();
    const tested: string[] = [];
    cluster.testPaths = async ({ directors }) => {
      tested.push(directors.join('+'));
      return [];
    };
    await apply(REWEIGHTED);
    expect(tested).toEqual(['lb1+lb2', 'lb2', 'lb1']);
  });

  it('only warns about a new service whose application is not running', async () => {
    const { apply } = await startCluster();
    const api =
      '  api: { listen: 10.77.1.100:81, mode: dr, scheduler: rr, realservers: [web1], checks: [{ http: /api }] }\n';
    const { ended, verification } = await apply(SHOP + api);
    expect(ended).toBe('done');
    expect(verification?.findings).toContainEqual(
      expect.objectContaining({ code: 'state.no_healthy_realserver', severity: 'warning', service: 'api' }),
    );
  });

  it('is not blocked by a fault that only the BACKUP had before', async () => {
    const { apply } = await startCluster(SHOP, ['lb2 web1', 'lb2 web2']);
    expect((await apply(REWEIGHTED)).ended).toBe('done');
  });

  it('applies a change to a service that was dead before, and then fails', async () => {
    const { cluster, apply } = await startCluster(SHOP, ['lb1 web1', 'lb1 web2', 'lb2 web1', 'lb2 web2']);
    expect(getFailures(await apply(REWEIGHTED))).toMatchObject([{ kind: 'failed' }]);
    expect(await cluster.pendingChanges(loadConfig(REWEIGHTED))).toEqual([]);
  });

  it('fails if both directors are MASTER at the end', async () => {
    const cluster = new SimulatedCluster();
    cluster.host('lb2').role = () => 'MASTER';
    expect(getFailures(await cluster.apply(loadConfig()))[0]?.message).toContain('public has 2 MASTERs');
  });

  it('holds the second director of a first apply before its agent starts, and not the first', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadConfig());
    expect(cluster.host('lb1').files.has(JOINING)).toBe(false);
    expect(JSON.parse(cluster.host('lb2').files.get(JOINING)!)).toMatchObject([{ instance: 'public' }]);
    expect(cluster.log.indexOf('lb2: joining')).toBeLessThan(cluster.log.indexOf('lb2: agent'));
  });

  it('does not hold a joining director for a MASTER that has none of its VIPs', async () => {
    const cluster = new SimulatedCluster();
    await cluster.apply(loadConfig(SHOP.replace(/^ +lb2:.*\n/m, '').replace('[lb1, lb2]', '[lb1]')));
    await cluster.apply(loadConfig(SHOP.replaceAll('10.77.1.100', '10.77.1.105').replace('vrid: 51', 'vrid: 81')));
    expect(cluster.log).toContain('lb2: agent');
    expect(cluster.host('lb2').files.has(JOINING)).toBe(false);
  });

  it('fails and keeps the old settings if a removed realserver does not finish draining', async () => {
    const { cluster, lb1, apply } = await startCluster();
    lb1.onConfig = () => lb1.state?.ipvs.leaving.push('web2');
    const result = await apply(SHOP.replace('[web1, web2]', '[web1]'));
    expect(getFailures(result)[0]?.message).toContain('removed realservers still have connections');
    expect(cluster.host('web2').addresses.size).toBe(1);
  });

  it('counts an interrupted host as failed in the recap', async () => {
    const { hosts, shared } = await new SimulatedCluster().runs(loadConfig());
    const { target, connection, facts } = hosts[0]!;
    const failure = { host: 'lb1', kind: 'interrupted', message: '', hints: [] } as const;
    const [plan] = planHosts([{ target, connection, facts }], shared);
    expect(buildHostRecap(plan!, { ...hosts[0]!, failure }).failed).toBe(1);
  });
});

describe('an agent that lvsctl may not replace', () => {
  const describeAgents = async (change: object) => {
    const { cluster, lb1 } = await startCluster();
    Object.assign(lb1.state!, change);
    const { hosts } = await cluster.runs(loadConfig());
    return describeNewerAgents(
      hosts.map(({ target, connection, facts }) => ({ target, connection, facts })),
      '0.3.0',
    );
  };

  it.each([
    [{ version: '0.3.0' }, []],
    [{ version: '0.10.0' }, ['lb1 has lvs-agent 0.10.0, and this lvsctl would downgrade it to 0.3.0']],
    [{ version: '9.0.0', schema: 2 }, [expect.stringContaining('lb1 has lvs-agent 9.0.0')]],
    [{ checks: 'moved' }, [expect.stringContaining('cannot read the state of the agent on lb1')]],
  ])('is recognised from %j', async (change, reasons) => {
    expect(await describeAgents(change)).toEqual(reasons);
  });

  it('is still updated last if it is MASTER and only the core of its state is readable', async () => {
    const { cluster, lb1, apply } = await startCluster();
    Object.assign(lb1.state!, { schema: 2 });
    await apply(REWEIGHTED);
    expect(cluster.log.filter((line) => line.endsWith(': agent'))).toEqual(['lb2: agent', 'lb1: agent']);
  });
});

it.each([
  ['a new sync ID', `${SHOP}\nsync: { id: 9 }\n`, true],
  ['a new weight', REWEIGHTED, false],
])(
  'waits for the last sync message of its probes only if it must restart the daemons: %s',
  async (_what, text, waits) => {
    const { cluster, lb2, apply } = await startCluster();
    const { now } = cluster.verifier(loadConfig(SHOP), []).access.time;
    const startMs = now();
    const { onConfig } = lb2;
    let delayMs = Number.NaN;
    lb2.onConfig = (config) => {
      delayMs = now() - startMs;
      onConfig(config);
    };
    expect((await apply(text)).ended).toBe('done');
    expect([delayMs >= 3_000, delayMs === 0]).toEqual([waits, !waits]);
  },
  60_000,
);
