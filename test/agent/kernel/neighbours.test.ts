import { expect, it } from 'vitest';
import { trackUnanswered } from '../../../src/agent/kernel/neighbours.ts';

const PEER = '10.77.2.12';

/** Reads one state each second, where `-` is no entry. Returns the second since which the peer has not answered. */
function play(states, intervalMs = 1_000) {
  let unanswered = new Map();
  for (const [step, state] of states.split(' ').entries())
    unanswered = trackUnanswered(unanswered, [[PEER, state === '-' ? undefined : state]], step * intervalMs);
  return unanswered.has(PEER) ? unanswered.get(PEER).sinceMs / 1_000 : null;
}

it.each([
  ['confirmed stale delay delay delay delay delay delay', null],
  ['delay probe confirmed stale delay', null],
  ['delay probe probe probe - -', 1],
  // The requests of the peer hide that the entry has failed.
  ['delay probe probe probe stale delay delay', 1],
  ['- stale delay confirmed', null],
])('finds out from the states %s whether a peer answers', (states, since) => {
  expect(play(states)).toBe(since);
});

it('forgets a failure that nobody has watched since', () => {
  expect(play('- stale', 60_000)).toBeNull();
});
