/**
 * Moves a director's MASTER roles and connections to another director that runs lvs-agent. This planned failover
 * happens before the agent on the first director is stopped.
 */
import { RESYNC_LIMIT_MS } from '../../../model/status/resync.ts';
import { failHost, type HostRun, reportActivity } from '../apply/execute-host-commands.ts';
import { refreshAgent } from '../apply/wait-for-agents.ts';
import { createDirectorAgent } from '../director-agent.ts';
import { handOver } from '../failover/failover.ts';
import { listHandOverAddresses } from '../failover/failover-move.ts';
import { FailoverRefusedError, planFailover } from '../failover/failover-plan.ts';
import { describeResyncing, listCaveats, RESYNCING_HINT } from '../failover/hand-over-result.ts';
import { createHostFailure, HostError, toHostFailure } from '../host-failure.ts';
import { toDirectorView } from '../read-director.ts';
import { getHostName, type MigrationContext } from './migration-state.ts';

/** How long to wait for connections to be synced to the successor. This normally takes at most about 10 s. */
const CONNECTION_SYNC_TIMEOUT_MS = 30_000;

/**
 * Moves the MASTER roles of the migrating director to `successor`, which runs lvs-agent.
 * @returns false on failure; after success the caller must still verify which director has the VIPs
 */
export async function handOverToAgent({ config, run, host }: MigrationContext, successor: HostRun): Promise<boolean> {
  const hosts = [host, successor];
  for (const hostRun of hosts) if (!(await refreshAgent(run, hostRun))) return false;
  const byName = new Map(hosts.map((hostRun) => [getHostName(hostRun), hostRun]));
  const agents = hosts.map((hostRun) => createDirectorAgent(getHostName(hostRun), hostRun.connection, run.signal));
  try {
    const { moves } = planFailover(
      config,
      hosts.map((own) => toDirectorView(getHostName(own), own.facts.agent)),
      {
        instance: null,
        to: getHostName(successor),
        back: false,
      },
    );
    for (const move of moves) {
      const result = await handOver({
        move: { ...move, others: [] },
        ...listHandOverAddresses(config, move),
        directors: new Map(agents.map((agent) => [agent.name, agent])),
        waitMs: CONNECTION_SYNC_TIMEOUT_MS,
        resyncWaitMs: RESYNC_LIMIT_MS,
        // Accept the loss of connections without prompting, because the operator has already confirmed the migration.
        mayLose: async () => true,
        doing: (director, what) => reportActivity(run, byName.get(director) ?? host, what),
        stopping: run.stopping,
      });
      if (result.outcome === 'failed') return failHost(run, host, createHostFailure(getHostName(host), result.message));
      for (const message of listCaveats(move, result)) run.emit({ type: 'warning', message });
      if (result.outcome === 'done' && result.resyncing)
        throw new HostError(move.from, `cannot stop lvs-agent: ${describeResyncing(move)}`, [RESYNCING_HINT]);
    }
    return true;
  } catch (error) {
    if (error instanceof FailoverRefusedError)
      return failHost(run, host, createHostFailure(getHostName(host), error.message, error.hints));
    return failHost(run, host, toHostFailure(getHostName(host), error));
  }
}
