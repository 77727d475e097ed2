import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { PeerSyncKeys } from '../../../src/agent/peer-sync/shared-keys.ts';
import { signDatagram, verifyDatagram } from '../../../src/agent/runtime/signatures.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { keyText } from './directors-fixture.ts';

const [ONE, TWO, THREE] = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte)) as [
  Uint8Array,
  Uint8Array,
  Uint8Array,
];

const getFingerprint = (key: Uint8Array): string => keyText(key).slice(0, 32);

describe('a datagram signature', () => {
  it('is an HMAC-SHA256 trailer (RFC 4231, test case 2)', () => {
    const text = Buffer.from('what do ya want for nothing?');
    expect(
      Buffer.from(signDatagram(text, Buffer.from('Jefe')))
        .subarray(-32)
        .toString('hex'),
    ).toBe('5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843');
  });

  it('verifies only with the key that created it', () => {
    const datagram = signDatagram(Uint8Array.of(1, 2, 3), ONE);
    expect([...(verifyDatagram(datagram, [TWO, ONE]) ?? [])]).toEqual([1, 2, 3]);
    expect(verifyDatagram(datagram, [TWO])).toBeUndefined();
    expect(verifyDatagram(datagram, [])).toBeUndefined();
    expect(verifyDatagram(datagram.subarray(1), [ONE])).toBeUndefined();
    expect(verifyDatagram(datagram.subarray(0, 31), [ONE])).toBeUndefined();
  });
});

describe('the key file', () => {
  let folder: string;
  let path: string;
  const now = Date.now();
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'keys-'));
    path = join(folder, 'exchange.key');
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  const hex = (keys: readonly Uint8Array[]): string[] =>
    keys.map((key) => Buffer.from(key).toString('hex').slice(0, 2));

  it('contains a key and its fingerprint', () => {
    writeFileSync(path, keyText(ONE));
    const keys = new PeerSyncKeys(createRuntime({ wall: () => now }), path);
    expect([hex(keys.all), keys.id, keys.error]).toEqual([['01'], getFingerprint(ONE), null]);
  });

  it.each([
    ['no content', ''],
    ['a wrong fingerprint', keyText(ONE).replace(/^./, (digit) => (digit === '0' ? '1' : '0'))],
    ['a truncated key', keyText(ONE).slice(0, -20)],
  ])('with %s gives an error and no key', (_what, text) => {
    writeFileSync(path, text);
    const keys = new PeerSyncKeys(createRuntime({ wall: () => now }), path);
    expect([keys.all, keys.id, keys.error]).toEqual([
      [],
      null,
      `the key file ${path} is corrupt; delete it and run \`lvsctl apply\``,
    ]);
  });

  it('keeps the previous key valid for an hour after it is replaced, even if it was deleted first', () => {
    let wallMs = now;
    writeFileSync(path, keyText(ONE));
    const keys = new PeerSyncKeys(createRuntime({ wall: () => wallMs }), path);
    rmSync(path);
    keys.refresh();
    expect([hex(keys.all), keys.id]).toEqual([['01'], null]);
    writeFileSync(path, keyText(TWO));
    keys.refresh();
    expect([hex(keys.all), keys.id]).toEqual([['02', '01'], getFingerprint(TWO)]);
    wallMs += 3_600_000;
    expect(hex(keys.all)).toEqual(['02']);
  });

  it('accepts the key of a replacement, and no earlier key once it is the current one', () => {
    const format = (key, count) => `${keyText(key)}replacements ${count}\n`;
    writeFileSync(path, keyText(ONE));
    writeFileSync(`${path}.next`, format(TWO, 2));
    const keys = new PeerSyncKeys(createRuntime({ wall: () => now }), path);
    expect([hex(keys.all), keys.nextId]).toEqual([['02', '01'], getFingerprint(TWO)]);
    writeFileSync(path, format(TWO, 2));
    writeFileSync(`${path}.former`, keyText(ONE));
    writeFileSync(`${path}.next`, format(THREE, 1));
    keys.refresh();
    expect([hex(keys.all), keys.nextId]).toEqual([['02'], null]);
  });

  it('is supplemented by the .former file at start-up, if that is less than an hour old', () => {
    writeFileSync(path, keyText(TWO));
    writeFileSync(`${path}.former`, keyText(THREE));
    expect(hex(new PeerSyncKeys(createRuntime({ wall: () => now }), path).all)).toEqual(['02', '03']);
    utimesSync(`${path}.former`, now / 1000 - 3_700, now / 1000 - 3_700);
    expect(hex(new PeerSyncKeys(createRuntime({ wall: () => now }), path).all)).toEqual(['02']);
  });
});
