/** Services of which few realservers are left, in words: they serve, and each has more to do than it is made for. */
import type { CheckState } from './agent-state.ts';

/** Of the realservers that are checked. */
const FEW = 0.5;

/** One sentence a service of which less than half lives; none where nobody does, which its quorum tells. */
export function livingAlarms(checks: readonly CheckState[]): string[] {
  const services = Map.groupBy(checks, ({ service }) => service);
  return [...services].flatMap(([service, theirs]) => {
    const all = new Set(theirs.map(({ realserver }) => realserver)).size;
    const down = new Set(theirs.filter(({ verdict }) => verdict === 'down').map(({ realserver }) => realserver)).size;
    const living = all - down;
    return living === 0 || living >= all * FEW ? [] : [`only ${living} of ${all} realservers of ${service} live`];
  });
}
