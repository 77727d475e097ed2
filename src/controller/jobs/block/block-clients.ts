/** Adds and removes blocks on all directors in parallel, and confirms that every kernel has the rules. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { DirectorBroadcast, type DirectorFailure } from '../../reach/director-broadcast.ts';
import { createHostFailure } from '../../reach/host-failure.ts';
import { SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';

export interface BlockDirectors {
  /** The states of the directors that responded. */
  readonly states: readonly AgentState[];
  readonly agents: ReadonlyMap<string, DirectorAgent>;
}

export interface BlockBody {
  /** Each network in canonical form. */
  readonly networks: readonly string[];
  readonly owner: string;
  readonly reason: string | null;
  /** When the blocks end, in epoch ms by the directors' clocks. */
  readonly until: number | null;
  readonly force: boolean;
}

export interface BlockResult {
  /** The new states of the directors whose kernels have the change. */
  readonly confirmed: readonly AgentState[];
  readonly failures: readonly DirectorFailure[];
  readonly warnings: readonly string[];
}

/** Failures of directors are returned, not thrown. A director whose agent cannot block clients is a failure. */
export async function blockClients(directors: BlockDirectors, body: BlockBody): Promise<BlockResult> {
  const result = await change(directors, '/v1/block', body, (state) => {
    const hasExpired = body.until !== null && body.until <= state.at;
    const missing = hasExpired ? [] : body.networks.filter((network) => !hasBlock(state, network));
    return missing.length === 0 ? null : `the agent does not list ${missing.join(', ')} as blocked`;
  });
  const tooOld = directors.states
    .filter(({ blocks }) => blocks === undefined)
    .map(({ director, version }) => ({
      ...createHostFailure(director, `lvs-agent ${version} cannot block clients`, [
        `run lvsctl apply to upgrade the agent; ${director} then gets the existing blocks from its peers`,
      ]),
      knows: false,
      isUnsupported: true,
    }));
  return { ...result, failures: [...tooOld, ...result.failures] };
}

/** Failures of directors are returned, not thrown. An agent that cannot block clients has nothing to remove. */
export function unblockClients(
  directors: BlockDirectors,
  body: Pick<BlockBody, 'networks' | 'owner'>,
): Promise<BlockResult> {
  return change(directors, '/v1/unblock', body, (state) => {
    const left = body.networks.filter((network) => hasBlock(state, network));
    return left.length === 0 ? null : `the agent still lists ${left.join(', ')} as blocked`;
  });
}

async function change(
  { states, agents }: BlockDirectors,
  path: string,
  body: object,
  findProblem: (state: AgentState) => string | null,
): Promise<BlockResult> {
  const capable = [...agents].filter(([name]) => states.some(({ director, blocks }) => director === name && blocks));
  const broadcast = new DirectorBroadcast(new Map(capable), SYSTEM_POLL_CLOCK);
  await broadcast.send(path, [body]);
  const confirmed = await broadcast.confirm((state) => findProblem(state) ?? findRuleProblem(state));
  const warnings = confirmed.flatMap(({ director, blocks }) =>
    blocks?.writeError == null
      ? []
      : `${director} cannot save its blocks (${blocks.writeError}). The change is in effect, but only in memory. Free disk space on ${director} before its agent restarts; the agent then saves the change`,
  );
  return { confirmed, failures: broadcast.failures.map(addFirewallHint), warnings };
}

function hasBlock({ blocks }: AgentState, network: string): boolean {
  return blocks?.entries.some((entry) => entry.network === network) ?? false;
}

function findRuleProblem({ blocks }: AgentState): string | null {
  return blocks?.inSync ? null : (blocks?.error ?? 'the firewall rules are not updated yet');
}

/** The agent falls back to iptables-legacy if `nft` does not work, and chooses only once. */
function addFirewallHint(failure: DirectorFailure): DirectorFailure {
  if (!failure.message.includes('ENOENT')) return failure;
  const hint = `install the package nftables on ${failure.host}, and run there: systemctl restart lvs-agent`;
  return { ...failure, hints: [...failure.hints, hint] };
}
