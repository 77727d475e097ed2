/** Draws episodes from a seed: a command, a line of its progress, and a fault that begins when that line appears. */
import fc from 'fast-check';

export const FAULTS = ['power loss', 'cut', 'freeze', 'lost SSH', 'hung agent', 'killed lvsctl'] as const;
const MACHINE_FAULTS = FAULTS.slice(0, 3);

/** `subject` is the director that the command or the line is about, and `other` is the one that then serves. */
const DIRECTORS = ['subject', 'other'];

/** For each kind of command, the lines after which a fault is most dangerous, and the hosts that it can hit. */
const MOMENTS = {
  apply: [
    [/(lb\d): configuring the director/, DIRECTORS],
    [/(lb\d): verifying the director/, DIRECTORS],
    [/lb\d: verifying the director.*(lb\d): configuring the director/s, DIRECTORS],
  ],
  'apply a typo': [[/(lb\d): verifying the director/, DIRECTORS]],
  drain: [[/web1: .* left/, DIRECTORS]],
  failover: [[/(lb\d): handing /, DIRECTORS]],
  withdraw: [[/(lb\d): withdrawn; waiting/, DIRECTORS]],
  'maintain a realserver': [
    [/web1: step 1\/5/, DIRECTORS],
    [/web1: step 2\/5.*running the command/, [...DIRECTORS, 'web1']],
    [/web1: step 3\/5/, DIRECTORS],
    [/web1: step 4\/5/, [...DIRECTORS, 'web1']],
  ],
  'maintain a director': [
    [/(lb\d): step 1\/5/, DIRECTORS],
    [/(lb\d): step 2\/5.*running the command/, DIRECTORS],
    [/(lb\d): step 3\/5/, DIRECTORS],
    [/(lb\d): step 4\/5/, DIRECTORS],
  ],
};

/** Deals the items like shuffled cards, so that each comes equally often. */
function deal(items, count, seed) {
  const shuffled = fc.noBias(fc.shuffledSubarray([...items], { minLength: items.length }));
  return fc.sample(shuffled, { seed, numRuns: Math.ceil(count / items.length) }).flat();
}

export function planEpisodes(count: number, seed: number, isBgp: boolean) {
  const kinds = Object.keys(MOMENTS).filter((kind) => kind !== (isBgp ? 'failover' : 'withdraw'));
  const [commands, faults] = [deal(kinds, count, seed), deal(FAULTS, count, seed + 1)];
  const dice = fc.noBias(fc.record({ moment: fc.nat(), victim: fc.nat() }));
  return fc.sample(dice, { seed, numRuns: count }).map((rolled, index) => {
    const [kind, fault] = [commands[index], faults[index]];
    const [trigger, hosts] = MOMENTS[kind][rolled.moment % MOMENTS[kind].length];
    const victims = MACHINE_FAULTS.includes(fault) ? hosts : DIRECTORS;
    const victim = victims[rolled.victim % victims.length];
    const title = `${kind}, ${fault}${fault === 'killed lvsctl' ? '' : ` (${victim})`} at ${trigger}`;
    return { title, kind, trigger, fault, victim };
  });
}
