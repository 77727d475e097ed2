/** Builds the content of the details pane for a row of the services view or the rates view. */

import { formatAge } from '../../../model/status/format-age.ts';
import { formatForwardMethod, formatServiceLine } from '../../../model/status/status-tables.ts';
import { findChecks, findDrain } from '../data/health-labels.ts';
import { buildTableRows, type DirectorService, findTableRow, type TableRow } from '../data/ipvs-rows.ts';
import { formatDateTime } from '../layout/value-format.ts';
import { NO_TARGET, type RowDetails, type ViewContext } from './view-interface.ts';

export function getIpvsRowDetails(context: ViewContext, key: string): RowDetails | null {
  const row = findTableRow(buildTableRows(context), key);
  if (row === undefined) return null;
  const realserver = row.kind === 'destination' ? row.destination.name : null;
  const facts = [
    ...describeService(row),
    ...row.all.flatMap((entry) => (entry === undefined ? [] : describeOnDirector(entry, row))),
  ];
  const director = row.kind === 'service' ? row.shown.director.name : null;
  return { ...NO_TARGET, service: row.shown.service.name, realserver, director, facts };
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
            `${row.destination.address} port ${row.destination.port}, ${formatForwardMethod(row.destination.forward)}`,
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
  const destination = service.destinations.find((other) => other.address === address && other.port === port);
  if (destination === undefined) return [[name, 'not in the IPVS table']];
  const drained = findDrain(state, service.name, realserver);
  return [
    [
      name,
      `weight ${destination.weight}, ${destination.active} active, ${destination.inactive} inactive, ${destination.persistent} persistent, ${destination.connections} total`,
    ],
    [
      '',
      `InPkts ${destination.inPackets}, OutPkts ${destination.outPackets}, InBytes ${destination.inBytes}, OutBytes ${destination.outBytes}`,
    ],
    ...(drained === undefined
      ? []
      : [
          [
            '',
            `drained since ${formatDateTime(drained.since)} UTC by ${drained.owner}${drained.reason === null ? '' : `: ${drained.reason}`}`,
          ] as [string, string],
        ]),
    ...findChecks(state, service.name, realserver, destination.port).map(
      ({ check, verdict, since, lastError }): [string, string] => [
        '',
        `${check}: ${verdict} for ${formatAge(state.at - since)}${lastError === null ? '' : `, last error: ${lastError}`}`,
      ],
    ),
  ];
}
