/** View 7: what `apply`, `maintain`, `play` and the like are doing on this machine, host by host. */

import { type HostDoing, hostStateCell, hostsOf, type KnownRun } from '../data/run-progress.ts';
import { listingOf, type Sheet } from '../layout/listing.ts';
import { dateText, timeText } from '../layout/value-format.ts';
import { NOTHING, type Seen, type View } from './view.ts';

interface Row {
  readonly key: string;
  readonly run: KnownRun;
  /** null: the run itself. */
  readonly host: HostDoing | null;
}

export const runsView: View = {
  name: 'runs',
  about: 'what apply, maintain, play and others that take a while are doing on this machine, host by host',
  list: (seen, look) => listingOf(sheetOf(seen), look),
  subject: (seen, key) => {
    const row = rowsOf(seen).find((one) => one.key === key);
    if (row === undefined) return null;
    const told = row.run.events.filter(({ host }) => row.host === null || host === row.host.host);
    const facts = told
      .slice(-100)
      .map(({ at, host, what }): [string, string] => [timeText(at), host === null ? what : `${host}: ${what}`]);
    return { ...NOTHING, facts: [['Run', `lvsctl ${row.run.command}`], ...facts] };
  },
  below: null,
};

function rowsOf({ runs }: Seen): Row[] {
  return runs.flatMap((run) => [
    { key: run.id, run, host: null },
    ...hostsOf(run.events).map((host) => ({ key: `${run.id} ${host.host}`, run, host })),
  ]);
}

function sheetOf(seen: Seen): Sheet<Row> {
  const { sign } = seen;
  const stateOf = ({ run, host }: Row): string => {
    if (host === null) return run.isRunning ? 'running' : 'over';
    return hostStateCell(host.finish, run.isRunning, sign).text;
  };
  const began = ({ run }: Row): number => Number(run.id.split('-')[0]);
  return {
    columns: [
      { title: 'Run', text: ({ run, host }) => (host === null ? `lvsctl ${run.command}` : `  ${host.host}`) },
      {
        title: 'State',
        text: stateOf,
        tone: (row) => (row.host?.finish === 'bad' ? 'bad' : row.host === null ? 'strong' : 'plain'),
      },
      {
        title: 'Time (UTC)',
        spare: 2,
        text: (row) => (row.host === null ? dateText(began(row)) : timeText(row.host.at)),
        value: began,
      },
      {
        title: 'What',
        isWide: true,
        text: ({ run, host }) => host?.what ?? run.events.findLast((one) => one.host === null)?.what ?? '',
      },
    ],
    rows: rowsOf(seen),
    keyOf: ({ key }) => key,
    isBelow: ({ host }) => host !== null,
    caption: 'Runs on this machine',
    empty: 'nothing was run on this machine yet',
  };
}
