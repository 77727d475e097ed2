/** Tests what a new MASTER does besides IPVS: its notify commands, and the ports of its own programs. */

import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import { listNotifySections } from '../../../model/config/sync-group.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { listCommandsOf } from '../../../model/status/notify-commands.ts';
import type { ListeningSocket } from '../../host/facts/listening-sockets.ts';
import { formatVipPorts, listApplicationVips, listMissingPorts } from '../../judge/verify/vip-ports.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { type PollClock, pollUntil } from '../../reach/poll-clock.ts';
import { listParts } from './batch-moves.ts';
import type { FailoverMove } from './failover-move.ts';
import { findPendingCommand, judgeCommands, listLostTrackers, type TakeoverVerdict } from './judge-takeover.ts';

/** Longer than five retries that each reach the default timeout, and the repairs after them. */
const COMMAND_TIMEOUT_MS = 600_000;
/** A command such as `systemctl start` can end before the program listens. */
const PORT_TIMEOUT_MS = 5_000;
const POLL_MS = 500;

export interface TakeoverTestOptions {
  readonly config: Config;
  readonly move: FailoverMove;
  readonly old: DirectorAgent;
  readonly successor: DirectorAgent;
  readonly doing: (director: string, what: string) => void;
  readonly stopping: () => boolean;
  readonly time?: PollClock | undefined;
}

/**
 * Reads the old MASTER. Call it before the hand-over, because the commands for BACKUP can stop its programs.
 * @returns the test to run after the takeover
 */
export async function prepareTakeoverTest(options: TakeoverTestOptions): Promise<() => Promise<TakeoverVerdict>> {
  const { config, move, old } = options;
  const vips = listParts(move).flatMap(({ instances }) => listApplicationVips(config, instances));
  const hasCommands = listNotifySections(selectDirectorConfig(config, move.to), move.instances).some(
    ({ master, any, confirm }) => (master ?? any ?? confirm) != null,
  );
  if (vips.length === 0 && !hasCommands) return async () => ({ problems: [], warnings: [] });
  const [before, sockets] = [await old.state(), vips.length === 0 ? [] : await old.listeners()];
  return async () => {
    const runsCommands = hasCommands || listCommandsOf(before, move.instances).length > 0;
    const { problems, warnings } = runsCommands ? await testCommands(options, before) : { problems: [], warnings: [] };
    const lost = problems.length > 0 || vips.length === 0 ? [] : await listLosses(options, before, vips, sockets);
    return { problems, warnings: [...warnings.map((warning) => `${move.to}: ${warning}`), ...lost] };
  };
}

async function testCommands(options: TakeoverTestOptions, before: AgentState): Promise<TakeoverVerdict> {
  const { instances } = options.move;
  const after = await waitForCommands(options);
  const [lostRole, pending] = [findLostRole(after, instances), findPendingCommand(after, instances)];
  if (lostRole !== undefined) return { problems: [lostRole], warnings: [] };
  if (after.commands === undefined)
    return {
      problems: [],
      warnings: ['its agent does not report the notify commands, so their result is unknown; run lvsctl apply'],
    };
  if (pending === undefined || options.stopping()) return judgeCommands(before, after, instances);
  return { problems: [`after ${COMMAND_TIMEOUT_MS / 60_000} minutes, ${pending}`], warnings: [] };
}

/** Returns the state of the new MASTER once its commands have a result, or it is MASTER no longer. */
export function waitForCommands({ move, successor, doing, stopping, time }: TakeoverTestOptions): Promise<AgentState> {
  const { instances, to } = move;
  return pollUntil({
    time,
    intervalMs: POLL_MS,
    timeoutMs: COMMAND_TIMEOUT_MS,
    read: () => successor.state(),
    isDone: (state) =>
      stopping() || findLostRole(state, instances) !== undefined || !findPendingCommand(state, instances),
    onWait: (state) => doing(to, `waiting: ${findPendingCommand(state, instances)}`),
  });
}

export function findLostRole({ vrrp }: AgentState, instances: readonly string[]): string | undefined {
  const lost = vrrp.instances.find(({ name, state }) => instances.includes(name) && state !== 'MASTER');
  return lost && `${lost.name} became ${lost.state} (${lost.cause})`;
}

function listLosses(
  { move, successor, doing, stopping, time }: TakeoverTestOptions,
  before: AgentState,
  vips: readonly Address[],
  sockets: readonly ListeningSocket[],
): Promise<string[]> {
  const { instances, from, to } = move;
  const read = async (): Promise<string[]> => {
    const ports = listMissingPorts(vips, sockets, await successor.listeners());
    const trackers = listLostTrackers(before, await successor.state(), instances);
    return [
      ...(ports.length === 0
        ? []
        : [
            `nothing listens on ${formatVipPorts(ports)} on ${to}, although a program did on ${from}; start it on ${to}, or move the VIPs back with lvsctl failover --to ${from}`,
          ]),
      ...trackers.map((alarm) => `${to}: ${alarm}; it was up on ${from}`),
    ];
  };
  return pollUntil({
    time,
    intervalMs: POLL_MS,
    timeoutMs: PORT_TIMEOUT_MS,
    read,
    isDone: (losses) => losses.length === 0 || stopping(),
    onWait: () => doing(to, `waiting for the programs that ran on ${from}`),
  });
}
