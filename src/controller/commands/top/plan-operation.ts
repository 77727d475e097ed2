/** Asks the planning code of each command what it would do, for the dialogs of `lvsctl top`. Does no I/O. */
import { parseClientNetwork } from '../../../model/config/client-network.ts';
import type { Config } from '../../../model/config/config.ts';
import { listFirst } from '../../../model/repeated-lines.ts';
import { type DirectorView, isUnread, listReadStates } from '../../../model/status/director-view.ts';
import { previewBatches, selectMaintenanceHosts, sortForMaintenance } from '../../jobs/maintain/batches.ts';
import {
  classifyUndrainTargets,
  findDrainObjections,
  findDrainWarnings,
  findWriterWarnings,
  resolveDrainTargets,
} from '../../steps/drain/drain-plan.ts';
import { findSchedulerWarnings, findWeightChangeObjections } from '../../steps/drain/weight-plan.ts';
import { describeConnections } from '../../steps/failover/connection-caveats.ts';
import { planFailover } from '../../steps/failover/failover-plan.ts';
import { listPreemptionWarnings } from '../../steps/failover/taken-roles.ts';
import { parseSerial } from '../../steps/run/batch-size.ts';
import type { ClusterOperation, OperationPlan } from '../../tui/state/cluster-operation.ts';
import { checkNetworks } from '../block/networks.ts';
import { findUnapplied } from '../maintain/unapplied.ts';
import { requireUndrained } from '../weight/require-undrained.ts';

type Of<Kind extends ClusterOperation['kind']> = ClusterOperation & { readonly kind: Kind };

const MAX_LISTED_BATCHES = 12;

export function planOperation(
  config: Config,
  views: readonly DirectorView[],
  operation: ClusterOperation,
): OperationPlan {
  try {
    if (operation.kind === 'failover') return planHandOver(config, views, operation);
    if (operation.kind === 'maintain') return planMaintenance(config, views, operation);
    const { warnings = [], ...plan } = planOverride(config, views, operation);
    const absent = views
      .filter(isUnread)
      .map(({ director }) => `${director} does not respond, and may miss this change`);
    return { ...plan, warnings: [...warnings, ...absent] };
  } catch (error) {
    // The commands refuse with errors that have hints. Any other error is a bug.
    if (!(error instanceof Error && 'hints' in error)) throw error;
    return { refusals: [error.message] };
  }
}

function planHandOver(config: Config, views: readonly DirectorView[], { instance }: Of<'failover'>): OperationPlan {
  const { moves, notes } = planFailover(config, views, { instance, to: null, back: false });
  const effects = moves.map((move) => describeConnections(config, move));
  return {
    warnings: [...effects.flatMap(({ warnings }) => warnings), ...listPreemptionWarnings(config, views, moves)],
    steps: [
      ...notes,
      ...moves.map(({ instances, from, to }) => `${to} takes ${instances.join(' and ')} over from ${from}`),
      ...effects.flatMap(({ steps }) => steps),
    ],
  };
}

function planMaintenance(config: Config, views: readonly DirectorView[], operation: Of<'maintain'>): OperationPlan {
  const [hosts, states] = [selectMaintenanceHosts(config, operation.hosts, null), listReadStates(views)];
  const unread = views
    .filter(isUnread)
    .map(({ director }) => `maintain needs all directors, and ${director} does not respond`);
  const refusals = unread.length > 0 ? unread : findUnapplied(config, states, hosts, false);
  if (refusals.length > 0) return { refusals };
  const sizes = parseSerial(operation.serial) ?? [];
  const { batches, objections } = previewBatches(config, states, sortForMaintenance(hosts, states), sizes);
  const listed = batches.map((batch, index) => `${index + 1}. ${batch.join(', ')}`);
  return {
    refusals: objections,
    steps: objections.length > 0 ? [] : [`batches: ${listFirst(listed, MAX_LISTED_BATCHES, '; ')}`],
  };
}

function planOverride(
  config: Config,
  views: readonly DirectorView[],
  operation: Exclude<ClusterOperation, Of<'failover' | 'maintain'>>,
): OperationPlan {
  if (operation.kind === 'unblock') return {};
  if (operation.kind === 'block') {
    const networks = operation.clients.flatMap((client) => parseClientNetwork(client) ?? []);
    return { warnings: checkNetworks(config, networks, false) };
  }
  const { kind, realservers, service } = operation;
  const states = listReadStates(views);
  // A realserver that has left the topology can still be undrained.
  const isKnown = (name: string): boolean => config.realservers.some((own) => own.name === name);
  const names = kind === 'undrain' ? realservers.filter(isKnown) : realservers;
  const targets = resolveDrainTargets(config, { names, services: service === null || !names[0] ? null : [service] });
  if (kind === 'drain')
    return {
      refusals: findDrainObjections(config, states, targets),
      warnings: [...findDrainWarnings(config, targets), ...findWriterWarnings(states, targets)],
    };
  if (kind === 'undrain') {
    const { whole, idle } = classifyUndrainTargets(states, targets);
    return {
      refusals: whole.map(({ realserver }) => `${realserver} is drained in all services`),
      warnings: idle.map(({ realserver }) => `${realserver} has no drain or weight that lvsctl has set`),
    };
  }
  const weight = operation.kind === 'weight' ? operation.weight : null;
  if (weight !== null) requireUndrained(states, targets);
  return {
    refusals: findWeightChangeObjections(config, states, targets, weight),
    warnings: findSchedulerWarnings(config, targets, weight ?? 0),
  };
}
