import { describe, expect, it } from 'vitest';
import { parseNumericOptions } from './options.ts';

const DEFAULTS = { rounds: 5, big: 5000 };

describe('numeric benchmark options', () => {
  it('parses numbers and falls back to the defaults', () => {
    expect(parseNumericOptions([], DEFAULTS)).toEqual({ numbers: DEFAULTS, json: false, help: false });
    expect(parseNumericOptions(['--rounds', '3', '--big', '0', '--json', '--help'], DEFAULTS)).toEqual({
      numbers: { rounds: 3, big: 0 },
      json: true,
      help: true,
    });
  });

  it.each([
    [['--rounds', 'x'], '--rounds: expected a whole number, not x'],
    [['--rounds', '-1'], /--rounds/],
    [['--fast'], /--fast/],
  ])('rejects %j with a message', (args, message) => {
    expect(() => parseNumericOptions(args, DEFAULTS)).toThrow(message);
  });
});
