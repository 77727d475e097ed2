/** Detects a new agent that cannot replace keepalived, and prepares the return to keepalived. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState, InstanceState } from '../../../model/status/agent-state.ts';
import { buildClusterSnapshot } from '../../judge/plan/cluster-snapshot.ts';
import { createHostFailure } from '../../reach/host-failure.ts';
import { failHost, runSteps } from '../../steps/run/run.ts';
import { waitForAgents } from '../../steps/run/wait-for-agents.ts';
import { getHostName, type MigrationContext } from './migration-state.ts';

const POLL_MS = 300;
/** The time for a link to come up, and for the VRRP process to report. */
const FAULT_MARGIN_MS = 3_000;
/** Limits the wait, because the interval of a script may be as long as a day. */
const MAX_TRACKER_WAIT_MS = 180_000;

const FAULT_HINTS = [
  'a tracked script may work with keepalived but fail in the sandbox of lvs-agent; run on the director: journalctl -u lvs-agent',
  'if keepalived is in FAULT on this director too, and that is intended, pass --allow-fault',
];

/** Waits until every tracked script has a result, and fails if an instance is in FAULT then. */
export async function verifyNoFault({ config, run, host, waitMs, allowsFault }: MigrationContext): Promise<boolean> {
  if (allowsFault) return true;
  const isUnsettled = ({ state, trackers }: InstanceState): boolean =>
    state === 'FAULT' || trackers.some((tracker) => tracker.state === 'unknown');
  const findObstacle = ({ vrrp }: AgentState) => (vrrp.instances.some(isUnsettled) ? 'waiting for the trackers' : null);
  const timeoutMs = waitMs ?? getTrackerWaitMs(config);
  if (!(await waitForAgents(run, [host], { intervalMs: POLL_MS, timeoutMs, canStop: true, findObstacle })))
    return false;
  const running = host.facts.agent?.state;
  if (!running)
    return failHost(
      run,
      host,
      createHostFailure(getHostName(host), `cannot read the agent's state: ${host.facts.agent?.silence}.`),
    );
  const fault = running.vrrp.instances.find(({ state }) => state === 'FAULT');
  if (fault === undefined) return true;
  const failure = `VRRP instance ${fault.name} is in FAULT: ${fault.cause}.`;
  return failHost(run, host, createHostFailure(getHostName(host), failure, FAULT_HINTS));
}

function getTrackerWaitMs({ scripts }: Config): number {
  const delays = scripts.map(({ intervalMs, timeoutMs, rise, fall }) => Math.max(rise, fall) * intervalMs + timeoutMs);
  return Math.min(Math.max(0, ...delays) + FAULT_MARGIN_MS, MAX_TRACKER_WAIT_MS);
}

/**
 * Turns a failed migration into the migration back. The agent does not hand its VIPs over first, because it is not
 * working correctly.
 * @returns null if the director cannot be read
 */
export async function reverseMigration(context: MigrationContext): Promise<MigrationContext | null> {
  const { config, keepalived, migration, run } = context;
  if (!(await runSteps(run, context.host, []))) return null;
  const before = [context.host, ...context.others];
  for (const other of context.others) await runSteps(run, other, []);
  const { digest, releases } = run.shared;
  const inputs = { digest, releases, nowSeconds: Math.floor(Date.now() / 1000) };
  const { hostSnapshots, shared } = buildClusterSnapshot(config, keepalived, before, inputs);
  const [host = context.host, ...others] = before.map((hostRun, index) => ({
    ...hostRun,
    failure: null,
    target: hostSnapshots[index]?.target ?? hostRun.target,
  }));
  return {
    ...context,
    migration: { ...migration, back: true, way: 'none' },
    run: { ...run, shared, hosts: [host, ...others] },
    host,
    others,
  };
}
