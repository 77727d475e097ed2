/**
 * Compares real keepalived with the agent that runs the imported topology. For each configuration, both must have the
 * same IPVS table, VIPs, routes and advertisements: at the start, after each injected fault, and after the repair.
 */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { CASES, type Expectation } from './keepalived-differential/cases.ts';
import { DirectorPair, MACHINES } from './keepalived-differential/director-pair.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ machines: MACHINES });
let pair: DirectorPair;

beforeAll(async () => {
  pair = new DirectorPair(lab());
  await pair.prepare();
});
afterAll(() => pair?.close());

function toAssertion({ has = [], lacks = [] }: Expectation): (lines: readonly string[]) => void {
  return (lines) => {
    for (const text of has) expect(lines, 'keepalived').toContainEqual(expect.stringContaining(text));
    for (const text of lacks) expect(lines, 'keepalived').not.toContainEqual(expect.stringContaining(text));
  };
}

const withoutLog = (lines: readonly string[]): string[] => lines.filter((line) => !line.startsWith('log '));

it.each(CASES)(
  'the agent behaves like keepalived with $name',
  async ({ name, dips = ['front=192.0.2.11'], secrets = {}, start, steps }) => {
    const repairs: string[] = [];
    const repairAll = (): Promise<void> => pair.runOnBoth(repairs.splice(0).join('\n'));
    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') console.log(await pair.describeFailure());
      await repairAll();
    });
    await pair.start(
      name,
      dips.flatMap((dip) => ['--dip', `lb1:${dip}`]),
      secrets,
    );
    const healthy = await pair.expectAgreement(toAssertion(start));
    let before = healthy;
    for (const { fault, ...expectation } of steps) {
      repairs.push(fault.repair);
      await pair.runOnBoth(fault.inject);
      const after = await pair.expectAgreement(toAssertion(expectation));
      expect(withoutLog(after), 'the fault must have an effect').not.toEqual(withoutLog(before));
      before = after;
    }
    await repairAll();
    await pair.expectAgreement((lines) => expect(withoutLog(lines), 'keepalived').toEqual(withoutLog(healthy)));
  },
);
