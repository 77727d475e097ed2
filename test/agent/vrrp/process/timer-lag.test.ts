import { expect, it } from 'vitest';
import { TimerLag } from '../../../../src/agent/vrrp/process/deadline-timer.ts';

function createTimerLag() {
  const lines: string[] = [];
  const lag = new TimerLag((level, message, fields) => lines.push(`${level} ${message} ${JSON.stringify(fields)}`));
  return { lateness: lag, lines };
}

it('reports the last and the worst lag, rounded to 0.01 ms', () => {
  const { lateness: lag, lines } = createTimerLag();
  expect(lag.measured).toEqual({ last: 0, worst: 0 });
  lag.record(1000, 1007.123456, 100);
  lag.record(2000, 2001.5, 100);
  expect(lag.measured).toEqual({ last: 1.5, worst: 7.12 });
  lag.record(3000, 2999.2, 100);
  expect(lag.measured).toEqual({ last: 0, worst: 7.12 });
  expect(lines).toEqual([]);
});

it('logs a lag of one interval or more, at most every ten seconds unless it is a new maximum', () => {
  const { lateness: lag, lines } = createTimerLag();
  lag.record(0, 99.9, 100);
  lag.record(1000, 1250.4, 100);
  lag.record(1000, 1250.6, 100);
  lag.record(2000, 2200, 100);
  lag.record(3000, 3300, 100);
  lag.record(4000, 4200, 100);
  lag.record(13_000, 13_400, 1_000);
  lag.record(14_000, 14_200, 100);
  expect(lines).toEqual([
    'warning the VRRP process did not run for 250 ms {"silentMs":250,"worstMs":250}',
    'warning the VRRP process did not run for 300 ms {"silentMs":300,"worstMs":300}',
    'warning the VRRP process did not run for 200 ms {"silentMs":200,"worstMs":400}',
  ]);
});
