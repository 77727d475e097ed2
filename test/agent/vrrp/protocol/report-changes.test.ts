import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { applyChanges, ReportEncoder } from '../../../../src/agent/vrrp/protocol/report-changes.ts';
import { instanceReport } from '../../instance-report-fixture.ts';

const toReport = (instances) => ({ type: 'report' as const, latenessMs: { last: 0, worst: 0 }, instances });
const overTheWire = (message) => JSON.parse(JSON.stringify(message));

it('restores every report from its changes', async () => {
  const fields = fc.record(
    {
      state: fc.constantFrom('MASTER', 'BACKUP'),
      advertsSent: fc.nat(2),
      advertsReceived: fc.nat(2),
      lastAdvert: fc.option(fc.record({ source: fc.constant('10.0.0.1'), priority: fc.nat(1), at: fc.nat(2) })),
      lameDuckUntil: fc.nat(1),
    },
    { requiredKeys: [] },
  );
  const report = fc.tuple(fields, fields, fc.constantFrom({}, { isOverloaded: true })).map(([a, b, status]) => ({
    ...toReport([instanceReport({ ...a, name: 'a' }), instanceReport({ ...b, name: 'b' })]),
    ...status,
  }));
  await fc.assert(
    fc.property(report, fc.array(report), (first, later) => {
      const encoder = new ReportEncoder();
      encoder.reset(first);
      let known = overTheWire(first);
      for (const next of later) {
        known = applyChanges(known, overTheWire(encoder.encode(next)));
        expect(known).toEqual(overTheWire(next));
      }
    }),
  );
});

it('sends nothing for an unchanged instance, and only the counters after an advertisement', () => {
  const instances = Array.from({ length: 100 }, (_, index) =>
    instanceReport({ name: `v${index}`, advertsReceived: 0 }),
  );
  const encoder = new ReportEncoder();
  encoder.reset(toReport(instances));
  const [counted, faulty] = [
    { ...instances[3], advertsSent: 77 },
    { ...instances[5], state: 'FAULT' },
  ];
  expect(encoder.encode(toReport(instances.with(3, counted).with(5, faulty)))).toMatchObject({
    instances: [faulty],
    counters: [['v3', 77, 0, null]],
  });
});
