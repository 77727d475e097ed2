/** Gives generated cluster states to every command that judges health. No two of them may contradict each other. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { buildStatusDocument, formatStatus } from '../../../../src/controller/commands/status/render.ts';
import { findProblems } from '../../../../src/controller/commands/top/cluster-verifier.ts';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { findHostProblem, toHealthSubject } from '../../../../src/controller/jobs/maintain/host-health.ts';
import { evacuateDirector } from '../../../../src/controller/jobs/maintain/move-master-roles.ts';
import { Rollout } from '../../../../src/controller/jobs/maintain/rollout.ts';
import { awaitHealth } from '../../../../src/controller/jobs/maintain/wait-until-ready.ts';
import { diagnose } from '../../../../src/controller/judge/diagnose/diagnose.ts';
import { verifyState } from '../../../../src/controller/judge/verify/state-verification.ts';
import { judgeVerification, toReport } from '../../../../src/controller/judge/verify/verdict.ts';
import { checkReadiness } from '../../../../src/controller/steps/update-directors/director-readiness.ts';
import { CONTEXT, runningAgent } from '../../host/operations/host-facts-fixture.ts';
import { loadConfig, NOT_FOUND, SHOP, view } from './director-views.ts';

const PEER = '10.77.1.13';
const CONFIGS = { plain: loadConfig(), withPeer: loadConfig(SHOP.replace('vrid: 51,', `vrid: 51, peers: [${PEER}],`)) };
const ADDRESSES = { lb1: '10.77.1.11', lb2: '10.77.1.12' };
const DIRECTORS = ['lb1', 'lb2'] as const;

/** Each fault changes one part of a director's report. */
const FAULTS = {
  silent: () => null,
  vrrpDead: (state) => ({ ...state, vrrp: { ...state.vrrp, alive: false } }),
  noTable: (state) => ({ ...state, ipvs: { ...state.ipvs, inSync: false, error: 'no ip_vs' } }),
  outdated: (state) => ({ ...state, config: { ...state.config, generation: 2 } }),
  alarm: (state) => ({ ...state, alarms: ['the disk is full'] }),
  syncOff: (state) => ({ ...state, sync: { interface: 'eth1', id: 1, sends: false, hears: false } }),
  peerLost: (state) => ({ ...state, exchange: { key: 'k', peers: [{ ...state.exchange.peers[0], heardAt: null }] } }),
  held: (state) => ({
    ...state,
    holds: [{ instance: null, owner: 'ann', reason: null, since: 1, until: null }],
    vrrp: { ...state.vrrp, instances: [{ ...state.vrrp.instances[0], waitingFor: 'the end of a hold' }] },
  }),
};

const rarely = (arbitrary, usual) => fc.oneof({ arbitrary: fc.constant(usual), weight: 2 }, { arbitrary, weight: 1 });

const director = (role) =>
  fc.record({
    role: rarely(fc.constantFrom('MASTER', 'BACKUP', 'FAULT', 'INIT'), role),
    hears: rarely(fc.constantFrom('nobody', 'peer'), 'other'),
    down: rarely(fc.subarray(['web1', 'web2']), []),
    faults: rarely(fc.subarray(Object.keys(FAULTS), { maxLength: 2 }), []),
  });

function buildView(name, { role, hears, down, faults }) {
  const heard = { other: ADDRESSES[name === 'lb1' ? 'lb2' : 'lb1'], peer: PEER, nobody: null }[hears];
  const instance = { state: role, source: ADDRESSES[name], master: role === 'BACKUP' ? heard : null };
  const { state } = view(name, { instance, checks: Object.fromEntries(down.map((web) => [web, NOT_FOUND])) });
  const changed = faults.reduce((before, fault) => before && FAULTS[fault](before), state);
  return { director: name, state: changed, silence: changed === null ? 'cannot be reached' : null };
}

const plain = (text) => text;

async function askEveryCommand(config, views) {
  const findings = verifyState(config, views);
  const text = formatStatus(views, new Map(), toReport(findings), { style: { bold: plain, bad: plain } });
  let nowMs = 0;
  const maintenance = {
    config,
    connections: { views: async () => views },
    verifier: { verifyDirector: async () => [] },
    timeoutMs: 0,
    stopping: () => false,
    reporter: { doing() {} },
    signal: new AbortController().signal,
    time: { now: () => nowMs++, pause: async () => {} },
  };
  const perDirector = async (ask) =>
    Object.fromEntries(await Promise.all(DIRECTORS.map(async (name) => [name, await ask(name)])));
  return {
    printedAlarms: text.split('\n').flatMap((line) => (line.startsWith('! ') ? [line.slice(2)] : [])),
    status: buildStatusDocument('shop', views, new Map(), toReport(findings)),
    top: findProblems(config, views),
    doctor: diagnose(
      { config: { ...config, dns: {} }, hosts: [], names: {}, answers: [], verification: findings },
      null,
    ),
    apply: judgeVerification(config, { findings, views }),
    updated: await perDirector((name) => {
      const { state } = views.find((own) => own.director === name);
      const wanted = buildDesiredHosts(config).find(({ host }) => host === name);
      return checkReadiness(wanted, runningAgent({ state }), CONTEXT).ready;
    }),
    waitHealthy: await perDirector((name) => findHostProblem(config, views, toHealthSubject(config, name), new Map())),
    maintain: await perDirector((name) =>
      awaitHealth(
        { rollout: new Rollout(maintenance), hosts: [], doing() {} },
        { name, isDirector: true, drainTarget: null },
      ),
    ),
    evacuate: (name) => evacuateDirector({ ...maintenance, director: name }),
  };
}

function expectSameVerdict({ printedAlarms, status, top, doctor, apply, updated }, hasFailingChecks) {
  const problems = doctor.filter(({ severity }) => severity === 'problem');
  const isFailing = top.some(({ severity }) => severity === 'failing');
  expect(status.alarms).toEqual(printedAlarms);
  const perDirector = top.flatMap(({ text }) => DIRECTORS.map((name) => text.replace(/^lb1, lb2:/, `${name}:`)));
  expect(perDirector).toEqual(expect.arrayContaining(status.alarms));
  // A single failing realserver is a row in the tables of status, and no alarm.
  for (const { what, code } of doctor) if (code !== 'state.realserver_down') expect(status.alarms).toContain(what);
  if (!apply.passed || isFailing) expect(problems).not.toEqual([]);
  // apply tolerates a service whose application has never run.
  if (isFailing && !hasFailingChecks) expect(apply.passed).toBe(false);
  if (top.length === 0)
    expect([status.alarms, doctor, apply.passed, updated]).toEqual([[], [], true, { lb1: true, lb2: true }]);
}

function expectSameDirectorHealth({ status, doctor, waitHealthy, maintain }, name) {
  expect(maintain[name] === null).toBe(waitHealthy[name] === null);
  if (waitHealthy[name] !== null) expect(status.alarms).not.toEqual([]);
  const isBlamed = doctor.some(
    ({ severity, host, service }) => severity === 'problem' && service === null && (host ?? name) === name,
  );
  if (isBlamed) expect(waitHealthy[name]).not.toBeNull();
}

it('no two commands contradict each other, and the JSON of status has every alarm of its text', () =>
  fc.assert(
    fc.property(
      fc.constantFrom('plain', 'withPeer'),
      director('MASTER'),
      director('BACKUP'),
      async (topology, lb1, lb2) => {
        const answers = await askEveryCommand(CONFIGS[topology], [buildView('lb1', lb1), buildView('lb2', lb2)]);
        expectSameVerdict(answers, lb1.down.length + lb2.down.length > 0);
        for (const name of DIRECTORS) expectSameDirectorHealth(answers, name);
      },
    ),
    { numRuns: 5 * fc.readConfigureGlobal().numRuns },
  ));

const backup = (hears) => ({ role: 'BACKUP', hears, down: [], faults: [] });

it('every command accepts an unmanaged peer as MASTER', async () => {
  const answers = await askEveryCommand(
    CONFIGS.withPeer,
    DIRECTORS.map((name) => buildView(name, backup('peer'))),
  );
  const none = { lb1: null, lb2: null };
  expect(answers).toMatchObject({ status: { alarms: [] }, top: [], doctor: [], waitHealthy: none, maintain: none });
  expect(await answers.evacuate('lb1')).toBeNull();
});

it('every command objects to a BACKUP that hears no MASTER', async () => {
  const views = [buildView('lb1', { ...backup('other'), role: 'MASTER' }), buildView('lb2', backup('nobody'))];
  const { status, doctor, apply, waitHealthy, maintain } = await askEveryCommand(CONFIGS.plain, views);
  const message = 'lb2 receives no VRRP advertisements (IP protocol 112) from lb1, the MASTER of public';
  expect([status.alarms, doctor[0].what, apply.passed, waitHealthy.lb2]).toEqual([[message], message, false, message]);
  expect(maintain.lb2.why).toContain(message);
});

it('maintain keeps a director in service while its only MASTER has just failed', async () => {
  const views = [buildView('lb1', { ...backup('other'), role: 'FAULT' }), buildView('lb2', backup('other'))];
  const { evacuate } = await askEveryCommand(CONFIGS.plain, views);
  expect((await evacuate('lb2')).why).toContain('public has no MASTER');
});

it('a failing check counts even if the topology file lacks its service', async () => {
  const views = [
    buildView('lb1', { ...backup('other'), role: 'MASTER', down: ['web1'] }),
    buildView('lb2', backup('other')),
  ];
  const { top, doctor } = await askEveryCommand({ ...CONFIGS.plain, services: [] }, views);
  expect([top[0].text, doctor[0].severity]).toEqual(['web1 is down in http on lb1: returned status 404', 'problem']);
});
