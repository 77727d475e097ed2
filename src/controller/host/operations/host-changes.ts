/**
 * Every operation, in the order in which a host performs them: first what is taken away (VIPs before the sysctls that keep
 * them silent, and both before the file that records them), then what is added (tunnels with their sysctls before VIPs), then what
 * serves.
 */

import type { Command } from '../../transport/shell/command.ts';
import type { Step } from '../../transport/shell/step.ts';
import type { Wanted } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { release } from './agent-release.ts';
import { agent } from './agent-service.ts';
import { hostRoute } from './default-route.ts';
import { firewall } from './firewall.ts';
import { modules } from './kernel-modules.ts';
import { files } from './managed-files.ts';
import type { Change, Context, Operation } from './operation.ts';
import { exchangeKey } from './peer-sync-key.ts';
import { realserverUnit } from './realserver-unit.ts';
import { addVips, removeVips } from './realserver-vips.ts';
import { addReturnRoute, removeReturnRoute } from './return-route.ts';
import { scriptUser } from './script-user.ts';
import { restoreSysctls, setSysctls } from './sysctls.ts';
import { segmentSize } from './tunnel-mss.ts';
import { addTunnels, removeTunnels } from './tunnels.ts';
import { leftHolds } from './vrrp-holds.ts';

const OPERATIONS: readonly Operation[] = [
  removeVips,
  removeTunnels,
  removeReturnRoute,
  hostRoute,
  restoreSysctls,
  segmentSize,
  files,
  modules,
  firewall,
  addTunnels,
  setSysctls,
  addVips,
  addReturnRoute,
  realserverUnit,
  scriptUser,
  release,
  exchangeKey,
  agent,
  leftHolds,
];

export interface Decision {
  readonly changes: readonly Change[];
  /** One a operation that has commands. */
  readonly steps: readonly Step[];
  /** Operation → why it has nothing to do. */
  readonly reasons: Readonly<Record<string, string>>;
}

/** What one operation would do. */
export interface Difference {
  readonly name: string;
  readonly changes: readonly Change[];
  readonly commands: readonly Command[];
}

/** Operation by operation: those that have something to do. */
export function differencesOf(wanted: Wanted, facts: HostFacts, context: Context): Difference[] {
  return OPERATIONS.flatMap(({ name, decide: outcomeOf }) => {
    const outcome = outcomeOf(wanted, facts, context);
    return 'changes' in outcome && outcome.changes.length > 0 ? [{ name, ...outcome }] : [];
  });
}

export function decide(wanted: Wanted, facts: HostFacts, context: Context): Decision {
  const outcomes = OPERATIONS.map((operation) => [operation.name, operation.decide(wanted, facts, context)] as const);
  return {
    changes: outcomes.flatMap(([, outcome]) => ('changes' in outcome ? outcome.changes : [])),
    steps: outcomes.flatMap(([name, outcome]) =>
      'commands' in outcome && outcome.commands.length > 0 ? [{ name, commands: outcome.commands }] : [],
    ),
    reasons: Object.fromEntries(
      outcomes.flatMap(([name, outcome]) => ('nothing' in outcome ? [[name, outcome.nothing]] : [])),
    ),
  };
}
