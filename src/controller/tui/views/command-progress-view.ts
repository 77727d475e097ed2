/**
 * View 7 of `lvsctl top`: the progress, per target host, of commands such as `lvsctl apply`, `lvsctl maintain` and
 * `lvsctl play`. Only commands that were started on the same computer as `lvsctl top` are shown.
 */

import {
  getHostStateCell,
  getLatestHostActivity,
  type HostActivity,
  type KnownRun,
} from '../data/command-progress-per-host.ts';
import { createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { formatDateTime, formatTime } from '../layout/value-format.ts';
import { NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';

interface Row {
  readonly key: string;
  readonly run: KnownRun;
  /**
   * The latest activity of the command on the target host that this row shows. null in the summary row of the whole
   * command.
   */
  readonly host: HostActivity | null;
}

export const runsView: TopView = {
  name: 'runs',
  description: 'per-host progress of apply, maintain, play and similar commands on this machine',
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const row = buildRows(context).find((candidate) => candidate.key === key);
    if (row === undefined) return null;
    const events = row.run.events.filter(({ host }) => row.host === null || host === row.host.host);
    const facts = events
      .slice(-100)
      .map(({ at, host, what }): [string, string] => [formatTime(at), host === null ? what : `${host}: ${what}`]);
    return { ...NO_TARGET, facts: [['Run', `lvsctl ${row.run.command}`], ...facts] };
  },
  drillDownView: null,
};

function buildRows({ runs }: ViewContext): Row[] {
  return runs.flatMap((run) => [
    { key: run.id, run, host: null },
    ...getLatestHostActivity(run.events).map((host) => ({ key: `${run.id} ${host.host}`, run, host })),
  ]);
}

function buildTable(context: ViewContext): TableDefinition<Row> {
  const { symbols } = context;
  const formatState = ({ run, host }: Row): string => {
    if (host === null) return run.isRunning ? 'running' : 'ended';
    return getHostStateCell(host.finish, run.isRunning, symbols).text;
  };
  const getStartTime = ({ run }: Row): number => Number(run.id.split('-')[0]);
  return {
    columns: [
      { title: 'Run', text: ({ run, host }) => (host === null ? `lvsctl ${run.command}` : `  ${host.host}`) },
      {
        title: 'State',
        text: formatState,
        tone: (row) => (row.host?.finish === 'bad' ? 'bad' : row.host === null ? 'strong' : 'plain'),
      },
      {
        title: 'Time (UTC)',
        dropOrder: 2,
        text: (row) => (row.host === null ? formatDateTime(getStartTime(row)) : formatTime(row.host.at)),
        value: getStartTime,
      },
      {
        title: 'Activity',
        isWide: true,
        text: ({ run, host }) => host?.what ?? run.events.findLast((event) => event.host === null)?.what ?? '',
      },
    ],
    rows: buildRows(context),
    getKey: ({ key }) => key,
    isChild: ({ host }) => host !== null,
    caption: 'Runs on this machine',
    empty: 'no runs on this machine yet',
  };
}
