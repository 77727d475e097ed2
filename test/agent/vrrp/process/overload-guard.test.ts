import { expect, it } from 'vitest';
import { OverloadGuard } from '../../../../src/agent/vrrp/process/overload-guard.ts';

/** Returns each change of the priority as the number of the check and whether it is real-time. */
function run(shares: number[], cpuShare = 1) {
  const changes: [number, boolean][] = [];
  let second = 0;
  const guard = new OverloadGuard({
    log: () => undefined,
    measureLoad: () => ({ busyShare: shares[second], cpuShare }),
    setRealtime: (isOn) => void changes.push([second, isOn]),
  });
  for (; second < shares.length; second++) guard.check();
  return { changes, isOverloaded: guard.isOverloaded };
}

it('ignores a short peak, such as a mass takeover', () => {
  expect(run([1, 1, 0.1, 1, 1, 0.7, 0.7, 0.7])).toEqual({ changes: [], isOverloaded: false });
});

it('ignores time that the process sleeps in the kernel', () => {
  expect(run([1, 1, 1, 1, 1], 0.3).changes).toEqual([]);
});

it('gives up real-time priority after three busy seconds, and keeps it off while the load stays high', () => {
  expect(run([0.8, 1, 1, ...Array(30).fill(0.6)])).toEqual({ changes: [[2, false]], isOverloaded: true });
});

it('takes real-time priority again after ten quiet seconds in a row', () => {
  const { changes, isOverloaded } = run([1, 1, 1, 0.1, 0.9, ...Array(10).fill(0.1)]);
  expect([changes.at(-1), isOverloaded]).toEqual([[14, true], false]);
});
