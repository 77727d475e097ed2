import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import {
  finishRotation,
  getHmacKey,
  getHmacSettings,
  getSigningKey,
  type HmacSettings,
  isFormerKey,
  isSendingWantedKey,
  type KeyRotation,
  listAcceptedSettings,
  startRotation,
  switchToWantedKey,
} from '../../../../src/agent/vrrp/protocol/key-rotation.ts';
import { instance } from './config-fixtures.ts';

const SOAK_MS = 300_000;

type Mode = 'receive' | 'permissive' | 'enforce';

const key = (number: number): string => `${number} hex:${'0a'.repeat(32)}`;
const settings = (number: number, mode: Mode = 'enforce'): HmacSettings => ({ mode, key: key(number) });
const rotation = (wanted: HmacSettings): KeyRotation => startRotation(undefined, wanted);

/** Whether `receiver` accepts the advertisements that `sender` sends. */
function understands(receiver: KeyRotation, sender: KeyRotation): boolean {
  const signed = getSigningKey(sender);
  const all = listAcceptedSettings(receiver);
  if (signed === null) return all.some((candidate) => candidate === null || candidate.mode !== 'enforce');
  return all.some((candidate) => getHmacKey(candidate)?.id === signed.id);
}

describe('a key rotation', () => {
  it('of a new instance uses the configured settings immediately', () => {
    const { sends, former } = rotation(settings(1));
    expect([sends, former]).toEqual([settings(1), []]);
  });

  it('is unchanged by an identical configuration', () => {
    const before = startRotation(rotation(settings(1)), settings(2));
    expect(startRotation(before, settings(2))).toBe(before);
  });

  it('first accepts both keys, then sends with the new key, then accepts only the new key', () => {
    const changed = startRotation(rotation(settings(1)), settings(2));
    expect([getSigningKey(changed)?.id, isSendingWantedKey(changed), listAcceptedSettings(changed)]).toEqual([1, false, [settings(2), settings(1)]]); // biome-ignore format: short
    const all = switchToWantedKey(changed);
    expect([getSigningKey(all)?.id, isSendingWantedKey(all), listAcceptedSettings(all).length]).toEqual([2, true, 2]);
    expect(listAcceptedSettings(finishRotation(all))).toEqual([settings(2)]);
  });

  it('that is reverted before the peers change keeps sending with the original key', () => {
    const back = startRotation(startRotation(rotation(settings(1)), settings(2)), settings(1));
    expect([getSigningKey(back)?.id, isSendingWantedKey(back), back.former]).toEqual([1, true, [settings(2)]]);
  });

  it('signs only in permissive and enforce mode', () => {
    const keys = [null, settings(5, 'receive'), settings(5, 'permissive'), settings(5)];
    expect(keys.map((item) => getSigningKey(rotation(item))?.id ?? null)).toEqual([null, null, 5, 5]);
  });

  it('detects packets that only the previous settings allow', () => {
    const [own, other] = [getHmacKey(settings(1)), getHmacKey({ mode: 'enforce', key: `1 hex:${'0b'.repeat(32)}` })];
    expect([isFormerKey(rotation(settings(1)), own), isFormerKey(rotation(settings(1)), other)]).toEqual([false, true]);
    expect([isFormerKey(rotation(settings(1)), null), isFormerKey(rotation(settings(1, 'permissive')), null)]).toEqual([true, false]); // biome-ignore format: short
    expect([isFormerKey(rotation(null), own), isFormerKey(rotation(null), null)]).toEqual([true, false]);
  });

  it('takes its settings from the instance configuration', () => {
    expect(getHmacSettings(instance())).toBeNull();
    const hmac = { key: { source: 'literal', value: key(3) }, mode: 'receive' } as const;
    expect(getHmacSettings(instance({ hmac }))).toEqual(settings(3, 'receive'));
  });
});

/**
 * A model of three directors, each with its rotation state and the configuration generations it has seen from the
 * others.
 */
class Directors {
  #generation = 1;
  #wanted: HmacSettings;
  readonly #all: { generation: number; rotation: KeyRotation; readonly seenGenerations: number[] }[];

  constructor(first: HmacSettings) {
    this.#wanted = first;
    this.#all = [0, 1, 2].map(() => ({ generation: 1, rotation: rotation(first), seenGenerations: [1, 1, 1] }));
  }

  topology(wanted: HmacSettings): void {
    this.#generation += 1;
    this.#wanted = wanted;
  }

  install(who: number): void {
    const director = this.#all[who]!;
    director.rotation = startRotation(director.rotation, this.#wanted);
    director.generation = this.#generation;
    this.#switchIfInSync(who);
  }

  receiveGeneration(who: number, of: number): void {
    this.#all[who]!.seenGenerations[of] = this.#all[of]!.generation;
    this.#switchIfInSync(who);
  }

  /** Simulates a minute in which all directors send with the configured settings, which completes the rotation. */
  quiet(): void {
    if (!this.#all.every((item) => item.generation === this.#generation && isSendingWantedKey(item.rotation))) return;
    for (const director of this.#all) director.rotation = finishRotation(director.rotation);
  }

  get isUnderstood(): boolean {
    return this.#all.every((receiver) => this.#all.every((sender) => understands(receiver.rotation, sender.rotation)));
  }

  #switchIfInSync(who: number): void {
    const one = this.#all[who]!;
    const all = one.seenGenerations.every((theirs, index) => index === who || theirs === one.generation);
    if (!isSendingWantedKey(one.rotation) && all) one.rotation = switchToWantedKey(one.rotation);
  }
}

/**
 * Directors receive configurations in any order, including skipped and reverted ones, and learn each other's generation
 * at random times. Every director must always accept what every other director sends.
 */
describe('directors that are reconfigured one at a time', () => {
  const wanted = fc.constantFrom(
    null,
    ...(['receive', 'permissive', 'enforce'] as const).flatMap((mode) => [settings(1, mode), settings(2, mode)]),
  );
  const who = fc.nat(2);
  const step = fc.oneof(
    { weight: 3, arbitrary: who.map((item) => (all: Directors) => all.install(item)) },
    {
      weight: 4,
      arbitrary: fc.tuple(who, who).map(
        ([one, of]) =>
          (all: Directors) =>
            all.receiveGeneration(one, of),
      ),
    },
    { weight: 1, arbitrary: wanted.map((next) => (all: Directors) => all.topology(next)) },
    { weight: 2, arbitrary: fc.constant((all: Directors) => all.quiet()) },
  );

  it(
    'accept the advertisements of all others at every step',
    async () => {
      await fc.assert(
        fc.property(wanted, fc.array(step, { maxLength: 60 }), (first, steps) => {
          const directors = new Directors(first);
          for (const take of steps) {
            take(directors);
            expect(directors.isUnderstood).toBe(true);
          }
        }),
        { numRuns: inject('soak') ? 50_000 : 1_000, seed: inject('seed') },
      );
    },
    SOAK_MS,
  );
});
