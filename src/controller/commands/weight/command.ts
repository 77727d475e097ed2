/** `lvsctl weight`: overrides the weight of realservers on every director, or resets it to that in the topology. */

import { Command, Option } from 'commander';
import { hasCapability } from '../../../model/status/capabilities.ts';
import { formatWeightReason } from '../../../model/status/drain.ts';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { computeEndTime } from '../../reach/director-broadcast.ts';
import { resetWeights, setShares, setWeights, type WeightResult } from '../../steps/drain/set-weights.ts';
import { findShiftObjections } from '../../steps/drain/share-plan.ts';
import {
  findSchedulerWarnings,
  findWeightChangeObjections,
  selectResetTargets,
} from '../../steps/drain/weight-plan.ts';
import { type DirectorSession, withDirectorAgents, withDirectors } from '../context/director-session.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';
import { collectRepeated } from '../context/shared-options.ts';
import { parseTimedChange, type TimedChange, type TimedChangeOptions } from '../context/timed-change-options.ts';
import { createYesOption } from '../context/yes-option.ts';
import { printWeightChange } from './render.ts';
import { requireUndrained } from './require-undrained.ts';
import { planResets, printShares, shiftShares } from './shift-shares.ts';

interface WeightOptions extends ClusterOptions, TimedChangeOptions {
  readonly service?: string[];
  readonly reset?: boolean;
  readonly force?: boolean;
}

/** The highest weight that ipvsadm and the agent accept. */
const MAX_WEIGHT = 65_535;

const EXAMPLES = `
RS is a realserver, a group, or a pattern such as 'web*'. The weight is a whole number from 0 to ${MAX_WEIGHT}. It replaces
the weight from the topology on every director, and survives \`lvsctl apply\`, agent restarts, reboots and failovers.
Existing connections continue. A realserver that fails its health checks still gets no traffic.

A percentage sets the share of one group in the key \`shares\`. The other groups divide the rest in their present ratio.
--reset with such a group also returns to the shares in the topology.

Without --force, the change is refused if a service would lose its quorum, or if its scheduler would reject clients at
weight 0. The weight of a drained realserver cannot be set, and --reset does not end a drain. weight takes no lock.

Examples:
  lvsctl weight web1 5                     set the weight in all services of web1
  lvsctl weight web1 1 --service http --for 1h --reason canary
  lvsctl weight web1 web2 0                send no new connections to web1 and web2
  lvsctl weight green 10%                  send a tenth of the new connections to the group green
  lvsctl weight web1 --reset               return to the weight in the topology

Exit codes:
  0  every director has applied the change
  2  a director failed, or its agent is too old for --for
  3  refused by a safety check
  4  a director is unreachable; the others have applied the change
  5  unknown name, or invalid weight or option
  7  host key or authentication refused`;

export function weightCommand(): Command {
  return new Command('weight')
    .description('Overrides the weight of realservers, or the share of a group, until you reset it.')
    .usage('[options] <rs...> <weight>|<share>%|--reset')
    .argument('<rs...>', 'the realservers (names, groups, or patterns), followed by the new weight')
    .option(
      '--service <name>',
      'change the weight only in this service (repeat the option for several services)',
      collectRepeated,
    )
    .option('--for <duration>', 'return to the weight in the topology automatically after this time')
    .option('--reason <text>', 'the reason for the change, which `lvsctl status` shows')
    .addOption(new Option('--reset', 'return to the weight in the topology').conflicts(['for', 'reason']))
    .option('--force', 'change the weight even if a service would lose its quorum or reject clients')
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (words: string[], _options, command: Command) => {
      process.exitCode = await run(words, command.optsWithGlobals<WeightOptions>());
    });
}

async function run(words: readonly string[], options: WeightOptions): Promise<number> {
  const output = createOutput(options);
  if (!options.reset && words.at(-1)?.endsWith('%')) return await runShift(words, options);
  const weight = options.reset ? null : requireWeight(words);
  const names = weight === null ? words : words.slice(0, -1);
  const change = parseTimedChange(options);
  const request = { verb: 'change the weight', names, services: options.service ?? null } as const;
  return await withDirectors(options, request, async (session) => {
    const { config, subjects, states, absent } = session;
    if (weight !== null) requireUndrained(states, subjects);
    const resets = weight === null ? planResets(states, { groups: names, services: request.services }) : [];
    const objections = [
      ...findWeightChangeObjections(config, states, subjects, weight),
      ...findShiftObjections(config, states, resets),
    ];
    if (objections.length > 0 && !options.force)
      throw new Failure(EXIT.policy, `no weight was changed: ${objections.join('; ')}`, [
        'use --force to change the weight anyway',
      ]);
    const until = computeEndTime(states, change.forMs);
    const shifted = resets.length === 0 ? undefined : await setShares(session.agents, resets, null);
    const result = await execute(session, weight, change, until);
    const failures = [...absent, ...(shifted?.failures.length ? shifted : result).failures];
    const shares = shifted && printShares(output, resets, shifted);
    const warnings = [...objections, ...findSchedulerWarnings(config, subjects, weight ?? 0), ...result.warnings];
    return printWeightChange(output, session, { weight, until, shares }, { ...result, failures, warnings });
  });
}

async function runShift(words: readonly string[], options: WeightOptions): Promise<number> {
  const [group = '', text = ''] = words;
  const percent = Number(/^(\d{1,3})%$/.exec(text)?.[1]);
  if (words.length !== 2 || !(percent <= 100))
    throw new Failure(EXIT.badInput, 'expected one group and a whole percentage from 0% to 100%', [
      'example: lvsctl weight green 10%',
    ]);
  const request = {
    ...parseTimedChange(options),
    group,
    percent,
    services: options.service ?? null,
    isForced: options.force ?? false,
  };
  const cluster = await openCluster(options, { needsSecrets: false });
  return await withDirectorAgents(cluster, { verb: 'shift the traffic', ctl: null }, (directors) =>
    shiftShares(directors, request, createOutput(options)),
  );
}

function execute(
  { agents, states, subjects }: DirectorSession,
  weight: number | null,
  { reason }: TimedChange,
  until: number | null,
): Promise<WeightResult> {
  if (weight === null) return resetWeights(agents, selectResetTargets(states, subjects));
  if (until !== null && !states.some((state) => hasCapability(state, 'timed_weight'))) {
    const agentList = states.map(({ director, version }) => `${director} (lvs-agent ${version})`).join(' and ');
    throw new Failure(EXIT.failed, `no weight was changed: --for needs a newer agent than that on ${agentList}`, [
      'run lvsctl apply to upgrade the agents',
    ]);
  }
  return setWeights(agents, subjects, {
    weight,
    owner: getOperatorId(),
    reason: formatWeightReason(weight, reason),
    until,
  });
}

function requireWeight(words: readonly string[]): number {
  const text = words.at(-1) ?? '';
  const usage = ['run lvsctl weight REALSERVER WEIGHT, or lvsctl weight REALSERVER --reset'];
  if (words.length < 2) throw new Failure(EXIT.badInput, 'expected a realserver and a weight', usage);
  if (/^\d+$/.test(text) && Number(text) <= MAX_WEIGHT) return Number(text);
  throw new Failure(EXIT.badInput, `invalid weight ${text}: expected a whole number from 0 to ${MAX_WEIGHT}`, usage);
}
