import fs, { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { StoredConfig } from '../../../src/agent/config/config-schema.ts';
import { KeyRotator } from '../../../src/agent/failover/hmac-key-rotation.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { readHmacState } from '../../../src/agent/vrrp/files/hmac-state-file.ts';
import { getSigningKey } from '../../../src/agent/vrrp/protocol/key-rotation.ts';
import type { ToVrrp } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import type { InstanceConfig } from '../../../src/model/config/vrrp-instance.ts';
import { messagesOf } from '../../finding-messages.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { createLiveView } from '../view-fixture.ts';
import { address, configuration, instance } from '../vrrp/protocol/config-fixtures.ts';

const key = (number: number): string => `${number} hex:${'0a'.repeat(32)}`;
const signed = (number: number, more: Partial<InstanceConfig> = {}): InstanceConfig =>
  instance({ hmac: { key: { source: 'literal', value: key(number) }, mode: 'enforce' }, ...more });

let folder: string;
let clock: FakeClock;
let lines: string[];
let sent: ToVrrp[];
/** Entries of the form `<director> <generation>` that the peers have reported. */
let upToDatePeers: Set<string>;
let formerAt: number | null;
let stored: StoredConfig;
let isOnTrial: boolean;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'lvs-protections-'));
  clock = new FakeClock(1_000_000);
  [lines, sent, upToDatePeers, formerAt, isOnTrial] = [[], [], new Set(), null, false];
});
afterEach(() => rmSync(folder, { recursive: true }));

const paths = () => ({ hmacState: join(folder, 'hmac.json'), lastGood: join(folder, 'last-good.json') });
const toPeer = (text: string) => {
  const [director, generation] = text.split(' ');
  return { director, lastMessage: { generation: Number(generation), hash: 'h' } };
};
const createRotation = (): KeyRotator =>
  new KeyRotator({
    ...createRuntime(),
    paths: paths(),
    clock,
    journal: new Journal(
      (line) => lines.push(line),
      () => clock.wall(),
    ),
    view: createLiveView(() => ({
      stored,
      isOnTrial,
      peers: { all: [...upToDatePeers].map(toPeer) },
      vrrp: { instances: [{ name: 'public', hmac: { formerAt } }] },
    })),
    send: (message) => sent.push(message),
  });
/** Returns a configuration, and makes it the active one. */
const config = (generation: number, vrrpInstance: InstanceConfig): StoredConfig => {
  stored = { generation, hash: 'h', self: 'a', config: configuration([vrrpInstance]) };
  return stored;
};
const onDisk = () => readHmacState(fs, paths())?.['public'];
const keyId = (): number | null | undefined => {
  const state = onDisk();
  return state === undefined ? undefined : (getSigningKey(state)?.id ?? null);
};

describe('key change', () => {
  it('keeps signing with the old key during a trial, although all peers have the new one', () => {
    const rotation = createRotation();
    rotation.configure(config(1, signed(1)));
    rotation.configure(config(2, signed(2)));
    [upToDatePeers, isOnTrial] = [new Set(['b 2', 'c 2']), true];
    rotation.advance();
    expect(keyId()).toBe(1);
    isOnTrial = false;
    rotation.advance();
    expect(keyId()).toBe(2);
  });

  it('signs with the new key once all peers have it, and retires the old key a minute later', () => {
    const rotation = createRotation();
    rotation.configure(config(1, signed(1)));
    rotation.configure(config(2, signed(2)));
    expect([keyId(), sent]).toEqual([1, [{ type: 'protections' }, { type: 'protections' }]]);
    expect(lines.at(-1)).toContain(
      'public: advertisements stay signed with key 1 until all directors have the new configuration',
    );
    upToDatePeers.add('b 1');
    rotation.advance();
    expect(keyId()).toBe(1);
    upToDatePeers.add('b 2');
    rotation.advance();
    expect([keyId(), onDisk()?.former.length]).toEqual([2, 1]);
    expect(lines.at(-1)).toContain('public: advertisements are now signed with key 2');
    clock.advance(59_000);
    rotation.advance();
    expect(onDisk()?.former.length).toBe(1);
    clock.advance(1_000);
    rotation.advance();
    expect(onDisk()?.former).toEqual([]);
    expect(lines.at(-1)).toContain('public: advertisements with the old HMAC settings are no longer accepted');
  });

  it('accepts the old key while advertisements still use it', () => {
    const rotation = createRotation();
    rotation.configure(config(1, signed(1)));
    upToDatePeers.add('b 2');
    rotation.configure(config(2, signed(2)));
    rotation.advance();
    clock.advance(300_000);
    formerAt = clock.wall() - 30_000;
    rotation.advance();
    expect(onDisk()?.former.length).toBe(1);
    clock.advance(30_000);
    rotation.advance();
    expect(onDisk()?.former).toEqual([]);
  });

  it('accepts the old key for ten minutes if there is an unmanaged VRRP peer', () => {
    const rotation = createRotation();
    const more = { foreignPeers: [address('10.9.0.14')] };
    rotation.configure(config(1, signed(1, more)));
    upToDatePeers.add('b 2');
    rotation.configure(config(2, signed(2, more)));
    rotation.advance();
    clock.advance(590_000);
    rotation.advance();
    expect(onDisk()?.former.length).toBe(1);
    clock.advance(10_000);
    rotation.advance();
    expect(onDisk()?.former).toEqual([]);
  });

  it('raises an alarm if the rotation does not finish', () => {
    const rotation = createRotation();
    rotation.configure(config(1, signed(1)));
    rotation.configure(config(2, signed(2)));
    clock.advance(59_000);
    expect(messagesOf(rotation.alarms())).toEqual([]);
    clock.advance(1_000);
    expect(messagesOf(rotation.alarms())).toEqual([
      'public: the HMAC change is stuck and advertisements are still signed with key 1: b has not reported the new configuration; run `lvsctl apply` on all directors',
    ]);
  });

  it('survives a restart at any point, even between saving the configuration and hmac.json', () => {
    createRotation().configure(config(1, signed(1)));
    const again = createRotation();
    again.configure(config(2, signed(2)));
    expect(keyId()).toBe(1);
    const third = createRotation();
    third.configure(config(2, signed(2)));
    expect([keyId(), onDisk()?.former.length]).toEqual([1, 1]);
    clock.advance(60_000);
    expect(messagesOf(third.alarms())).toHaveLength(1);
    upToDatePeers.add('b 2');
    third.advance();
    expect(keyId()).toBe(2);
  });

  it('keeps the old key if the new configuration is rolled back', () => {
    const rotation = createRotation();
    rotation.configure(config(1, signed(1)));
    rotation.configure(config(2, signed(2)));
    rotation.configure(config(1, signed(1)));
    expect([keyId(), onDisk()?.former.length]).toEqual([1, 1]);
  });
});

describe('signing', () => {
  it('starts once all peers have the configuration, even if hmac.json does not exist yet', () => {
    writeFileSync(paths().lastGood, JSON.stringify(config(1, instance())));
    const rotation = createRotation();
    rotation.configure(config(2, signed(2)));
    expect(keyId()).toBeNull();
    upToDatePeers.add('b 2');
    rotation.advance();
    expect(keyId()).toBe(2);
  });

  it('starts immediately for a new instance', () => {
    createRotation().configure(config(1, signed(1)));
    expect([keyId(), onDisk()?.former]).toEqual([1, []]);
  });

  it('stops once all peers have the configuration without a key', () => {
    const rotation = createRotation();
    rotation.configure(config(1, signed(1)));
    rotation.configure(config(2, instance()));
    expect(keyId()).toBe(1);
    upToDatePeers.add('b 2');
    rotation.advance();
    expect(keyId()).toBeNull();
  });
});

describe('hmac.json', () => {
  it('is readable only by its owner, and keys are never logged', () => {
    const rotation = createRotation();
    rotation.configure(config(1, signed(1)));
    rotation.configure(config(2, signed(2)));
    expect(statSync(paths().hmacState).mode & 0o777).toBe(0o600);
    expect(readFileSync(paths().hmacState, 'utf8')).toContain('0a0a');
    expect(lines.join()).not.toContain('0a0a');
  });

  it('is ignored with an error if corrupt, and the configured key is used', () => {
    writeFileSync(paths().hmacState, '{"public":{"wanted":{"mode":"enforce","key":"s3cret"}}}');
    createRotation().configure(config(1, signed(1)));
    expect(lines[0]).toContain('hmac.json, so previous HMAC settings may no longer be accepted: ');
    expect(lines.join()).not.toContain('s3cret');
    expect(keyId()).toBe(1);
  });

  it('drops instances that were removed from the configuration', () => {
    const rotation = createRotation();
    rotation.configure(config(1, signed(1)));
    rotation.configure({ ...config(2, signed(1)), config: configuration([]) });
    expect(readHmacState(fs, paths())).toEqual({});
  });
});
