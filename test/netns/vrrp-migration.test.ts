/**
 * Tests a mixed pair built from two keepalived.conf files: a real keepalived runs one file, and our VRRP process runs
 * the result of `lvsctl import` on both. The VIP holder is read from the hosts, and the advertisements from tcpdump.
 */
// @module-tag root
// @module-tag keepalived

import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, inject, it } from 'vitest';
import { importKeepalived } from '../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { buildMixedConfig } from '../../src/controller/host/desired/keepalived-peer-config.ts';
import { withRaisedPriority } from '../../src/controller/jobs/migrate/raise-priority.ts';
import type { Config } from '../../src/model/config/config.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

const CASE = resolve(import.meta.dirname, '../controller/convert/keepalived/cases/pair');
const ADDRESS = { lb1: '10.77.1.11', lb2: '10.77.1.12' } as const;
const VIP = '10.77.1.100';
type Name = keyof typeof ADDRESS;

let lan: VrrpLan;
let capture: PacketCapture;

beforeEach(async () => {
  lan = new VrrpLan();
  for (const [name, address] of Object.entries(ADDRESS)) lan.addHost(name, { eth1: address });
  capture = await lan.startCapture();
});
afterEach(() => lan.close());

const readConf = (name: Name): string => readFileSync(join(CASE, `${name}.conf`), 'utf8');

function importConfig(change: (text: string) => string): Config {
  const files = (['lb1', 'lb2'] as const).map((name) => ({
    director: name,
    file: { name, text: change(readConf(name)) },
  }));
  const { topology } = importKeepalived({
    files,
    include: () => [],
    addresses: [],
    names: new Map(),
    cluster: 'shop',
    secrets: 'text',
  });
  // Drop the services: this test covers only VRRP, and not every kernel supports IPVS and its sync daemon in a
  // namespace. lb1 runs keepalived.
  return buildMixedConfig({ ...topology!.config, services: [] }, ['lb1']);
}

class Keepalived {
  readonly #host: Name;
  readonly #text: string;
  readonly #output: string[] = [];
  #child: ChildProcess | undefined;

  constructor(host: Name, change: (text: string) => string) {
    this.#host = host;
    this.#text = change(readConf(host)).replace(/lvs_sync_daemon.*/, '');
  }

  async start(): Promise<this> {
    const file = (name: string): string => join(lan.dir, `${this.#host}-${name}`);
    writeFileSync(file('keepalived.conf'), this.#text, { mode: 0o600 });
    const pids = ['-p', file('keepalived.pid'), '-r', file('vrrp.pid')];
    this.#output.length = 0;
    this.#child = lan.spawn(this.#host, ['keepalived', '-n', '-l', '-P', '-f', file('keepalived.conf'), ...pids]);
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.on('data', (text: Buffer) => this.#output.push(text.toString()));
    await waitUntil(
      () => `keepalived is BACKUP or MASTER; output: ${this.#output.join('')}`,
      () => /Entering (BACKUP|MASTER) STATE/.test(this.#output.join('')),
    );
    return this;
  }

  /** Waits for the exit, because a new keepalived refuses to start while the old one is running. */
  async stop(): Promise<void> {
    const child = this.#child;
    const ended = new Promise((done) => child?.on('exit', done));
    child?.kill('SIGTERM');
    await ended;
  }
}

const listVipHolders = (): string => (['lb1', 'lb2'] as const).filter((name) => lan.hasAddress(name, VIP)).join();
const waitForSoleHolder = (by: Name): Promise<unknown> =>
  waitUntil(
    `${by} is the only VIP holder; at the start: ${listVipHolders()}`,
    () => listVipHolders() === by,
    20_000,
    50,
  );
const getLastAdvertMs = (name: Name): number => capture.last(ADDRESS[name])?.atMs ?? 0;

/** The files as they are (version 2), and edited variants. */
const VARIANTS: [string, (text: string) => string][] = [
  ['version 2, unicast, password', (text) => text],
  ['version 3, unicast', (text) => text.replace('advert_int 1', 'version 3\n    advert_int 0.5')],
  [
    'version 2, multicast, nopreempt',
    (text) =>
      text
        .replace(/unicast_src_ip/, 'mcast_src_ip')
        .replace(/unicast_peer \{[^}]*\}/, '')
        .replace(/state MASTER/, 'state BACKUP')
        .replace(/state BACKUP/, 'state BACKUP\n    nopreempt'),
  ],
];

/** A quick run tests only one variant. */
const CHOSEN = inject('soak') ? VARIANTS : [VARIANTS[inject('seed') % VARIANTS.length]!];

describe.each(CHOSEN)('keepalived paired with our VRRP process: %s', (_name, change) => {
  const preempts = !change(readConf('lb1')).includes('nopreempt');

  it('fails over in both directions', async () => {
    const keepalived = await new Keepalived('lb1', change).start();
    await waitForSoleHolder('lb1');
    const config = importConfig(change);
    const agent = await new VrrpAgent(lan, 'lb2', config).start().connect();
    expect((await agent.waitForState('BACKUP', 'shop')).priority).toBe(100);
    await waitUntil('lb2 sees keepalived as MASTER', () => agent.instance('shop')?.master === ADDRESS.lb1);
    // keepalived stops with priority 0, then returns.
    await keepalived.stop();
    await waitForSoleHolder('lb2');
    await keepalived.start();
    if (preempts) await waitForSoleHolder('lb1');
    else {
      const lastAdvertMs = getLastAdvertMs('lb2');
      await waitUntil('lb2 keeps advertising', () => getLastAdvertMs('lb2') > lastAdvertMs + 3_000);
      expect(listVipHolders()).toBe('lb2');
      agent.send({ type: 'yield', instance: 'shop' });
      await waitForSoleHolder('lb1');
    }
    expect(agent.instance('shop')?.dropped).toEqual({});
    expect(capture.adverts.every(({ vrid }) => vrid === 51)).toBe(true);
  });

  it('switches roles make-before-break when our priority is raised, and switches back when it is restored', async () => {
    const keepalived = await new Keepalived('lb1', change).start();
    await waitForSoleHolder('lb1');
    const config = importConfig(change);
    const agent = await new VrrpAgent(lan, 'lb2', config).start().connect();
    await agent.waitForState('BACKUP', 'shop');
    await waitUntil('lb2 sees keepalived as MASTER', () => agent.instance('shop')?.master === ADDRESS.lb1);
    const raised = withRaisedPriority(config, 'lb2');
    agent.writeConfig(raised);
    agent.send({ type: 'config', config: raised });
    await waitForSoleHolder('lb2');
    // A time, not a packet count: keepalived advertises just before the switch, and tcpdump may deliver that later.
    const switchedMs = Date.now();
    await keepalived.stop();
    const at = getLastAdvertMs('lb2');
    await waitUntil('lb2 keeps advertising without keepalived', () => getLastAdvertMs('lb2') > at + 2_000);
    expect(listVipHolders()).toBe('lb2');
    expect(capture.adverts.filter(({ source, atMs }) => source === ADDRESS.lb1 && atMs > switchedMs)).toEqual([]);
    // keepalived stepped down because of the higher priority, so it sent no priority-0 advertisement.
    expect(capture.adverts.filter(({ priority }) => priority === 0)).toEqual([]);
    agent.writeConfig(config);
    agent.send({ type: 'config', config });
    await waitUntil('lb2 advertises its configured priority', () => capture.last(ADDRESS.lb2)?.priority === 100);
    // Roll back to keepalived.
    await keepalived.start();
    if (!preempts) agent.send({ type: 'yield', instance: 'shop' });
    await waitForSoleHolder('lb1');
    await agent.stopPermanently();
    expect(listVipHolders()).toBe('lb1');
  });
});
