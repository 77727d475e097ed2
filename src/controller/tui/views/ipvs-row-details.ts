/** What a row of the table stands for, in the views of services and of rates. */
import { FORWARD, serviceLine } from '../../../model/status/status-tables.ts';
import { checksOf, drainIn } from '../data/health.ts';
import { type Placed, rowKey, type TableRow, tableRows } from '../data/ipvs-rows.ts';
import { ageText, dateText } from '../layout/value-format.ts';
import { NOTHING, type Seen, type Subject } from './view.ts';

export function tableSubject(seen: Seen, key: string): Subject | null {
  const row = tableRows(seen).find((one) => rowKey(one) === key);
  if (row === undefined) return null;
  const realserver = row.kind === 'destination' ? row.destination.name : null;
  const facts = [
    ...serviceFacts(row),
    ...row.all.flatMap((placed) => (placed === undefined ? [] : factsAt(placed, row))),
  ];
  return { ...NOTHING, service: row.shown.service.name, realserver, facts };
}

function serviceFacts(row: TableRow): [string, string][] {
  const { service } = row.shown;
  return [
    ['Service', service.name ?? 'not of this topology'],
    ['Listener', serviceLine(service)],
    ...(row.kind === 'destination'
      ? [
          ['Realserver', row.destination.name ?? 'not of this topology'] as [string, string],
          [
            'Address',
            `${row.destination.address} port ${row.destination.port}, ${FORWARD[row.destination.forward]}`,
          ] as [string, string],
        ]
      : []),
  ];
}

function factsAt({ director, service }: Placed, row: TableRow): [string, string][] {
  const { name, state } = director;
  if (state === null) return [];
  if (row.kind === 'service') {
    const policy = state.policies?.find((one) => one.name === service.name);
    const quorum = policy && `quorum ${policy.quorum.state}: ${policy.quorum.alive} of ${policy.quorum.needed} needed`;
    const served = service.destinations.filter(({ weight }) => weight > 0).length;
    return [
      [
        name,
        [`${served} of ${service.destinations.length} realservers have a weight`, quorum].filter(Boolean).join('; '),
      ],
    ];
  }
  const { address, port, name: realserver } = row.destination;
  const one = service.destinations.find((each) => each.address === address && each.port === port);
  if (one === undefined) return [[name, 'does not have it']];
  const drained = drainIn(state, service.name, realserver);
  return [
    [
      name,
      `weight ${one.weight}, ${one.active} active, ${one.inactive} inactive, ${one.persistent} persistent, ${one.connections} in all`,
    ],
    ['', `InPkts ${one.inPackets}, OutPkts ${one.outPackets}, InBytes ${one.inBytes}, OutBytes ${one.outBytes}`],
    ...(drained === undefined
      ? []
      : [
          [
            '',
            `drained since ${dateText(drained.since)} UTC by ${drained.owner}${drained.reason === null ? '' : `: ${drained.reason}`}`,
          ] as [string, string],
        ]),
    ...checksOf(state, service.name, realserver).map(({ check, verdict, since, lastError }): [string, string] => [
      '',
      `${check}: ${verdict} for ${ageText(state.at - since)}${lastError === null ? '' : `, last error: ${lastError}`}`,
    ]),
  ];
}
