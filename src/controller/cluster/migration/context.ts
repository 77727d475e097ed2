/** What a migration works on, and how it sees where the addresses are. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Config } from '../../../model/config/config.ts';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigForHash,
} from '../../host/desired/agent-config.ts';
import { RETURN_TABLE } from '../../host/desired/desired-host.ts';
import { networkFact } from '../../host/facts/network.ts';
import { AGENT_STEP, buildAgentRequest } from '../../host/operations/agent-service.ts';
import type { Step } from '../../transport/shell/step.ts';
import { failHost, type HostRun, type Run } from '../apply/run.ts';
import { toHostFailure } from '../failure.ts';
import { findHeldInstances } from './director-state.ts';
import type { MigrationPlan } from './plan.ts';

export interface MigrationContext {
  /** The topology's; the run has what agents have of it in the end. */
  readonly config: Config;
  /** Directors that run keepalived when it begins. */
  readonly keepalived: readonly string[];
  readonly migration: MigrationPlan;
  readonly run: Run;
  /** The director that changes hands. */
  readonly host: HostRun;
  /** All others that could be read. */
  readonly others: readonly HostRun[];
  /** How long roles may take to change. @default by the timers of VRRP */
  readonly waitMs?: number;
}

const POLL_MS = 300;
/** Beyond what the timers of VRRP take. */
const TAKEOVER_MARGIN_MS = 15_000;

export function getHostName({ target }: HostRun): string {
  return target.wanted.host;
}

export function findSuccessor({ migration, others }: MigrationContext): HostRun | undefined {
  return others.find((hostRun) => getHostName(hostRun) === migration.taker);
}

export function formatMovingInstances({ migration }: MigrationContext): string {
  return migration.moving.join(' and ');
}

/** With a generation that comes after the topology's. */
export function advanceGeneration(run: Run, by: number): Run {
  return { ...run, shared: { ...run.shared, generation: run.shared.generation + by } };
}

/** Another configuration than the topology's, for a while. */
export function buildConfigStep(config: Config, director: string, { shared }: Run): Step {
  const hash = shared.digest(serializeConfigForHash(config));
  const file = renderAgentConfigFile(serializeAgentConfig(config, director), hash, shared.generation);
  return { name: AGENT_STEP, commands: [buildAgentRequest('PUT', '/v1/config', file)] };
}

/** Whether it holds any of the instances that are to move. */
export function holdsAny({ config, migration }: MigrationContext, host: HostRun): boolean {
  const held = findHeldInstances(config, getHostName(host), host.facts);
  return migration.moving.some((instance) => held.includes(instance));
}

/** Whether it holds all of them. */
export function holdsAll({ config, migration }: MigrationContext, host: HostRun): boolean {
  const held = findHeldInstances(config, getHostName(host), host.facts);
  return migration.moving.every((instance) => held.includes(instance));
}

/** Looks at the addresses of these hosts again and again. @returns whether it came to be */
export async function waitForAddresses(
  work: MigrationContext,
  hosts: readonly HostRun[],
  condition: () => boolean,
): Promise<boolean> {
  const { run } = work;
  const deadline = Date.now() + (work.waitMs ?? getTakeoverTimeoutMs(work.config));
  for (;;) {
    for (const host of hosts) if (!(await refreshAddresses(run, host))) return false;
    if (condition()) return true;
    if (Date.now() > deadline || run.signal?.aborted) return false;
    await pause(POLL_MS);
  }
}

/** A master_down of the slowest, with patience. */
function getTakeoverTimeoutMs({ instances }: Config): number {
  return Math.max(0, ...instances.map(({ advertIntervalMs }) => 5 * advertIntervalMs)) + TAKEOVER_MARGIN_MS;
}

async function refreshAddresses(run: Run, host: HostRun): Promise<boolean> {
  try {
    const text = networkFact.script({ table: RETURN_TABLE, destinations: [], interfaces: [], ipv6: false });
    const steps = [{ name: networkFact.name, text }];
    const result = await host.connection.runScript(steps, run.signal ? { signal: run.signal } : {});
    const { addresses } = networkFact.parse(result.steps[0]?.stdout ?? '');
    host.facts = { ...host.facts, network: { ...host.facts.network, addresses } };
    return true;
  } catch (error) {
    return failHost(run, host, toHostFailure(getHostName(host), error));
  }
}
