/**
 * View 7 of `lvsctl top`: the progress, per target host, of commands such as `lvsctl apply` and `lvsctl maintain`.
 */

import {
  getHostStateCell,
  getLatestHostActivity,
  getStartTime,
  type HostActivity,
  type KnownRun,
} from '../data/command-progress-per-host.ts';
import { getClusterTime } from '../data/live-cluster-state.ts';
import { createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { formatEventTime, formatTime } from '../layout/value-format.ts';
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
  description: 'progress of apply and maintain from any machine, and of other commands on this one',
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const row = buildRows(context).find((candidate) => candidate.key === key);
    if (row === undefined) return null;
    const events = row.run.events.filter(({ host }) => row.host === null || host === row.host.host);
    const facts = events
      .slice(-100)
      .map(({ at, host, what }): [string, string] => [formatTime(at), host === null ? what : `${host}: ${what}`]);
    const { id, command, who, state } = row.run;
    const stop = `after the current batch or host: run kill -INT ${id.split('-')[1]} as ${who}`;
    const head: [string, string][] = [
      ['Run', `lvsctl ${command}`],
      ['Started by', who],
    ];
    const host = row.host?.host ?? null;
    const isDirector = context.cluster.directors.some(({ name }) => name === host);
    return {
      ...NO_TARGET,
      ...(isDirector ? { director: host } : { realserver: host }),
      facts: [...head, ...(state === 'running' ? [['To stop it', stop] as const] : []), ...facts],
    };
  },
  annex: (context, key) => {
    const row = buildRows(context).find((candidate) => candidate.key === key);
    const text = row && getActivity(row);
    return text ? [row.host === null ? 'Last message of the run' : `Last message about ${row.host.host}`, text] : [];
  },
  operationHints: [],
  drillDownView: null,
};

function buildRows({ runs }: ViewContext): Row[] {
  return runs.flatMap((run) => [
    { key: run.id, run, host: null },
    ...getLatestHostActivity(run.events).map((host) => ({ key: `${run.id} ${host.host}`, run, host })),
  ]);
}

function getActivity({ run, host }: Row): string {
  if (host !== null) return host.what;
  if (run.state === 'silent') return 'the command has died, or no longer reaches the directors';
  return run.events.findLast((event) => event.host === null)?.what ?? '';
}

function buildTable(context: ViewContext): TableDefinition<Row> {
  const { symbols } = context;
  const formatState = ({ run, host }: Row): string => {
    if (host !== null) return getHostStateCell(host.finish, run.state === 'running', symbols).text;
    const labels = {
      running: 'running',
      ended: 'ended',
      failed: `${symbols.fault} failed`,
      silent: `${symbols.unknown} silent`,
    };
    return labels[run.state];
  };
  return {
    columns: [
      { title: 'Run', text: ({ run, host }) => (host === null ? `lvsctl ${run.command}` : `  ${host.host}`) },
      {
        title: 'State',
        text: formatState,
        tone: ({ run, host }) =>
          (host ? host.finish === 'bad' : run.state === 'failed') ? 'bad' : host ? 'plain' : 'strong',
      },
      {
        title: 'Time (UTC)',
        dropOrder: 2,
        text: ({ run, host }) => formatEventTime(host?.at ?? getStartTime(run), getClusterTime(context.cluster)),
        value: ({ run }) => getStartTime(run),
      },
      {
        title: 'Activity',
        isWide: true,
        text: (row) => (row.host === null ? `by ${row.run.who}` : row.host.what),
      },
    ],
    rows: buildRows(context),
    getKey: ({ key }) => key,
    isChild: ({ host }) => host !== null,
    caption: 'Runs',
    empty: 'no runs yet',
  };
}
