/** View 4: every VRRP instance on every director: who has it, why, and how well its advertisements come. */
import type { InstanceState } from '../../../model/status/agent-state.ts';
import { loweredBy } from '../../../model/status/tracker.ts';
import { ageOf, type LiveDirector } from '../data/live-cluster.ts';
import { type Cell, listingOf, type Sheet } from '../layout/listing.ts';
import type { Signs } from '../layout/theme.ts';
import { ageText, dateText } from '../layout/value-format.ts';
import { emptyText, NOTHING, type Seen, type View } from './view.ts';
import { transitionLines } from './vrrp-transitions.ts';

interface Row {
  readonly key: string;
  readonly name: string;
  readonly director: LiveDirector;
  readonly instance: InstanceState | undefined;
}

export const vrrpView: View = {
  name: 'vrrp',
  about: 'VRRP instances: states, priorities and why, advertisements, lateness, last transitions',
  list: (seen, look) => listingOf(sheetOf(seen), look),
  subject: (seen, key) => {
    const row = rowsOf(seen).find((one) => one.key === key);
    if (row === undefined) return null;
    const moves = transitionLines(seen, row.name).map((line): [string, string] => ['Transition', line]);
    return { ...NOTHING, instance: row.name, director: row.director.name, facts: [...factsOf(row), ...moves] };
  },
  annex: (seen, key) => {
    const row = rowsOf(seen).find((one) => one.key === key);
    return row === undefined ? [] : [`Last transitions of ${row.name} (UTC)`, ...transitionLines(seen, row.name)];
  },
  below: 'events',
};

function sheetOf(seen: Seen): Sheet<Row> {
  const at = ({ director }: Row): number => director.state?.at ?? 0;
  const late = ({ director }: Row): number => director.state?.vrrp.latenessMs.worst ?? 0;
  const since = (row: Row): number => (row.instance === undefined ? 0 : at(row) - row.instance.since);
  return {
    columns: [
      { title: 'Instance', text: ({ name }) => name },
      {
        title: 'VRID',
        spare: 5,
        align: 'right',
        text: ({ instance }) => String(instance?.vrid ?? ''),
        value: ({ instance }) => instance?.vrid ?? 0,
      },
      { title: 'Director', text: ({ director }) => director.name },
      { title: 'State', text: (row) => stateAt(row, seen).text, tone: (row) => stateAt(row, seen).tone },
      {
        title: 'Prio',
        align: 'right',
        text: ({ instance }) => String(instance?.priority ?? ''),
        value: ({ instance }) => instance?.priority ?? 0,
      },
      {
        title: 'For',
        align: 'right',
        text: (row) => (row.instance === undefined ? '' : ageText(since(row))),
        value: since,
      },
      {
        title: 'Sent',
        spare: 3,
        align: 'right',
        text: ({ instance }) => String(instance?.advertsSent ?? ''),
        value: ({ instance }) => instance?.advertsSent ?? 0,
      },
      {
        title: 'Heard',
        spare: 3,
        align: 'right',
        text: ({ instance }) => String(instance?.advertsReceived ?? ''),
        value: ({ instance }) => instance?.advertsReceived ?? 0,
      },
      {
        title: 'Late',
        spare: 4,
        align: 'right',
        text: (row) => (row.instance === undefined ? '' : `${late(row).toFixed(1)}ms`),
        value: late,
      },
      {
        title: 'VIPs',
        spare: 2,
        text: ({ instance }) => (instance?.state === 'MASTER' ? instance.vips.join(' ') : ''),
      },
      { title: 'Cause', spare: 1, isWide: true, text: ({ instance }) => causeOf(instance) },
    ],
    rows: rowsOf(seen),
    keyOf: ({ key }) => key,
    caption: 'VRRP instances',
    empty: emptyText(seen.cluster, 'no VRRP instance is known yet'),
  };
}

/** Sign, word and colour; what is not heard any more is a question. */
export function vrrpStateText(state: string | undefined, isOld: boolean, sign: Signs): Omit<Cell, 'span'> {
  if (state === undefined) return { text: `${sign.unknown} unknown`, tone: 'attention' };
  const mark = state === 'MASTER' ? sign.master : state === 'BACKUP' ? sign.backup : sign.fault;
  if (isOld) return { text: `${sign.unknown} ${state}?`, tone: 'attention' };
  return { text: `${mark} ${state}`, tone: state === 'MASTER' ? 'good' : state === 'BACKUP' ? 'plain' : 'bad' };
}

function stateAt({ director, instance }: Row, { nowMs, everyMs, sign }: Seen): Omit<Cell, 'span'> {
  if (director.foreign !== undefined) return { text: director.foreign.program, tone: 'attention' };
  if (director.state !== null && instance === undefined) return { text: 'takes no part', tone: 'dim' };
  const shown = vrrpStateText(instance?.state, ageOf(director, nowMs, everyMs) !== null, sign);
  return instance?.handingOver === undefined ? shown : { ...shown, text: `${shown.text} (handing over)` };
}

function causeOf(instance: InstanceState | undefined): string {
  if (instance === undefined) return '';
  const isWaiting = instance.waitingFor !== null && instance.state !== 'FAULT';
  return [isWaiting ? `waits for ${instance.waitingFor}` : instance.cause, ...loweredBy(instance.trackers)].join('; ');
}

function rowsOf({ cluster: { directors }, scope }: Seen): Row[] {
  const names = new Set(directors.flatMap(({ state }) => state?.vrrp.instances.map(({ name }) => name) ?? []));
  return [...names]
    .filter((name) => scope === null || scope === name)
    .flatMap((name) =>
      directors.map((director) => ({
        key: `${name} ${director.name}`,
        name,
        director,
        instance: director.state?.vrrp.instances.find((one) => one.name === name),
      })),
    );
}

function factsOf({ name, director, instance }: Row): [string, string][] {
  if (instance === undefined)
    return [
      ['Instance', name],
      ['Director', `${director.name} tells nothing of it`],
    ];
  const { lastAdvert, dropped, trackers } = instance;
  const lost = Object.entries(dropped).map(([reason, count]) => `${count} ${reason}`);
  return [
    ['Instance', `${name}, VRID ${instance.vrid}, VRRP version ${instance.version}, on ${instance.interface}`],
    ['Director', director.name],
    [
      'State',
      `${instance.state} since ${dateText(instance.since)} UTC, ${instance.transitions} changes since it started`,
    ],
    ['Cause', instance.cause],
    ['Priority', `${instance.priority}, configured ${instance.basePriority}`],
    ...trackers.map((one): [string, string] => [
      'Tracks',
      `${one.kind} ${one.name}: ${one.state}${one.weight === 0 ? '' : `, weight ${one.weight}`}`,
    ]),
    ['VIPs', instance.vips.join(' ')],
    [
      'Advertisements',
      `every ${instance.advertIntervalMs} ms; ${instance.advertsSent} sent, ${instance.advertsReceived} heard`,
    ],
    [
      'Heard last',
      lastAdvert == null
        ? 'nobody'
        : `${lastAdvert.source}, priority ${lastAdvert.priority}, ${dateText(lastAdvert.at)} UTC`,
    ],
    ['Not believed', lost.length === 0 ? 'none' : lost.join(', ')],
    ['Lateness', `at worst ${director.state?.vrrp.latenessMs.worst.toFixed(1)} ms`],
  ];
}
