/** Migration stages that replace keepalived with lvs-agent on a director, or the reverse. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { buildDesiredHosts } from '../../host/desired/compute-desired-state.ts';
import { type DesiredHost, EMPTY_REALSERVER_NETWORK } from '../../host/desired/desired-host.ts';
import { REMOVE_AGENT_RULES_SCRIPT } from '../../host/operations/agent-removal.ts';
import { AGENT_STEP } from '../../host/operations/agent-service.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import {
  buildStartKeepalivedCommands,
  buildStopKeepalivedCommands,
  isKeepalivedRunning,
  KEEPALIVED_UNIT,
  type TableRetention,
} from '../../host/operations/keepalived-service.ts';
import { buildReleaseHoldsCommand, writeHoldsFile } from '../../host/operations/vrrp-holds.ts';
import { buildHostContext } from '../../judge/plan/plan.ts';
import { createHostFailure } from '../../reach/host-failure.ts';
import { buildConfigStep, buildShutdownConfig } from '../../steps/clean-host/agent-shutdown-config.ts';
import { failHost, reportActivity, runSteps } from '../../steps/run/run.ts';
import { refreshAgent, waitForAgents } from '../../steps/run/wait-for-agents.ts';
import { buildJoiningFileStep } from '../../steps/update-directors/join-instances.ts';
import { applyDirector, waitUntilReady } from '../../steps/update-directors/update-directors.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import { getMigrationState, listUnmovedServices } from './director-state.ts';
import {
  advanceGeneration,
  findSuccessor,
  getHostName,
  hasAnyMovingVips,
  type MigrationContext,
  waitForAddresses,
} from './migration-state.ts';
import { formatJournalHint } from './move-vips.ts';
import { findPreemption, getDeparture, RELAY_MS, withRelay } from './relay-connections.ts';

const POLL_MS = 300;
const HOLD_OWNER = 'lvsctl migrate';
/** Enough for a slow start. If lvsctl is killed, the director cannot replace a failed MASTER for the rest of it. */
const HOLD_MS = 30_000;
/** Enough for the slowest check: one interval plus the retries. */
const FIRST_RESULTS_TIMEOUT_MS = 180_000;

/** Installs the agent on the director but does not start it. The installation does not disturb a running keepalived. */
export async function installAgentFiles({ run, host }: MigrationContext): Promise<boolean> {
  const { steps } = planHostChanges(host.target.wanted, host.facts, buildHostContext(host.facts, run.shared));
  const first = steps.filter(({ name }) => name !== AGENT_STEP);
  if (first.length === 0) return true;
  reportActivity(run, host, 'installing release, files and sysctls');
  if (!(await runSteps(run, host, first))) return false;
  host.changed += first.length;
  return true;
}

/** Stops keepalived. Starts keepalived again if the successor does not take over the VIPs. */
export async function stopKeepalived(context: MigrationContext): Promise<boolean> {
  const { migration, run, host } = context;
  const { enabled = false } = host.facts.units[KEEPALIVED_UNIT] ?? {};
  if (!isKeepalivedRunning(host.facts) && !enabled) return true;
  reportActivity(run, host, 'stopping keepalived');
  const successor = findSuccessor(context);
  const isMaster = migration.way === 'stop';
  const hasStopped = await withRelay(context, isMaster ? getDeparture(context, successor) : null, async (relay) => {
    await relay.start();
    const commands = buildStopKeepalivedCommands(host.facts, run.shared.digest, chooseTableRetention(context));
    return runSteps(run, host, [{ name: 'keepalived', commands }]);
  });
  if (!hasStopped) return false;
  host.changed += 1;
  if (!isMaster || successor === undefined) return true;
  if (await waitForAddresses(context, [successor], () => hasAnyMovingVips(context, successor))) return true;
  reportActivity(run, host, 'restarting keepalived');
  await runSteps(run, host, [{ name: 'keepalived', commands: buildStartKeepalivedCommands(host.facts) }]);
  const failure = `${migration.taker} did not take over, so keepalived was restarted on this host.`;
  return failHost(run, host, createHostFailure(getHostName(host), failure, [formatJournalHint(migration.taker)]));
}

/** The IPVS table must stay for as long as clients send packets to this director. */
function chooseTableRetention({ config, migration }: MigrationContext): TableRetention | null {
  const isKept = listUnmovedServices(config, migration.director).length > 0;
  // The successor takes over after the skew time, which is less than a second at the usual interval.
  if (migration.way === 'stop') return { ms: 1_000 + RELAY_MS, isKept };
  return isKept ? { ms: 500, isKept } : null;
}

/**
 * Starts the agent, which stays BACKUP until it has heard the MASTER. If it will preempt that director, another hold
 * lasts until the relay is in place. The relay cannot start first, because the agent's unit resets the IPVS sysctls.
 */
export async function startAgent(context: MigrationContext): Promise<boolean> {
  const { run, host } = context;
  const { steps } = planHostChanges(host.target.wanted, host.facts, buildHostContext(host.facts, run.shared));
  const move = findPreemption(context);
  const holds = host.facts.units[AGENT_UNIT]?.active
    ? []
    : [
        buildJoiningFileStep(listServedElsewhere(context)),
        ...(move === null ? [] : [buildStartHoldsStep(move.instances)]),
      ];
  if (steps.length > 0) {
    reportActivity(run, host, 'starting lvs-agent');
    if (!(await runSteps(run, host, [...holds, ...steps]))) return false;
    host.changed += steps.length;
  }
  const isReady = await withRelay(context, move, async (relay) => {
    await relay.start();
    const release = { name: AGENT_STEP, commands: [buildReleaseHoldsCommand(HOLD_OWNER)] };
    if (move !== null && !(await runSteps(run, host, [release]))) return false;
    await relay.finish();
    return waitUntilReady(run, host);
  });
  if (!isReady) return false;
  run.emit({ type: 'changed', host: getHostName(host), what: 'lvs-agent is running', changes: [] });
  return true;
}

/** Lists the director's instances that have a MASTER on another one. An address owner has its VIP without a daemon too. */
function listServedElsewhere({ config, host, others }: MigrationContext): string[] {
  const served = others
    .map((other) => getMigrationState(config, getHostName(other), other.facts))
    .flatMap(({ speaks, holds }) => (speaks === 'nobody' ? [] : holds));
  return (host.target.wanted.director?.instances ?? []).map(({ name }) => name).filter((name) => served.includes(name));
}

function buildStartHoldsStep(instances: readonly string[]): Step {
  const since = Date.now();
  const hold = { owner: HOLD_OWNER, reason: 'the relay is not ready', since, until: since + HOLD_MS };
  return { name: 'holds', commands: [writeHoldsFile(instances.map((instance) => ({ instance, ...hold })))] };
}

/**
 * Waits until the new agent has a health check result for every realserver. If this director became MASTER earlier, the
 * realservers without a result would get no traffic. The agent's own wait at start-up (10 s) can be too short for slow
 * checks.
 */
export async function waitForFirstCheckResults({ run, host }: MigrationContext): Promise<boolean> {
  const findObstacle = ({ checks }: AgentState): string | null => {
    const pending = checks.find(({ verdict }) => verdict === 'unknown');
    return pending === undefined || run.stopping() ? null : `check ${pending.check} has no result yet`;
  };
  const end = await waitForAgents(run, [host], {
    intervalMs: POLL_MS,
    timeoutMs: FIRST_RESULTS_TIMEOUT_MS,
    findObstacle,
  });
  if (typeof end === 'boolean') return end;
  // A check that stays without a result does not stop the migration, but an agent that cannot be read does.
  return Boolean(host.facts.agent?.state) || failHost(run, host, createHostFailure(getHostName(host), `${end.why}.`));
}

/** Gives the other agents their final configuration: the updated peer list and their normal priority. */
export async function updateOtherDirectors({ run, others }: MigrationContext): Promise<boolean> {
  for (const other of others) {
    if (!other.facts.units[AGENT_UNIT]?.active) continue;
    if (!(await refreshAgent(run, other)) || !(await applyDirector(run, other))) return false;
  }
  return true;
}

/**
 * Stops the agent and starts keepalived. Both happen in a single script, so that the time without a VRRP daemon is
 * short. The exception is a keepalived that will preempt another director, because the relay must start in between.
 */
export async function restoreKeepalived(context: MigrationContext): Promise<boolean> {
  const { config, run, host } = context;
  const { steps } = planHostChanges(
    buildNonDirectorState(config, host.target.wanted),
    host.facts,
    buildHostContext(host.facts, run.shared),
  );
  reportActivity(run, host, 'stopping lvs-agent and starting keepalived');
  // Before the agent stops, send it a configuration that makes it delete its IPVS services. Skip this if the agent does
  // not respond.
  const isResponding = host.facts.agent?.state != null;
  const shutdownSteps = isResponding
    ? [buildConfigStep(buildShutdownConfig(config), getHostName(host), advanceGeneration(run, 1))]
    : [];
  const stop = [...shutdownSteps, ...steps, { name: 'firewall marks', text: REMOVE_AGENT_RULES_SCRIPT }];
  const start = [{ name: 'keepalived', commands: buildStartKeepalivedCommands(host.facts) }];
  const move = findPreemption(context);
  const hasStarted = await withRelay(context, move, async (relay) => {
    if (move === null) return runSteps(run, host, [...stop, ...start]);
    if (!(await runSteps(run, host, stop))) return false;
    await relay.start();
    if (!(await runSteps(run, host, start))) return false;
    if (isKeepalivedRunning(host.facts)) await relay.finish();
    return true;
  });
  if (!hasStarted) return false;
  host.changed += stop.length + start.length;
  if (!isKeepalivedRunning(host.facts)) {
    const failure = 'keepalived was started but is not running.';
    return failHost(
      run,
      host,
      createHostFailure(getHostName(host), failure, ['for details, run on the director: journalctl -u keepalived']),
    );
  }
  run.emit({ type: 'changed', host: getHostName(host), what: 'keepalived is running', changes: [] });
  return true;
}

/** Returns the desired state of the host without its director role. The host may still be a realserver. */
function buildNonDirectorState(config: Config, wanted: DesiredHost): DesiredHost {
  const directors = config.directors.filter(({ name }) => name !== wanted.host);
  const instances = config.instances.map((instance) => ({
    ...instance,
    speakers: instance.speakers.filter(({ director }) => director !== wanted.host),
  }));
  const other = buildDesiredHosts({ ...config, directors, instances }).find(({ host }) => host === wanted.host);
  const nothing = {
    modules: [],
    sysctls: {},
    placed: EMPTY_REALSERVER_NETWORK,
    serves: [],
    inbound: [],
    opens: false,
    stillOpen: [],
    onLink: [],
  };
  return other ?? { ...wanted, director: null, ...nothing };
}
