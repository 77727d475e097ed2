/** View 6: what happened on the directors, the newest first. */
import type { AgentEvent } from '../../../model/status/event.ts';
import { listingOf, type Sheet } from '../layout/listing.ts';
import type { Signs } from '../layout/theme.ts';
import { dateText, whenText } from '../layout/value-format.ts';
import { emptyText, NOTHING, type Seen, type View } from './view.ts';

export const eventsView: View = {
  name: 'events',
  about: 'what happened on the directors, the newest first',
  list: (seen, look) => listingOf(sheetOf(seen), look),
  subject: ({ cluster, sign }, key) => {
    const event = cluster.events.find((one) => keyOf(one) === key);
    if (event === undefined) return null;
    const { at, director, level, kind, message, fields } = event;
    const more = Object.entries(fields).map(([name, value]): [string, string] => [name, String(value)]);
    const facts: [string, string][] = [
      ['Time', `${dateText(at)} UTC`],
      ['Director', director],
      ['Level', level],
      ['Kind', kind],
      ['Message', messageText(message, sign)],
      ...more,
    ];
    return { ...NOTHING, director, facts };
  },
  below: null,
};

/** Agents write their arrows without knowing the terminal. */
export function messageText(message: string, sign: Signs): string {
  return message.replaceAll('→', sign.to);
}

function keyOf({ director, seq, at }: AgentEvent): string {
  return `${director} ${seq} ${at}`;
}

function sheetOf({ cluster, scope, sign }: Seen): Sheet<AgentEvent> {
  const now = Math.max(0, ...cluster.directors.map(({ state }) => state?.at ?? 0));
  const isMeant = ({ message, fields }: AgentEvent): boolean =>
    scope === null || message.includes(scope) || Object.values(fields).includes(scope);
  return {
    columns: [
      { title: 'Time (UTC)', text: ({ at }) => whenText(at, now), value: ({ at }) => at },
      { title: 'Director', text: ({ director }) => director },
      {
        title: 'Level',
        spare: 2,
        text: ({ level }) => level,
        tone: ({ level }) => (level === 'error' ? 'bad' : level === 'warning' ? 'attention' : 'plain'),
      },
      { title: 'Kind', spare: 1, text: ({ kind }) => kind },
      { title: 'Message', isWide: true, text: ({ message }) => messageText(message, sign) },
    ],
    rows: cluster.events.filter(isMeant).toReversed(),
    keyOf,
    caption: scope === null ? 'Events' : `Events that name ${scope}   (Esc: all)`,
    empty: emptyText(cluster, 'nothing has happened since the agents started'),
  };
}
