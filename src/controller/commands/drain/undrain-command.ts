/** `lvsctl undrain`: restores the weight of drained realservers on every director. */

import { Command } from 'commander';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { explainSelfDrainEnd } from '../../../model/status/self-drains.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { finishCommand } from '../../output/command-result.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { classifyUndrainTargets } from '../../steps/drain/drain-plan.ts';
import { undrain } from '../../steps/drain/undrain.ts';
import { withDirectors } from '../context/director-session.ts';
import { collectRepeated } from '../context/shared-options.ts';
import { createYesOption } from '../context/yes-option.ts';
import { buildUndrainDocument, listDirectorProblems, printUndrainResult } from './render.ts';

interface UndrainCommandOptions extends ClusterOptions {
  readonly service?: string[];
}

const EXAMPLES = `
Removes the drain on every director, no matter who created it. The realserver gets traffic again if its health checks
pass. A director that is down receives the undrain from its peers when it returns, even if they never had the drain.
You can also name a realserver that is no longer in the topology. undrain takes no lock.

Examples:
  lvsctl undrain web1                  undrain in all services
  lvsctl undrain web1 --service http   undo \`lvsctl drain web1 --service http\`
  lvsctl undrain 'rack2-*'

Exit codes:
  0  success, or the realserver was not drained
  2  a director failed, or --service was used for a realserver that is drained in all services
  3  refused: the directors know the realserver under another name
  4  a director is unreachable; the others have applied the undrain
  5  unknown name
  7  host key or authentication refused`;

export function undrainCommand(): Command {
  return new Command('undrain')
    .description('Restores the weight of drained realservers on every director.')
    .argument('<rs...>', 'the realservers to return to service: names, groups, or patterns')
    .option(
      '--service <name>',
      'undrain the realservers only in this service (repeat the option for several services)',
      collectRepeated,
    )
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (names: string[], _options, command: Command) => {
      process.exitCode = await run(names, command.optsWithGlobals<UndrainCommandOptions>());
    });
}

async function run(names: readonly string[], options: UndrainCommandOptions): Promise<number> {
  const output = createOutput(options);
  const services = options.service ?? null;
  return await withDirectors(
    options,
    { verb: 'undrain', names, services },
    async ({ config, subjects, states, agents, absent }) => {
      const { drained, idle, whole } = classifyUndrainTargets(states, subjects);
      if (whole.length > 0) throw createFullyDrainedFailure(whole.map(({ realserver }) => realserver));
      const also = absent.length > 0 ? idle : [];
      const result = await undrain({ targets: drained, also, services, directors: agents });
      const failures = [...absent, ...result.failures];
      for (const realserver of result.realservers) printUndrainResult(output, realserver);
      for (const { realserver } of idle) output.text(describeIdle(realserver, states, absent.length > 0));
      for (const warning of result.warnings) output.warn(warning);
      const document = buildUndrainDocument(config.cluster, states, { ...result, failures }, idle);
      return finishCommand(output, listDirectorProblems(failures, states, 'undrain'), document);
    },
  );
}

function describeIdle(realserver: string, states: readonly AgentState[], isPartial: boolean): string {
  const own = states.flatMap(({ selfDrains = [] }) => selfDrains).find((drain) => drain.realserver === realserver);
  if (own) return `${realserver} drains itself, which lvsctl cannot end; ${explainSelfDrainEnd(own)}`;
  return `${realserver} is not drained${isPartial ? ' on the directors that responded' : ''}`;
}

function createFullyDrainedFailure(realservers: readonly string[]): Failure {
  const [first = ''] = realservers;
  return new Failure(
    EXIT.failed,
    `cannot undrain with --service: ${realservers.join(' and ')} ${realservers.length > 1 ? 'are' : 'is'} drained in all services`,
    [
      `run lvsctl undrain ${first}, then lvsctl drain ${first} --service NAME for each service that should stay drained`,
    ],
  );
}
