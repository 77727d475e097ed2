/**
 * Tests the notify scripts on two directors, each with a real supervisor and VRRP process, through a fault, a failover
 * and a permanent stop.
 */
// @module-tag root

import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { configuration, instance } from '../agent/vrrp/protocol/config-fixtures.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { START_TIMEOUT_MS, VrrpLan } from './vrrp/lan.ts';

const AGENT = resolve(import.meta.dirname, '../../dist/agent.mjs');
const VIP = '10.9.0.100';
let lan: VrrpLan;
beforeEach(() => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: '10.9.0.1' });
  lan.addHost('b', { eth1: '10.9.0.2' });
});
afterEach(() => lan.close());

/** The supervisor and the VRRP process of one host, with their own state folder. */
class Director {
  readonly vrrp: VrrpAgent;
  readonly #lan: VrrpLan;
  readonly #host: string;
  readonly #folder: string;
  #child: ChildProcess | undefined;
  #output = '';

  constructor(on: VrrpLan, host: string, commands = ['any']) {
    this.#lan = on;
    this.#host = host;
    this.#folder = join(on.dir, `agent-${host}`);
    mkdirSync(this.#folder);
    const script = join(this.#folder, 'notify');
    writeFileSync(script, `#!/bin/sh\necho "$LVS_FROM>$LVS_STATE" >>${this.#folder}/notifications\n`, { mode: 0o755 });
    const notify = { master: null, backup: null, fault: null, stop: null, any: null, user: 'root' };
    for (const key of commands) notify[key] = [script];
    const config = configuration([instance({ notify })]);
    const stored = { generation: 1, hash: 'x', self: host, config };
    writeFileSync(join(this.#folder, 'config.json'), JSON.stringify(stored));
    this.vrrp = new VrrpAgent(on, host, config);
  }

  /** Starts the supervisor first, so that it also sees the first transition. */
  async start(): Promise<this> {
    this.startSupervisor();
    await waitUntil(
      `the supervisor of ${this.#host} listens`,
      () => existsSync(join(this.#folder, 'control.sock')),
      START_TIMEOUT_MS,
    );
    await this.vrrp.start().connect();
    return this;
  }

  startSupervisor(): void {
    const at = (name: string): string => join(this.#folder, name);
    const files = ['--config', at('config.json'), '--socket', at('control.sock')];
    const shared = ['--vrrp-socket', join(this.#lan.dir, `${this.#host}.sock`)];
    const handover = ['--handover', join(this.#lan.dir, `${this.#host}.handover`)];
    this.#child = this.#lan.spawn(this.#host, [process.execPath, AGENT, ...files, ...shared, ...handover]);
    this.#output = '';
    this.#child.stdout?.on('data', (text: Buffer) => {
      this.#output += text;
    });
    this.#child.stderr?.resume();
  }

  async stopSupervisor(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child;
    const ended = new Promise((done) => child?.on('exit', done));
    child?.kill(signal);
    await ended;
  }

  get isLinked(): boolean {
    return this.#output.includes('the VRRP process is responding');
  }

  get notifications(): string[] {
    const path = join(this.#folder, 'notifications');
    return existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split('\n') : [];
  }

  waitForNotifications(...states: string[]): Promise<boolean> {
    const describeWait = (): string => `${this.#host} notifies ${states}; so far: ${this.notifications}`;
    return waitUntil(describeWait, () => this.notifications.join() === states.join(), 20_000);
  }
}

it('notifies of a failover in order on both directors, and only once across a supervisor restart', async () => {
  const a = await new Director(lan, 'a').start();
  const b = await new Director(lan, 'b').start();
  await a.waitForNotifications('>BACKUP', 'BACKUP>MASTER');
  await b.waitForNotifications('>BACKUP');
  // The supervisor of b is down while b takes over.
  await b.stopSupervisor('SIGKILL');
  lan.ip('lan', 'link set aeth1 down');
  await a.waitForNotifications('>BACKUP', 'BACKUP>MASTER', 'MASTER>FAULT');
  await b.vrrp.waitForState('MASTER');
  b.startSupervisor();
  await b.waitForNotifications('>BACKUP', 'BACKUP>MASTER');
  lan.ip('lan', 'link set aeth1 up');
  await a.waitForNotifications('>BACKUP', 'BACKUP>MASTER', 'MASTER>FAULT', 'FAULT>BACKUP');
  await b.stopSupervisor('SIGTERM');
  b.startSupervisor();
  await waitUntil('the supervisor of b is linked again', () => b.isLinked);
  await Promise.all([b.vrrp.stopPermanently(), b.stopSupervisor('SIGTERM')]);
  expect(b.notifications).toEqual(['>BACKUP', 'BACKUP>MASTER', 'MASTER>STOP']);
  await a.waitForNotifications('>BACKUP', 'BACKUP>MASTER', 'MASTER>FAULT', 'FAULT>BACKUP', 'BACKUP>MASTER');
  expect([lan.hasAddress('a', VIP), lan.hasAddress('b', VIP)]).toEqual([true, false]);
});

it('runs the lower_priority command only on the director that stays MASTER after a split brain', async () => {
  const a = await new Director(lan, 'a', ['any', 'lowerPriority']).start();
  await a.waitForNotifications('>BACKUP', 'BACKUP>MASTER');
  const b = await new Director(lan, 'b', ['any', 'lowerPriority']).start();
  await b.waitForNotifications('>BACKUP');
  lan.cut('b');
  await b.waitForNotifications('>BACKUP', 'BACKUP>MASTER');
  expect(a.notifications).toHaveLength(2);
  lan.heal('b');
  await b.waitForNotifications('>BACKUP', 'BACKUP>MASTER', 'MASTER>BACKUP');
  await waitUntil('a runs the command', () => a.notifications[2] === 'MASTER>MASTER');
});
