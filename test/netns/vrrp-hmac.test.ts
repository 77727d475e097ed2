/**
 * Tests HMAC-signed advertisements. Each captured packet is verified independently, and a third host sends replayed and
 * forged packets.
 */
// @module-tag root

import { createHmac } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, inject, it, vi } from 'vitest';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { KEY as EXCHANGE_KEY, keyText } from '../agent/peer-sync/directors-fixture.ts';
import { address, configuration, instance, instance6 } from '../agent/vrrp/protocol/config-fixtures.ts';
import { retryBecause } from '../retry.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import type { CapturedAdvert } from './vrrp/frames.ts';
import { START_TIMEOUT_MS, VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

const [A, B, VIP] = ['10.9.0.1', '10.9.0.2', '10.9.0.100'];
const INTERVAL = 250;
const KEY = '5a'.repeat(32);
const OTHER_KEY = 'c3'.repeat(32);
const hmac = (hex: string, id: number, mode: 'permissive' | 'enforce' = 'enforce'): Partial<InstanceConfig> => ({
  hmac: { key: { source: 'literal', value: `${id} hex:${hex}` }, mode },
});
const AGENT = resolve(import.meta.dirname, '../../dist/agent.mjs');
const FRAMES_PROGRAM = resolve(import.meta.dirname, 'vrrp-frames-program.ts');

let lan: VrrpLan;
let capture: PacketCapture;
beforeEach(async () => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: [A, 'fd09::1'] });
  lan.addHost('b', { eth1: [B, 'fd09::2'] });
  lan.addHost('intruder', { eth1: '10.9.0.9' });
  capture = await lan.startCapture();
});
afterEach(() => lan.close());

const isSignedWith = ({ signature }: CapturedAdvert, hex: string): boolean =>
  signature !== null &&
  createHmac('sha256', Buffer.from(hex, 'hex')).update(signature.covers).digest().subarray(0, 16).equals(signature.mac);

/** Sends raw frames from the intruder's interface. */
function send(frames: readonly Buffer[]): void {
  const file = join(lan.dir, 'frames');
  writeFileSync(file, frames.map((frame) => frame.toString('hex')).join('\n'));
  lan.exec('intruder', process.execPath, FRAMES_PROGRAM, 'eth1', file);
}

/** Rewrites a VRRPv3 IPv4 frame with the given source and priority, no HMAC trailer, and valid checksums. */
function buildUnsignedFrame(frame: Buffer, source: string, priority: number): Buffer {
  const bytes = Buffer.from(frame.subarray(0, 14 + 20 + 12));
  bytes.set([2, 0, 0, 0, 1, 3], 6); // The intruder's own MAC, so that the bridge does not learn a's MAC on this port.
  bytes.writeUInt16BE(32, 16);
  bytes.set(source.split('.').map(Number), 26);
  bytes.writeUInt16BE(0, 24);
  bytes.writeUInt16BE(0xffff - sum(bytes.subarray(14, 34)), 24);
  bytes.writeUInt8(priority, 36);
  bytes.writeUInt16BE(0, 40);
  bytes.writeUInt16BE(0xffff - sum(bytes.subarray(34, 46)), 40);
  return bytes;
}

function sum(bytes: Buffer): number {
  let total = 0;
  for (let at = 0; at < bytes.length; at += 2) total += bytes.readUInt16BE(at);
  while (total > 0xffff) total = (total & 0xffff) + (total >>> 16);
  return total;
}

async function electMaster(overrides: Partial<InstanceConfig>): Promise<{ a: VrrpAgent; b: VrrpAgent }> {
  const config = configuration([instance({ advertIntervalMs: INTERVAL, ...overrides })]);
  const a = await new VrrpAgent(lan, 'a', config).start().connect();
  // On a busy machine, b could otherwise win the first election.
  await a.waitForState('MASTER');
  const b = await new VrrpAgent(lan, 'b', config).start().connect();
  await b.waitForState('BACKUP');
  await waitUntil('b receives advertisements from a', () => (b.instance()?.advertsReceived ?? 0) > 4);
  return { a, b };
}

describe('two directors with HMAC', () => {
  it.each<[string, Partial<InstanceConfig>, CapturedAdvert['checksum']]>([
    ['IPv4 by unicast', {}, 'pseudo-header'],
    ['IPv4 by multicast, plain checksum', { transport: 'multicast', checksum: 'plain' }, 'plain'],
    ['version 2', { version: 2, advertIntervalMs: 1000 }, 'plain'],
    ['IPv6 by unicast', instance6(), 'pseudo-header'],
    ['IPv6 by multicast', instance6({ transport: 'multicast' }), 'pseudo-header'],
  ])('%s: elect a MASTER, sign every packet, and fail over after a crash', async (_name, overrides, checksum) => {
    const { a, b } = await electMaster({
      ...overrides,
      advertIntervalMs: overrides.version === 2 ? 1000 : INTERVAL,
      ...hmac(KEY, 5),
    });
    expect(b.instance()?.dropped).toEqual({});
    await a.signal('SIGKILL');
    await b.waitForState('MASTER');
    await waitUntil('b advertises', () => new Set(capture.adverts.map(({ source }) => source)).size === 2);
    expect(capture.adverts.length).toBeGreaterThan(4);
    for (const seen of capture.adverts) {
      expect([isSignedWith(seen, KEY), isSignedWith(seen, OTHER_KEY), seen.signature?.keyId]).toEqual([true, false, 5]);
      expect(seen.checksum).toBe(checksum);
    }
  });

  it("accept each other's packets immediately after either process restarts", async () => {
    const { a, b } = await electMaster(hmac(KEY, 5));
    for (const agent of [a, b]) {
      await agent.signal('SIGTERM');
      await agent.start().connect();
    }
    await a.waitForState('MASTER');
    await waitUntil('b receives advertisements from a', () => (b.instance()?.advertsReceived ?? 0) > 4);
    expect([a.instance()?.state, b.instance()?.state]).toEqual(['MASTER', 'BACKUP']);
    expect(b.instance()?.dropped).toEqual({});
    expect(capture.adverts.some(({ source }) => source === B)).toBe(false);
  });
});

describe('an intruder on the segment', () => {
  it('changes nothing by forging unsigned priority 255 or 0 from either director', async () => {
    const { a, b } = await electMaster(hmac(KEY, 5));
    const getStates = (): unknown[] =>
      [a, b].map((vrrpAgent) => [vrrpAgent.instance()?.state, vrrpAgent.instance()?.transitions]);
    const before = getStates();
    const toB = capture.frames[0]!;
    const toA = Buffer.from(toB);
    toA.set(toB.subarray(6, 12), 0);
    toA.set(B.split('.').map(Number), 26);
    toA.set(A.split('.').map(Number), 30);
    const forged = [255, 0].flatMap((priority) => [
      buildUnsignedFrame(toB, A, priority),
      buildUnsignedFrame(toA, B, priority),
    ]);
    send(Array.from({ length: 50 }, () => forged).flat());
    await waitUntil('both directors drop the forged packets', () =>
      [a, b].every((vrrpAgent) => vrrpAgent.instance()?.dropped['hmac-missing'] === 100),
    );
    expect(getStates()).toEqual(before);
    expect([lan.hasAddress('a', VIP), lan.hasAddress('b', VIP)]).toEqual([true, false]);
  });

  it("changes nothing by replaying the MASTER's packets, before or after the MASTER crashes", async () => {
    const { a, b } = await electMaster(hmac(KEY, 5));
    await waitUntil('more than ten advertisements are captured', () => capture.frames.length > 10);
    send(capture.frames);
    await waitUntil('b drops the replayed packets', () => (b.instance()?.dropped['hmac-replayed'] ?? 0) >= 10);
    await a.signal('SIGKILL');
    const recorded = capture.frames.filter((_, index) => capture.adverts[index]?.source === A);
    send(recorded);
    await b.waitForState('MASTER');
    const before = b.transitions.length;
    send([...recorded, ...recorded]);
    await waitUntil(
      'b drops the later replays',
      () => (b.instance()?.dropped['hmac-replayed'] ?? 0) >= recorded.length * 3,
    );
    expect([b.transitions.length, b.instance()?.state]).toEqual([before, 'MASTER']);
  });
});

describe.runIf(inject('soak'))('advertisements with an old timestamp', () => {
  it.each([
    ['IPv4', {}],
    ['IPv6', instance6()],
  ])('%s: hold back a BACKUP while their sender has the VIP, but not as a replay', async (_name, overrides) => {
    const config = configuration([instance({ ...overrides, advertIntervalMs: 500, ...hmac(KEY, 5) })]);
    const a = await new VrrpAgent(lan, 'a', config).start().connect();
    await a.waitForState('MASTER');
    const anHourAhead = join(lan.dir, 'an-hour-ahead.cjs');
    writeFileSync(anHourAhead, 'const { now } = Date; Date.now = () => now() + 3_600_000;');
    vi.stubEnv('NODE_OPTIONS', `--require ${anHourAhead}`);
    const b = await new VrrpAgent(lan, 'b', config).start().connect();
    const countStale = () => b.instance()?.dropped['hmac-stale'] ?? 0;
    await expect.poll(countStale, { timeout: 60_000 }).toBeGreaterThan(50);
    expect(b.transitions.map(({ to }) => to)).not.toContain('MASTER');

    await b.signal('SIGKILL');
    await a.signal('SIGKILL');
    const recorded = [...capture.frames];
    await b.start().connect();
    vi.unstubAllEnvs();
    while (recorded.length > 0 && b.instance()?.state !== 'MASTER') {
      const seenMs = performance.now();
      send(recorded.splice(0, 1));
      await waitUntil('half a second has passed', () => performance.now() > seenMs + 500);
    }
    expect([b.instance()?.state, recorded.length > 0, countStale() > 15]).toEqual(['MASTER', true, true]);
  });
});

/** A real supervisor and VRRP process, with their own state folder. */
class Director {
  readonly vrrp: VrrpAgent;
  readonly #host: string;
  readonly #folder: string;

  constructor(host: string, first: Partial<InstanceConfig>) {
    this.#host = host;
    this.#folder = join(lan.dir, `agent-${host}`);
    mkdirSync(this.#folder);
    writeFileSync(join(this.#folder, 'exchange.key'), keyText(EXCHANGE_KEY), { mode: 0o600 });
    writeFileSync(join(this.#folder, 'config.json'), this.#formatStoredConfig(1, first));
    this.vrrp = new VrrpAgent(lan, host, configuration([]));
  }

  async start(): Promise<this> {
    const at = (name: string): string => join(this.#folder, name);
    const vrrpSocket = join(lan.dir, `${this.#host}.sock`);
    const own = ['--config', at('config.json'), '--protections', at('hmac.json'), '--clocks', at('clocks.json')];
    await this.vrrp.start('alone', ...own).connect();
    const files = ['--config', at('config.json'), '--socket', at('control.sock'), '--vrrp-socket', vrrpSocket];
    const handover = ['--handover', join(lan.dir, `${this.#host}.handover`)];
    const child = lan.spawn(this.#host, [process.execPath, AGENT, ...files, ...handover]);
    child.stdout?.on('data', (text: Buffer) => this.vrrp.lines.push(text.toString()));
    child.stderr?.resume();
    await waitUntil(
      () => `the supervisor of ${this.#host} is linked; ${this.vrrp.lines}`,
      () => this.vrrp.lines.some((line) => line.includes('the VRRP process is responding')),
      START_TIMEOUT_MS,
    );
    return this;
  }

  /** Sends a configuration through the agent API, as `apply` does, and returns the HTTP status. */
  putConfig(generation: number, overrides: Partial<InstanceConfig>): Promise<number> {
    const { promise, resolve: done, reject } = Promise.withResolvers<number>();
    const put = request(
      { socketPath: join(this.#folder, 'control.sock'), method: 'PUT', path: '/v1/config', timeout: 10_000 },
      (response) => done(response.resume().statusCode ?? 0),
    );
    put.on('error', reject).end(this.#formatStoredConfig(generation, overrides));
    return promise;
  }

  #formatStoredConfig(generation: number, overrides: Partial<InstanceConfig>): string {
    const directors = ([['a', A], ['b', B]] as const).map(([name, dip]) => {
      return { name, dips: [{ interface: 'eth1', address: address(dip) }], vips: [], ssh: {}, sysctl: {} };
    }); // biome-ignore format: short
    const config = configuration([instance({ advertIntervalMs: INTERVAL, ...overrides })], { directors });
    return JSON.stringify({ generation, hash: `h${generation}`, self: this.#host, config });
  }
}

describe('two directors with supervisors', () => {
  it(
    'enable, rotate and disable the key one director at a time, and lose no advertisement',
    retryBecause('fails if the machine stalls for three advertisement intervals'),
    async () => {
      const a = await new Director('a', {}).start();
      await a.vrrp.waitForState('MASTER');
      const b = await new Director('b', {}).start();
      await b.vrrp.waitForState('BACKUP');
      const transitions = [a.vrrp.transitions.length, b.vrrp.transitions.length];
      const fromMs = (await capture.next(A, 0)).atMs;
      const steps = [
        [hmac(KEY, 5), (seen: CapturedAdvert) => isSignedWith(seen, KEY)],
        [hmac(OTHER_KEY, 6), (seen: CapturedAdvert) => isSignedWith(seen, OTHER_KEY)],
        [hmac(KEY, 6), (seen: CapturedAdvert) => isSignedWith(seen, KEY)],
        [{}, ({ signature }: CapturedAdvert) => signature === null],
      ] as const;
      for (const [index, [change, isChanged]] of steps.entries()) {
        const generation = index + 2;
        expect(await b.putConfig(generation, change)).toBe(200);
        const appliedMs = Date.now();
        const between = await capture.next(A, appliedMs);
        expect(isChanged(between), 'the change waits for the other director').toBe(false);
        expect(await a.putConfig(generation, change)).toBe(200);
        await waitUntil(
          () => `a sends the new kind; ${a.vrrp.lines.join('\n')}`,
          () => capture.adverts.some((seen) => seen.atMs > appliedMs && isChanged(seen)),
          20_000,
        );
        await waitUntil('b agrees on the key', () => b.vrrp.instance()?.hmac?.agreed !== false);
      }
      await waitUntil('b receives more advertisements', () => (b.vrrp.instance()?.advertsReceived ?? 0) > 20);
      const untilMs = (await capture.next(A, Date.now())).atMs;
      expect(capture.longestGapMs(fromMs, untilMs)).toBeLessThan(3 * INTERVAL);
      expect([a.vrrp.transitions.length, b.vrrp.transitions.length]).toEqual(transitions);
      expect([a.vrrp.instance()?.dropped, b.vrrp.instance()?.dropped]).toEqual([{}, {}]);
      expect(capture.adverts.some(({ source }) => source === B)).toBe(false);
      expect([...a.vrrp.lines, ...b.vrrp.lines].join()).not.toContain(KEY.slice(0, 8));
    },
  );
});
