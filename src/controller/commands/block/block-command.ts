/** `lvsctl block`: makes every director drop the packets that a client sends to the balanced services. */
import { Command, Option } from 'commander';
import { findBlockLimitProblem, MAX_BLOCKS } from '../../../model/config/block-policy.ts';
import { formatClientNetwork } from '../../../model/config/client-network.ts';
import { toSingleLine } from '../../../model/single-line-text.ts';
import type { ClusterBlock } from '../../../model/status/block-state.ts';
import { buildBlockRows, collectBlocks } from '../../../model/status/blocks.ts';
import { formatUtcTime } from '../../../model/status/drain.ts';
import { blockClients } from '../../jobs/block/block-clients.ts';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { finishCommand } from '../../output/command-result.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { formatTable } from '../../output/table.ts';
import { computeEndTime } from '../../reach/director-broadcast.ts';
import { type DirectorAgents, withDirectorAgents } from '../context/director-session.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';
import { parseTimedChange, type TimedChangeOptions } from '../context/timed-change-options.ts';
import { createYesOption } from '../context/yes-option.ts';
import { buildDirectorResults, formatPartialScope, listDirectorProblems } from '../drain/render.ts';
import { checkNetworks, requireNetworks } from './networks.ts';

interface BlockOptions extends ClusterOptions, TimedChangeOptions {
  readonly force?: boolean;
  readonly list?: boolean;
}

const EXAMPLES = `
Every director drops the packets that the client sends to a balanced service, including those of open connections.
Other traffic, such as SSH to a director, VRRP and health checks, is not affected. A block survives agent restarts,
reboots and failovers. A director that is down receives it from its peers when it returns.

Without --force, block refuses a network that contains an address of the cluster, or that is larger than a /16 (IPv4)
or a /32 (IPv6). The addresses of the directors are never blocked. There can be ${MAX_BLOCKS} blocks. block takes no lock.

Examples:
  lvsctl block 203.0.113.7 --for 1h --reason 'login attempts'
  lvsctl block 198.51.100.0/24 2001:db8:bad::/48     block until \`lvsctl unblock\`
  lvsctl block --list                                show all blocks
  lvsctl unblock 203.0.113.7

Exit codes:
  0  the rule is in the kernel of every director
  2  a director failed, or its agent is too old
  3  refused by a safety check
  4  a director is unreachable; the others have applied the block
  5  invalid address or option
  7  host key or authentication refused`;

export function blockCommand(): Command {
  return new Command('block')
    .description('Blocks client addresses or networks from all balanced services, on every director.')
    .argument('[address...]', 'the IPv4 or IPv6 addresses to block, each with an optional /PREFIX')
    .option('--for <duration>', 'remove the block automatically after this time')
    .option('--reason <text>', 'the reason for the block, which `lvsctl status` shows')
    .option('--force', 'block a large network, or one that contains addresses of the cluster')
    .addOption(new Option('--list', 'list the blocks and change nothing').conflicts(['for', 'reason', 'force']))
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (texts: string[], _options, command: Command) => {
      const options = command.optsWithGlobals<BlockOptions>();
      process.exitCode = await (options.list ? list(texts, options) : block(texts, options));
    });
}

async function block(texts: readonly string[], options: BlockOptions): Promise<number> {
  const output = createOutput(options);
  if (texts.length === 0)
    throw new Failure(EXIT.badInput, 'missing the address to block', ['to show the blocks, run lvsctl block --list']);
  const parsed = requireNetworks(texts, output);
  const networks = parsed.map(formatClientNetwork);
  const { forMs, reason } = parseTimedChange(options);
  const force = options.force ?? false;
  const cluster = await openCluster(options, { needsSecrets: false });
  const cautions = checkNetworks(cluster.config, parsed, force);
  return await withDirectorAgents(cluster, { verb: 'block', ctl: 'block ADDRESS' }, async (session) => {
    const { config, states, absent } = session;
    const before = collectBlocks(states);
    const limitProblem = findBlockLimitProblem(
      before.map(({ network }) => network),
      networks,
    );
    if (limitProblem !== null) throw new Failure(EXIT.policy, `nothing was blocked: ${limitProblem}`);
    const until = computeEndTime(states, forMs);
    const result = await blockClients(session, { networks, owner: getOperatorId(), reason, until, force });
    const failures = [...absent, ...result.failures];
    const isChanged = result.confirmed.length > 0;
    const replaced = isChanged ? before.filter(({ network }) => networks.includes(network)) : [];
    const warnings = [...cautions, ...replaced.flatMap((old) => describeShortening(old, until)), ...result.warnings];
    for (const warning of warnings) output.warn(warning);
    const end = until === null ? 'until you unblock it' : `until ${formatUtcTime(until)} UTC`;
    const scope = formatPartialScope(result.confirmed, failures) ?? ' on all directors';
    if (isChanged) for (const network of networks) output.text(`${network} is blocked${scope}, ${end}`);
    return finishCommand(output, listDirectorProblems(failures, result.confirmed, 'block', 'block ADDRESS'), {
      schema: 1,
      cluster: config.cluster,
      blocks: collectBlocks(result.confirmed).filter(({ network }) => networks.includes(network)),
      directors: buildDirectorResults(states, failures),
      warnings,
    });
  });
}

function describeShortening({ network, owner, until: before }: ClusterBlock, until: number | null): string[] {
  if (until === null || (before !== null && before <= until)) return [];
  const end = before === null ? 'had no end' : `lasted until ${formatUtcTime(before)} UTC`;
  return [`this replaces the block of ${network} by ${owner}, which ${end}`];
}

async function list(texts: readonly string[], options: BlockOptions): Promise<number> {
  const output = createOutput(options);
  if (texts.length > 0) throw new Failure(EXIT.badInput, '--list takes no address');
  const cluster = await openCluster(options, { isReadOnly: true, needsSecrets: false });
  return await withDirectorAgents(cluster, { verb: 'list the blocks', ctl: 'blocks' }, async (session) =>
    printList(session, output),
  );
}

function printList({ config, states, absent }: DirectorAgents, output: Output): number {
  const blocks = collectBlocks(states);
  const rows = buildBlockRows(blocks, config.directors.length).map((row) => row.map(toSingleLine));
  const warnings = states.flatMap(({ director, blocks: own }) =>
    own?.error == null ? [] : `the firewall rules on ${director} do not match the blocks: ${own.error}`,
  );
  const none = `no client is blocked${absent.length > 0 ? ' on the directors that responded' : ''}`;
  output.text(blocks.length > 0 ? formatTable(rows) : none);
  for (const warning of warnings) output.warn(warning);
  const directors = buildDirectorResults(states, absent);
  return finishCommand(output, absent, { schema: 1, cluster: config.cluster, blocks, directors, warnings });
}
