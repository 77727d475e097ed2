import { expect, it } from 'vitest';
import { computeEffectivePriority } from '../../../src/model/config/vrrp-priority.ts';

const up = (weight: number) => ({ weight, isDown: false });
const down = (weight: number) => ({ weight, isDown: true });

it.each<[string, number, Parameters<typeof computeEffectivePriority>[1], number]>([
  ['without trackers the priority is unchanged', 100, [], 100],
  ['a negative weight counts while down', 100, [down(-30), up(-20)], 70],
  ['a positive weight counts while up', 100, [up(30), down(20)], 130],
  ['weight 0 never counts', 100, [up(0), down(0)], 100],
  ['the priority is never above 254', 100, [up(253)], 254],
  ['the priority is never below 1', 100, [down(-253)], 1],
  ['only the final sum is clamped', 200, [up(100), down(-100)], 200],
  ['the address owner keeps priority 255', 255, [down(-100), up(20)], 255],
])('%s', (_name, base, trackers, expected) => {
  expect(computeEffectivePriority(base, trackers)).toBe(expected);
});
