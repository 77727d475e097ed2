/** Runs one episode of plan-episodes.ts under steady traffic, repairs the fault, and judges the result. */
import { writeFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { expect } from 'vitest';
import { cutLink, heal, powerOff, powerOn } from '../../../vm-lab/faults.ts';
import { NETWORKS } from '../../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../../vm-lab/traffic.ts';
import { signalMachine } from '../../../vm-lab/virtual-machine.ts';
import { findArpResponders, findVipOwners, lvsctl, sh } from '../cluster-commands.ts';
import { requireSuccess } from '../layout-commands.ts';
import { startLvsctl } from '../lvsctl-process.ts';
import { readNextHops } from '../scale-out/steps.ts';

/** Longer than each timeout of a connection. A command that still runs then sees the repair too. */
const FAULT_MS = 35_000;
/** The default timers need 3.6 s for a takeover. A director that returns from a freeze or a cut can cause a second one. */
const MAX_OUTAGE_MS = 8_000;
const EXIT_MS = 180_000;
const RECOVERY = { timeout: 120_000, interval: 1_000 };
const REALSERVERS = ['web1', 'web2', 'web3'];

const signalAgent = (lab, host, name) => sh(lab, host, `systemctl kill --kill-whom=main -s ${name} lvs-agent || :`);

const FAULT_ACTIONS = {
  'power loss': { begin: powerOff, repair: powerOn },
  cut: { begin: (lab, host) => Promise.all(NETWORKS.map((network) => cutLink(lab, host, network))), repair: heal },
  freeze: { begin: (lab, host) => signalMachine(lab.namespace, host, 'SIGSTOP'), repair: heal },
  'lost SSH': { begin: (_lab, host, running) => running.cut(host), isHarmless: true },
  'hung agent': {
    begin: (lab, host) => signalAgent(lab, host, 'STOP'),
    repair: (lab, host) => signalAgent(lab, host, 'CONT'),
  },
  'killed lvsctl': { begin: (_lab, _host, running) => running.kill(), isHarmless: true },
};

/** A cluster in the lab whose topology is `render(weight of web2, check path)`. */
export class EpisodeCluster {
  #weight = 1;
  #count = 0;

  constructor(lab, { path, render, vip, directors, mode }) {
    Object.assign(this, { lab, path, render, vip, directors, mode, url: `http://${vip}/` });
  }

  run(...args) {
    return lvsctl(this.lab, [...args, '-t', this.path]);
  }

  write(checkPath = '/index.html') {
    return writeFile(this.path, this.render(this.#weight, checkPath));
  }

  async play({ kind, trigger, fault, victim }) {
    const { begin, repair, isHarmless } = FAULT_ACTIONS[fault];
    const serving = (await this.#findServing())[0];
    const { args, code = 0, before, expectEffect, undo } = await this.#prepare(kind, serving);
    const load = startRequests(this.lab, this.url, { intervalMs: 100, timeoutMs: 2_500, freshSource: true });
    try {
      await load.until(({ succeeded }) => succeeded > 5, 30_000);
      const release = await before?.();
      const running = startLvsctl(this.lab, [...args, '-t', this.path]);
      const [, subject = serving] = await running.waitForStderr(trigger);
      const other = subject === serving ? this.directors.find((name) => name !== subject) : serving;
      const host = { subject, other }[victim] ?? victim;
      await begin(this.lab, host, running);
      await release?.();
      await Promise.race([running.ended, pause(FAULT_MS, null, { ref: false })]);
      await repair?.(this.lab, host);
      const first = await Promise.race([running.ended, pause(EXIT_MS, null, { ref: false })]);
      running.kill();
      expect(first, 'the result of the command').not.toBeNull();
      console.log(`${fault} on ${host}; exit code ${first.exitCode}\n${first.stderr}`);
      if (fault !== 'killed lvsctl') expectHonestEnd(first, host, code);
      await this.#awaitRecovery();
      if (first.exitCode === 0) await expectEffect?.();
      const second = await this.run(...args);
      expect(second.exitCode, second.stdout + second.stderr).toBe(code);
      await expectEffect?.();
      await undo?.();
      await this.#expectClean();
    } finally {
      const { failed, sent, longestOutage } = await load.stop();
      console.log(`${failed} of ${sent} requests failed; the longest outage took ${Math.round(longestOutage.ms)} ms`);
      // A failover in NAT can lose the requests in flight.
      const mayLose = !isHarmless || (this.mode === 'nat' && /failover|a director/.test(kind));
      if (mayLose) expect.soft(longestOutage.ms, 'the longest outage').toBeLessThan(MAX_OUTAGE_MS);
      else expect.soft(failed, 'failed requests').toBe(0);
    }
  }

  /** After a failed episode, prints what helps to find the cause, and prepares the cluster for the next one. */
  async restore() {
    for (const name of this.directors)
      console.log(
        `${name}:\n${await sh(this.lab, name, 'grep ESTABLISHED /proc/net/ip_vs_conn_sync | sort | head -n 100; journalctl -u lvs-agent -o short-precise -n 30')}`,
      );
    await this.write();
    await this.#awaitRecovery();
    await this.run('undrain', 'web1');
    if (this.mode === 'bgp') for (const name of this.directors) await this.run('announce', name);
    requireSuccess(await this.run('apply', '--yes'));
  }

  /** Returns the command, and what must be true whenever it exits with 0. */
  async #prepare(kind, serving) {
    const marker = `/root/maintained-${++this.#count}`;
    const maintain = (host, work) => ({
      args: [
        'maintain',
        host,
        '--run',
        `${work}; touch ${marker}; sync`,
        '--on-drain-timeout',
        'continue',
        '--min-healthy',
        '2s',
      ],
      expectEffect: async () => {
        await sh(this.lab, host, `test -e ${marker}`);
        await this.#expectServed(REALSERVERS);
      },
    });
    // A drain without any client ends before it reports progress.
    const holdConnections = async () => {
      const held = startLongLivedConnections(this.lab, this.url, { connections: 24, everyMs: 500, freshSource: true });
      await held.until((report) => report.held.filter(({ received }) => received > 0).length === 24, 30_000);
      return () => void held.stop();
    };
    switch (kind) {
      case 'apply':
        this.#weight = (this.#weight % 3) + 1;
        await this.write();
        return { args: ['apply', '--yes'], expectEffect: () => this.#expectNoPlan() };
      case 'apply a typo':
        await this.write('/no-such-page');
        return { args: ['apply', '--yes'], code: 3, undo: () => this.write() };
      case 'drain':
        return {
          args: ['drain', 'web1', '--on-timeout', 'continue'],
          before: holdConnections,
          expectEffect: () => this.#expectServed(REALSERVERS.slice(1)),
          undo: async () => requireSuccess(await this.run('undrain', 'web1')),
        };
      case 'failover':
        return { args: ['failover', '--to', this.directors.find((name) => name !== serving), '--yes'] };
      case 'withdraw':
        return {
          args: ['withdraw', serving],
          expectEffect: async () => expect(await this.#findServing()).not.toContain(serving),
          undo: async () => requireSuccess(await this.run('announce', serving)),
        };
      case 'maintain a realserver':
        return { ...maintain('web1', 'systemctl stop nginx; sleep 3; systemctl start nginx'), before: holdConnections };
      default:
        return maintain(serving, 'systemctl restart lvs-agent; sleep 2');
    }
  }

  #findServing() {
    return this.mode === 'bgp' ? readNextHops(this.lab) : findVipOwners(this.lab, this.vip);
  }

  /** Waits for what happens without an operator: each director returns, trials end, and a dead run's lock expires. */
  async #awaitRecovery() {
    const listPending = async () => {
      const { directors } = JSON.parse((await this.run('status', '--json')).stdout);
      const isBack = ({ state }) =>
        state &&
        state.trial === undefined &&
        state.vrrp.instances.every(
          (own) => own.state === 'MASTER' || (own.state === 'BACKUP' && own.master && !own.waitingFor),
        ) &&
        (state.resync ?? []).every((own) => own.state === 'complete') &&
        state.checks.every(({ verdict, realserver }) => verdict === 'up' || realserver === 'web1');
      const locks = JSON.parse((await this.run('lock', 'status', '--json')).stdout).directors;
      return [...directors.filter((own) => !isBack(own)), ...locks.filter(({ held }) => held?.shell === 'lives')];
    };
    await expect.poll(listPending, RECOVERY).toEqual([]);
    if (this.mode !== 'bgp') expect(await findArpResponders(this.lab, this.vip), 'the MASTERs').toHaveLength(1);
  }

  async #expectServed(realservers) {
    const listAnswers = async () => {
      const plan = { count: 60, intervalMs: 10, timeoutMs: 5_000, freshSource: true };
      const { servers, causes } = await startRequests(this.lab, this.url, plan).report;
      return [...Object.keys(servers), ...Object.keys(causes)].sort();
    };
    // A realserver that has just booted needs its first checks.
    await expect.poll(listAnswers, { timeout: 20_000 }).toEqual(realservers);
  }

  async #expectNoPlan() {
    expect(requireSuccess(await this.run('plan'))).not.toMatch(/^\s+[+~-] /m);
  }

  async #expectClean() {
    await this.#expectServed(REALSERVERS);
    await expect
      .poll(() => this.#findServing(), RECOVERY)
      .toHaveLength(this.mode === 'bgp' ? this.directors.length : 1);
    await this.#expectNoPlan();
    requireSuccess(await this.run('doctor'));
  }
}

/** A command that fails for the fault must name the host, and end with an error. One that succeeds must print none. */
function expectHonestEnd({ exitCode, stderr }, host, usualCode) {
  expect([0, 2, 3, 4]).toContain(exitCode);
  if (usualCode !== 0) expect(exitCode).not.toBe(0);
  const errorAt = stderr.search(/^error: |: FAILED: /m);
  expect(errorAt >= 0, 'whether it printed an error').toBe(exitCode !== 0);
  if (exitCode !== usualCode) expect(stderr.slice(stderr.lastIndexOf('\n', errorAt) + 1)).toContain(host);
}
