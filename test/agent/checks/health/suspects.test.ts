import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { chooseSuspects, getLateMs, updateUsualMs } from '../../../../src/agent/checks/health/suspects.ts';

const DOUBTS = { '.': undefined, F: 'failed', L: 'late', S: 'slow' };
const toMembers = (letters) => [...letters].map((letter, index) => ({ name: String(index), doubt: DOUBTS[letter] }));

describe('chooseSuspects', () => {
  it.each([
    ['F', ''],
    ['L.', '0'],
    ['.F', '1'],
    ['LL', ''],
    ['FF', ''],
    ['LF', '1'],
    ['LL.', ''],
    ['S.', ''],
    ['LS.', ''],
    ['LS..', '0'],
    ['FS', '0'],
    ['FF.', '0'],
    ['LF..', '01'],
    ['LLF.', '2'],
    ['FFF.', '01'],
  ])('of %s chooses "%s"', (letters, expected) => {
    expect(chooseSuspects(toMembers(letters)).join('')).toBe(expected);
  });

  it('never chooses more than half, nor a realserver without a doubt', async () => {
    const property = fc.property(fc.array(fc.constantFrom('.', 'F', 'L', 'S'), { maxLength: 9 }), (letters) => {
      const chosen = chooseSuspects(toMembers(letters));
      expect(2 * chosen.length).toBeLessThanOrEqual(letters.length);
      expect(chosen.map((name) => letters[name])).not.toContain('.');
    });
    await fc.assert(property, { seed: 1 });
  });
});

describe('a late probe', () => {
  const getLimit = (durations) => getLateMs(durations.reduce((usual, ms) => updateUsualMs(usual, ms), undefined));

  it('is still noticed early after one lost SYN', () => expect(getLimit([2, 2, 1_002])).toBeLessThan(600));
  it('is not one of a realserver that is always slow', () => expect(getLimit([900])).toBeGreaterThan(2_000));
  it('is soon not one of a realserver that has become slow', () =>
    expect(getLimit([2, 900, 900, 900])).toBeGreaterThan(900));
});
