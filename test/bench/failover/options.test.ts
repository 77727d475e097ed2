import { describe, expect, it } from 'vitest';
import { parseOptions } from './options.ts';
import { FAULTS, FULL, QUICK } from './plan.ts';

describe('failover benchmark options', () => {
  it('defaults to the quick plan, and uses the full plan with --full', () => {
    expect(parseOptions([])).toEqual(QUICK);
    expect(parseOptions(['--full'])).toEqual(FULL);
  });

  it('selects faults in a fixed order, and modes, intervals, rates and peers', () => {
    const args = ['--only', 'clean-stop,crash', '--mode', 'nat', '--advert', '1s,100ms', '--rate', '5', '--runs', '7'];
    expect(parseOptions([...args, '--peer', 'keepalived', '--within', '12m', '--json'])).toEqual({
      peers: ['keepalived'],
      modes: ['nat'],
      advertsMs: [1000, 100],
      rates: [5],
      faults: ['crash', 'clean-stop'],
      runs: 7,
      busySeconds: 0,
      withinMs: 720_000,
      json: true,
    });
  });

  it('runs the CPU stress test for the given time when it is selected', () => {
    expect(parseOptions(['--only', 'busy', '--busy', '10m'])).toMatchObject({ faults: [], busySeconds: 600 });
    expect(parseOptions(['--busy', '5s'])).toMatchObject({ faults: QUICK.faults, busySeconds: 5 });
  });

  it.each([
    [['--only', 'fire'], `--only: expected one or more of ${[...FAULTS, 'busy'].join(', ')}, not fire`],
    [['--runs', '0'], '--runs: expected a positive integer, not 0'],
    [['--rate', '5,x'], '--rate: expected a positive integer, not x'],
    [['--advert', '100'], 'invalid duration "100": expected a value such as 50ms, 3s or 2m'],
  ])('rejects %j with a message', (args, message) => {
    expect(() => parseOptions(args)).toThrow(message);
  });

  it('rejects an unknown option', () => {
    expect(() => parseOptions(['--fast'])).toThrow(/--fast/);
  });
});
