import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { NotifiedState } from '../../../../src/agent/notify/instances-and-sync-groups.ts';
import {
  collapseQueue,
  enqueueChange,
  MAX_QUEUED_CHANGES,
} from '../../../../src/agent/notify/scripts/state-change-queue.ts';
import type { StateChange } from '../../../../src/agent/notify/state-changes.ts';

const stateChange = (to: NotifiedState) => ({ to }) as StateChange;

it('keeps all changes in order up to the limit, then only the final one', () => {
  const states: NotifiedState[] = [
    'BACKUP',
    'MASTER',
    'BACKUP',
    'MASTER',
    'BACKUP',
    'MASTER',
    'BACKUP',
    'MASTER',
    'FAULT',
  ];
  let waiting: readonly StateChange[] = [];
  for (const to of states.slice(0, MAX_QUEUED_CHANGES))
    waiting = enqueueChange(waiting, stateChange(to), 'FAULT').waiting;
  expect(waiting.map(({ to }) => to)).toEqual(states.slice(0, MAX_QUEUED_CHANGES));
  expect(enqueueChange(waiting, stateChange('STOP'), 'FAULT')).toEqual({
    waiting: [{ to: 'STOP' }],
    skipped: states.slice(0, MAX_QUEUED_CHANGES),
  });
  expect(enqueueChange(waiting, stateChange('FAULT'), 'FAULT')).toEqual({ waiting: [], skipped: states });
});

it('collapses an empty queue to an empty queue', () => {
  expect(collapseQueue([], 'MASTER')).toEqual({ waiting: [], skipped: [] });
});

it('stays bounded, drops the final state only if it is already notified, and reports skipped states', async () => {
  const stateArbitrary = fc.constantFrom<NotifiedState>('MASTER', 'BACKUP', 'FAULT', 'STOP');
  await fc.assert(
    fc.property(fc.array(stateArbitrary, { maxLength: 60 }), stateArbitrary, (states, last) => {
      let waiting: readonly StateChange[] = [];
      let skippedCount = 0;
      for (const to of states) {
        const next = enqueueChange(waiting, stateChange(to), last);
        waiting = next.waiting;
        skippedCount += next.skipped.length;
      }
      expect(waiting.length).toBeLessThanOrEqual(MAX_QUEUED_CHANGES);
      expect(waiting.length + skippedCount).toBe(states.length);
      expect(waiting.at(-1)?.to ?? last).toBe(states.at(-1) ?? last);
    }),
  );
});
