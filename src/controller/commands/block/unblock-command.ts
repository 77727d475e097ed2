/** `lvsctl unblock`: removes blocks on every director. */
import { Command } from 'commander';
import { containsNetwork, formatClientNetwork, parseClientNetwork } from '../../../model/config/client-network.ts';
import { collectBlocks } from '../../../model/status/blocks.ts';
import { unblockClients } from '../../jobs/block/block-clients.ts';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { type CommandProblem, finishCommand } from '../../output/command-result.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { withDirectorAgents } from '../context/director-session.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';
import { createYesOption } from '../context/yes-option.ts';
import { buildDirectorResults, formatPartialScope, listDirectorProblems } from '../drain/render.ts';
import { requireNetworks } from './networks.ts';

interface UnblockOptions extends ClusterOptions {
  readonly all?: boolean;
}

interface Unblocked {
  readonly network: string;
  readonly wasBlocked: boolean;
  /** The remaining blocks that contain the network. */
  readonly coveredBy: readonly string[];
  /** The remaining blocks that lie within the network. */
  readonly contains: readonly string[];
}

const EXAMPLES = `
Name each block as \`lvsctl block --list\` shows it. The command removes it on every director, no matter who created it.
A director that is down receives the change from its peers when it returns. unblock takes no lock.

Examples:
  lvsctl unblock 203.0.113.7
  lvsctl unblock 198.51.100.0/24 2001:db8:bad::/48
  lvsctl unblock --all

Exit codes:
  0  success, or the address was not blocked
  2  a director failed
  3  other blocks still apply to the address or network
  4  a director is unreachable; the others have applied the unblock
  5  invalid address or option
  7  host key or authentication refused`;

export function unblockCommand(): Command {
  return new Command('unblock')
    .description('Removes the blocks of client addresses or networks on every director.')
    .argument('[address...]', 'the blocked addresses, each with its /PREFIX if it has one')
    .option('--all', 'remove every block')
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (texts: string[], _options, command: Command) => {
      process.exitCode = await unblock(texts, command.optsWithGlobals<UnblockOptions>());
    });
}

async function unblock(texts: readonly string[], options: UnblockOptions): Promise<number> {
  const output = createOutput(options);
  const { all = false } = options;
  if (all === texts.length > 0)
    throw new Failure(EXIT.badInput, 'expected either the addresses to unblock or --all', [
      'to show the blocks, run lvsctl block --list',
    ]);
  const named = requireNetworks(texts, output).map(formatClientNetwork);
  const cluster = await openCluster(options, { needsSecrets: false });
  return await withDirectorAgents(cluster, { verb: 'unblock', ctl: 'unblock ADDRESS' }, async (session) => {
    const { config, states, absent } = session;
    const before = collectBlocks(states).map(({ network }) => network);
    const networks = all ? before : named;
    const result =
      networks.length === 0
        ? { confirmed: states, failures: [], warnings: [] }
        : await unblockClients(session, { networks, owner: getOperatorId() });
    const failures = [...absent, ...result.failures];
    const unblocked = classify(networks, before);
    const scope = formatPartialScope(result.confirmed, failures) ?? '';
    const isKnown = result.confirmed.length > 0 || failures.length === 0;
    if (isKnown && unblocked.length === 0) output.text(`no client is blocked${scope}`);
    const problems = isKnown ? unblocked.flatMap((item) => report(item, scope, output)) : [];
    for (const warning of result.warnings) output.warn(warning);
    problems.push(...listDirectorProblems(failures, result.confirmed, 'unblock', 'unblock ADDRESS'));
    const directors = buildDirectorResults(states, failures);
    return finishCommand(output, problems, {
      schema: 1,
      cluster: config.cluster,
      networks: unblocked,
      directors,
      warnings: result.warnings,
    });
  });
}

function classify(networks: readonly string[], before: readonly string[]): Unblocked[] {
  const remaining = before.flatMap((text) => (networks.includes(text) ? [] : (parseClientNetwork(text) ?? [])));
  return networks
    .flatMap((text) => parseClientNetwork(text) ?? [])
    .map((own) => ({
      network: formatClientNetwork(own),
      wasBlocked: before.includes(formatClientNetwork(own)),
      coveredBy: remaining.filter((other) => containsNetwork(other, own)).map(formatClientNetwork),
      contains: remaining.filter((other) => containsNetwork(own, other)).map(formatClientNetwork),
    }));
}

/** Smaller blocks inside a removed block were set on purpose. If nothing was removed, the user probably meant them. */
function isStillBlocked({ wasBlocked, coveredBy, contains }: Unblocked): boolean {
  return coveredBy.length > 0 || (!wasBlocked && contains.length > 0);
}

/** Prints a success, or returns the problem. */
function report(item: Unblocked, scope: string, output: Output): CommandProblem[] {
  const { network, wasBlocked, coveredBy, contains } = item;
  const others = coveredBy.length > 0 ? coveredBy : contains;
  const problem =
    coveredBy.length > 0
      ? `${network} is still blocked as part of ${coveredBy.join(' and ')}`
      : `these blocks within ${network} remain: ${contains.join(', ')}`;
  if (isStillBlocked(item))
    return [{ kind: 'policy', message: problem, hints: [`run lvsctl unblock ${others.join(' ')}`] }];
  if (others.length > 0) output.warn(problem);
  output.text(`${network} is ${wasBlocked ? 'no longer' : 'not'} blocked${scope}`);
  return [];
}
