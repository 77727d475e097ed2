/** View 3: every check of every realserver, at each director that asks; what fails first of all by `<`. */
import type { CheckState } from '../../../model/status/agent-state.ts';
import { checksOf, doubted, drainIn, healthOf } from '../data/health.ts';
import { SERVING } from '../data/ipvs-rows.ts';
import { ageOf, type LiveDirector } from '../data/live-cluster.ts';
import { listingOf, type Sheet } from '../layout/listing.ts';
import { ageText, countText, dateText } from '../layout/value-format.ts';
import { emptyText, NOTHING, type Seen, type View } from './view.ts';

interface Row {
  readonly key: string;
  readonly director: LiveDirector;
  readonly service: string;
  readonly realserver: string;
  /** null: nothing checks it. */
  readonly check: CheckState | null;
  /** Its entries of the connection table there. */
  readonly left: number;
  readonly weight: number | null;
}

export const realserversView: View = {
  name: 'realservers',
  about: 'every check of every realserver: verdict, latency, last error; what is left on those that drain',
  list: (seen, look) => listingOf(sheetOf(seen), look),
  subject: (seen, key) => {
    const row = rowsOf(seen).find((one) => one.key === key);
    if (row === undefined) return null;
    const { service, realserver } = row;
    const facts: [string, string][] = [['Realserver', realserver], ['Service', service], ...checkFacts(row)];
    return { ...NOTHING, service, realserver, facts };
  },
  below: 'connections',
};

function checkFacts({ director, check }: Row): [string, string][] {
  if (check === null) return [['Check', 'none']];
  const { verdict, since, lastError, latencyMs } = check;
  return [
    ['Asked by', director.name],
    ['Check', check.check],
    ['Verdict', `${verdict} since ${dateText(since)} UTC`],
    ['Latency', latencyMs === null ? 'never answered' : `${latencyMs.toFixed(1)} ms`],
    ['Last error', lastError ?? 'none'],
  ];
}

function sheetOf(seen: Seen): Sheet<Row> {
  const rows = rowsOf(seen);
  const at = ({ director }: Row): number => director.state?.at ?? 0;
  return {
    columns: [
      { title: 'Realserver', text: ({ realserver }) => realserver },
      { title: 'Service', text: ({ service }) => service },
      { title: 'Director', spare: 1, text: ({ director }) => director.name },
      { title: 'Health', text: (row) => healthAt(row, seen).word, tone: (row) => healthAt(row, seen).tone },
      {
        title: 'For',
        spare: 4,
        align: 'right',
        text: (row) => (row.check === null ? '-' : ageText(at(row) - row.check.since)),
        value: (row) => (row.check === null ? 0 : at(row) - row.check.since),
      },
      {
        title: 'Latency',
        spare: 3,
        align: 'right',
        text: ({ check }) => latencyText(check?.latencyMs ?? null),
        value: ({ check }) => check?.latencyMs ?? 0,
      },
      {
        title: 'Weight',
        spare: 5,
        align: 'right',
        text: ({ weight }) => (weight === null ? '-' : String(weight)),
        value: ({ weight }) => weight ?? 0,
      },
      { title: 'Conns', align: 'right', text: (row) => leftText(row), value: ({ left }) => left },
      { title: 'Check', spare: 6, text: ({ check }) => check?.check ?? '' },
      {
        title: 'Last error',
        spare: 2,
        isWide: true,
        text: ({ check }) => check?.lastError ?? '',
        tone: ({ check }) => (check?.verdict === 'down' ? 'bad' : 'dim'),
      },
    ],
    rows,
    keyOf: ({ key }) => key,
    caption: seen.scope === null ? 'Checks of realservers' : `Checks of ${seen.scope}   (Esc: all)`,
    empty: emptyText(seen.cluster, 'there is no realserver'),
  };
}

function latencyText(latencyMs: number | null): string {
  return latencyMs === null ? '-' : `${latencyMs.toFixed(latencyMs < 10 ? 1 : 0)}ms`;
}

function healthAt({ director, service, realserver, check }: Row, { sign, nowMs, everyMs }: Seen) {
  const whole = healthOf(director.state, { service, realserver }, sign);
  if (whole.word === '') return { ...whole, word: 'unchecked' };
  const own =
    check?.verdict === 'up' && whole.tone === 'bad' ? { word: `${sign.master} up`, tone: 'good' as const } : whole;
  return ageOf(director, nowMs, everyMs) === null ? own : doubted(own, sign);
}

/** `12 left` of one that drains: it is empty at 0. */
function leftText({ director, service, realserver, left }: Row): string {
  const isDrained = director.state !== null && drainIn(director.state, service, realserver) !== undefined;
  return isDrained ? `${countText(left)} left` : countText(left);
}

function rowsOf({ cluster: { directors }, perspective, scope }: Seen): Row[] {
  const shown = directors[perspective] === undefined || perspective === SERVING ? directors : [directors[perspective]];
  return shown.flatMap((director) => {
    const { state } = director;
    if (state === null) return [];
    const book = entriesOf(state.ipvs.services);
    const rowOf = ({ service, realserver }: Pick<Row, 'service' | 'realserver'>, check: CheckState | null): Row => {
      const found = book.get(`${service} ${realserver}`);
      const key = `${director.name} ${service} ${realserver} ${check?.check ?? ''}`;
      return { key, director, service, realserver, check, left: found?.left ?? 0, weight: found?.weight ?? null };
    };
    const unchecked = [...book.values()].filter((one) => checksOf(state, one.service, one.realserver).length === 0);
    const rows = [...state.checks.map((one) => rowOf(one, one)), ...unchecked.map((one) => rowOf(one, null))];
    return rows.filter(({ service, realserver }) => scope === null || scope === service || scope === realserver);
  });
}

function entriesOf(services: NonNullable<LiveDirector['state']>['ipvs']['services']) {
  const book = new Map<string, { service: string; realserver: string; left: number; weight: number }>();
  for (const { name, destinations } of services)
    for (const one of destinations) {
      if (name === null || one.name === null) continue;
      const before = book.get(`${name} ${one.name}`) ?? { left: 0, weight: 0 };
      const left = before.left + one.active + one.inactive + one.persistent;
      book.set(`${name} ${one.name}`, {
        service: name,
        realserver: one.name,
        left,
        weight: Math.max(before.weight, one.weight),
      });
    }
  return book;
}
