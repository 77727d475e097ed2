/** Both sides of the exchange in which a director fetches the source NAT mappings of a peer. */
import type { Mapping } from '../wire/ctnetlink.ts';
import type { Channel } from './channel.ts';
import { BATCH_LINES, mappingsSchema, nextSchema } from './messages.ts';

/** @throws Error */
export async function fetchMappings(channel: Channel): Promise<Mapping[]> {
  const mappings: Mapping[] = [];
  channel.send({ type: 'ask-mappings' });
  for (;;) {
    const batch = await channel.receive(mappingsSchema);
    mappings.push(...batch.mappings);
    if (batch.isLast) return mappings;
    channel.send({ type: 'next' });
  }
}

/** @throws Error when the channel closes, which is also the normal end */
export async function serveMappings(channel: Channel, all: readonly Mapping[]): Promise<void> {
  for (let end = BATCH_LINES; ; end += BATCH_LINES) {
    channel.send({ type: 'mappings', mappings: all.slice(end - BATCH_LINES, end), isLast: end >= all.length });
    await channel.receive(nextSchema);
  }
}
