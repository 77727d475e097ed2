/** Builds the details of a row in the services and rates views. */
import { FORWARD_LABELS, formatServiceLine } from '../../../model/status/status-tables.ts';
import { findActiveDrain, findChecks } from '../data/health.ts';
import { buildTableRows, type DirectorService, getRowKey, type TableRow } from '../data/ipvs-rows.ts';
import { formatAge, formatDateTime } from '../layout/value-format.ts';
import { NO_TARGET, type RowDetails, type ViewContext } from './view.ts';

export function getIpvsRowDetails(context: ViewContext, key: string): RowDetails | null {
  const row = buildTableRows(context).find((tableRow) => getRowKey(tableRow) === key);
  if (row === undefined) return null;
  const realserver = row.kind === 'destination' ? row.destination.name : null;
  const facts = [
    ...describeService(row),
    ...row.all.flatMap((entry) => (entry === undefined ? [] : describeOnDirector(entry, row))),
  ];
  return { ...NO_TARGET, service: row.shown.service.name, realserver, facts };
}

function describeService(row: TableRow): [string, string][] {
  const { service } = row.shown;
  return [
    ['Service', service.name ?? 'not in the topology'],
    ['Listener', formatServiceLine(service)],
    ...(row.kind === 'destination'
      ? [
          ['Realserver', row.destination.name ?? 'not in the topology'] as [string, string],
          [
            'Address',
            `${row.destination.address} port ${row.destination.port}, ${FORWARD_LABELS[row.destination.forward]}`,
          ] as [string, string],
        ]
      : []),
  ];
}

function describeOnDirector({ director, service }: DirectorService, row: TableRow): [string, string][] {
  const { name, state } = director;
  if (state === null) return [];
  if (row.kind === 'service') {
    const policy = state.policies?.find((candidate) => candidate.name === service.name);
    const quorum =
      policy && `quorum ${policy.quorum.state}: weight ${policy.quorum.alive}, ${policy.quorum.needed} needed`;
    const served = service.destinations.filter(({ weight }) => weight > 0).length;
    return [
      [
        name,
        [`${served} of ${service.destinations.length} realservers have a weight above 0`, quorum]
          .filter(Boolean)
          .join('; '),
      ],
    ];
  }
  const { address, port, name: realserver } = row.destination;
  const one = service.destinations.find((each) => each.address === address && each.port === port);
  if (one === undefined) return [[name, 'not in the IPVS table']];
  const drained = findActiveDrain(state, service.name, realserver);
  return [
    [
      name,
      `weight ${one.weight}, ${one.active} active, ${one.inactive} inactive, ${one.persistent} persistent, ${one.connections} total`,
    ],
    ['', `InPkts ${one.inPackets}, OutPkts ${one.outPackets}, InBytes ${one.inBytes}, OutBytes ${one.outBytes}`],
    ...(drained === undefined
      ? []
      : [
          [
            '',
            `drained since ${formatDateTime(drained.since)} UTC by ${drained.owner}${drained.reason === null ? '' : `: ${drained.reason}`}`,
          ] as [string, string],
        ]),
    ...findChecks(state, service.name, realserver).map(({ check, verdict, since, lastError }): [string, string] => [
      '',
      `${check}: ${verdict} for ${formatAge(state.at - since)}${lastError === null ? '' : `, last error: ${lastError}`}`,
    ]),
  ];
}
