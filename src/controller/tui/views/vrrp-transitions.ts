/** How a VRRP instance has moved, as the events of all directors tell it. Pure. */
import { whenText } from '../layout/value-format.ts';
import { messageText } from './events-view.ts';
import type { Seen } from './view.ts';

const MOST = 8;

/** The newest first. */
export function transitionLines({ cluster, sign }: Seen, instance: string): string[] {
  const now = Math.max(0, ...cluster.directors.map(({ state }) => state?.at ?? 0));
  return cluster.events
    .filter(({ kind, fields }) => kind === 'vrrp' && fields['instance'] === instance && 'from' in fields)
    .slice(-MOST)
    .toReversed()
    .map(
      ({ at, director, message }) =>
        `${whenText(at, now)}  ${director}  ${messageText(message, sign).replace(`${instance}: `, '')}`,
    );
}
