/** Merges the effects of many instances, so that a mass takeover needs few kernel requests. Does no I/O. */
import type { Effect } from './instance-state.ts';

/**
 * Returns the first effect of every instance, then the second one, and so on. Within each of these rounds, effects that
 * differ only in their addresses become one. Each instance's effects keep their order. The order between instances
 * changes, so this is not for a new configuration, which can move a VIP from one instance to another.
 */
export function batchEffects(effects: readonly Effect[]): readonly Effect[] {
  const first = effects[0]?.instance;
  if (effects.every(({ instance }) => instance === first)) return effects;
  const counts = new Map<string, number>();
  const rounds = Map.groupBy(effects, ({ instance }) => {
    const round = counts.get(instance) ?? 0;
    counts.set(instance, round + 1);
    return round;
  });
  return [...rounds.values()].flatMap((round) => [...Map.groupBy(round, toBatchKey).values()].flatMap(merge));
}

function toBatchKey(effect: Effect): string {
  if ('lifetimeSeconds' in effect) return `${effect.type} ${effect.lifetimeSeconds}`;
  if (effect.type === 'announce') return `announce ${effect.rounds} ${effect.intervalMs}`;
  return effect.type === 'probe' ? `probe ${effect.interface}` : effect.type;
}

function merge(batch: readonly Effect[]): readonly Effect[] {
  const [first] = batch;
  if (first === undefined || !('addresses' in first)) return batch;
  // All instances of a link probe the directors' addresses, which the set reduces to one probe each.
  const addresses = new Set(batch.flatMap((effect): readonly unknown[] => (effect as typeof first).addresses));
  return [{ ...first, addresses: [...addresses] } as Effect];
}
