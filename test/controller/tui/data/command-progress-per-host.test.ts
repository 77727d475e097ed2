/** Tests how the runs of this machine and the copies on the directors become one list. */
import { expect, it } from 'vitest';
import { mergeRuns } from '../../../../src/controller/tui/data/command-progress-per-host.ts';

const events = [{ at: 1, host: 'web1', what: 'draining', finish: null }];
const copy = { id: '1000-7', command: 'maintain', who: 'ann@desk', seq: 1, events, end: null, isSilent: false };
const own = { id: '1000-7', command: 'maintain', events, isRunning: false };

it.each([
  ['a run of another machine', [], [copy], 'running'],
  ['a run that no longer reports', [], [{ ...copy, isSilent: true }], 'silent'],
  [
    'the newest copy, if a director has missed the end',
    [],
    [{ ...copy, seq: 2, end: { failure: null } }, copy],
    'ended',
  ],
  ['a failure', [], [{ ...copy, end: { failure: 'web1 is down' }, isSilent: true }], 'failed'],
  ['a killed run of this machine', [own], [{ ...copy, isSilent: true }], 'silent'],
  [
    'a failed run of this machine',
    [{ ...own, events: [{ at: 2, host: null, what: 'no', finish: 'bad' }] }],
    [],
    'failed',
  ],
])('shows %s', (_, local, shared, state) => {
  expect(mergeRuns(local, 'ann@desk', shared)).toMatchObject([{ who: 'ann@desk', state }]);
});
