/** The dialogs that confirm an operation. Their refusals and warnings come from the command's plan. Does no I/O. */

import { listFirst } from '../../../model/repeated-lines.ts';
import { countConnections } from '../../../model/status/drain.ts';
import { formatConnectionCounts, listCurrentStates, toDirectorViews } from '../data/live-cluster-state.ts';
import type { Choice, ClusterOperation, Dialog, OperationPlan } from './cluster-operation.ts';
import type { Model } from './screen-model.ts';

export interface Offer extends Choice {
  readonly operation: ClusterOperation;
}

/** The longest list of one kind in a dialog, so that the other kinds are visible too. */
export const MAX_LINES = 4;

/**
 * Offers the choices that their command would not refuse. A line that applies to only some of them names those.
 * @param explanation - the lines that do not depend on the choice
 */
export function createDialog(
  model: Model,
  title: string,
  offers: readonly Offer[],
  explanation: readonly string[],
): Dialog {
  const views = toDirectorViews(model.cluster, model.nowMs, model.ui.everyMs);
  const planned = offers.map((offer) => ({ offer, plan: model.plan(views, offer.operation) }));
  const accepted = planned.filter(({ plan }) => !plan.refusals?.length);
  const list = (some: typeof planned, part: keyof OperationPlan, prefix: string): string[] => {
    const all = some.flatMap(({ offer, plan }) => (plan[part] ?? []).map((text) => ({ text, label: offer.label })));
    const lines = [...Map.groupBy(all, ({ text }) => text)].map(([text, same]) => {
      const labels = same.length >= some.length ? '' : `[${same.map(({ label }) => label).join('] [')}] `;
      return `${prefix}${labels}${text}`;
    });
    return lines.length > MAX_LINES ? [...lines.slice(0, MAX_LINES), `and ${lines.length - MAX_LINES} more`] : lines;
  };
  const lines = [
    ...list(planned, 'refusals', 'Refused: '),
    ...list(accepted, 'warnings', 'Warning: '),
    ...list(accepted, 'steps', ''),
    ...(accepted.length > 0 ? explanation : []),
  ];
  const choices = [{ label: 'Cancel', operation: null }, ...accepted.map(({ offer }) => offer)];
  return { title, lines, choices, chosen: 0 };
}

export interface RealserverSelection {
  readonly realservers: readonly string[];
  /** The service to which the selected rows belong. null if they belong to several services. */
  readonly service: string | null;
}

export function createDrainDialog(
  model: Model,
  kind: 'drain' | 'undrain',
  { realservers, service }: RealserverSelection,
): Dialog {
  const verb = kind === 'drain' ? 'Drain' : 'Undrain';
  const offers = [...new Set([null, service])].map((scope) => ({
    label: `${verb} in ${scope === null ? 'all services' : `${scope} only`}`,
    operation: { kind, realservers, service: scope },
  }));
  return createDialog(model, `${verb} ${realservers.join(', ')}?`, offers, [
    ...formatConnectionLines(model, realservers),
    '',
    kind === 'drain'
      ? 'Sets weight 0 on every director until undrain. Existing connections continue; no new ones are sent.'
      : 'Restores the weight on every director. Traffic resumes if the health checks pass.',
  ]);
}

const WEIGHT_DURATIONS = ['10m', '1h'];

export function createWeightDialog(
  model: Model,
  { realservers, service }: RealserverSelection,
  weight: number,
): Dialog | null {
  if (service === null || realservers.length === 0) return null;
  const offers = [null, ...WEIGHT_DURATIONS].map(
    (duration): Offer => ({
      label: duration === null ? `Set weight ${weight}` : `For ${duration} only`,
      operation: { kind: 'weight', realservers, service, weight, duration },
    }),
  );
  return createDialog(model, `Set the weight of ${realservers.join(', ')} to ${weight} in ${service}?`, offers, [
    ...formatConnectionLines(model, realservers),
    '',
    'Overrides the configured weight on every director. The overrides view (8) can remove it again.',
  ]);
}

export function createFailoverDialog(model: Model, instance: string): Dialog {
  const offer: Offer = { label: 'Fail over', operation: { kind: 'failover', instance } };
  return createDialog(model, `Fail over ${instance} to another director?`, [offer], []);
}

/** With fewer hosts, a quarter is one host. */
const MIN_HOSTS_FOR_QUARTERS = 8;

export function createMaintenanceDialog(model: Model, hosts: readonly string[], command: string): Dialog {
  const offer = (label: string, serial: string): Offer => ({
    label,
    operation: { kind: 'maintain', hosts, command, serial },
  });
  const quarters = hosts.length < MIN_HOSTS_FOR_QUARTERS ? [] : [offer('One, then 25% at a time', '1,25%')];
  return createDialog(
    model,
    `Maintain ${listFirst(hosts, MIN_HOSTS_FOR_QUARTERS)}?`,
    [offer('One at a time', '1'), ...quarters],
    [
      `command, as root: ${command}`,
      '',
      'Each batch leaves service, runs the command, and returns when it is healthy. ' +
        'The run stops at the first failure. It goes on if you close top.',
    ],
  );
}

/** Connection sync copies the entries to all directors, so the largest count is the total. */
function formatConnectionLines({ cluster, nowMs, ui }: Model, realservers: readonly string[]): string[] {
  const states = listCurrentStates(cluster, nowMs, ui.everyMs);
  return realservers.slice(0, MAX_LINES).map((realserver) => {
    const [most] = states
      .map((state) =>
        countConnections(
          state,
          realserver,
          state.ipvs.services.flatMap(({ name }) => name ?? []),
        ),
      )
      .toSorted((a, b) => b.active - a.active || b.inactive - a.inactive);
    return `${realserver}: ${most === undefined ? 'no data' : formatConnectionCounts(most)}`;
  });
}
