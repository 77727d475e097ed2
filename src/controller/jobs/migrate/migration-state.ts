/**
 * The state that all stages of a migration between keepalived and lvs-agent share, and functions that check which
 * director has the VIPs.
 */
import type { Config } from '../../../model/config/config.ts';
import { RETURN_TABLE } from '../../host/desired/desired-host.ts';
import { networkFact } from '../../host/facts/network.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import { pollUntil } from '../../reach/poll-clock.ts';
import { failHost, type HostRun, type Run } from '../../steps/run/run.ts';
import { findHeldInstances } from './director-state.ts';
import type { MigrationPlan } from './plan.ts';

export interface MigrationContext {
  /** As in the topology. The agents get the variant in `run`, which marks the directors with keepalived. */
  readonly config: Config;
  /** Directors that run keepalived when the migration starts. */
  readonly keepalived: readonly string[];
  readonly migration: MigrationPlan;
  readonly run: Run;
  /** The director to migrate. */
  readonly host: HostRun;
  /** All other directors that could be read. */
  readonly others: readonly HostRun[];
  /** Whether the new agent may stay if one of its instances is in FAULT. */
  readonly allowsFault?: boolean;
  /**
   * How long to wait for the VIPs to move to another director.
   * @default derived from the VRRP timers
   */
  readonly waitMs?: number;
}

const POLL_MS = 300;
/** A safety margin that is added to the takeover time computed from the VRRP timers. */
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

/** Returns a copy of `run` in which the generation number of the configuration is increased by `by`. */
export function advanceGeneration(run: Run, by: number): Run {
  return { ...run, shared: { ...run.shared, generation: run.shared.generation + by } };
}

export function hasAnyMovingVips({ config, migration }: MigrationContext, host: HostRun): boolean {
  const held = findHeldInstances(config, getHostName(host), host.facts);
  return migration.moving.some((instance) => held.includes(instance));
}

export function hasAllMovingVips({ config, migration }: MigrationContext, host: HostRun): boolean {
  const held = findHeldInstances(config, getHostName(host), host.facts);
  return migration.moving.every((instance) => held.includes(instance));
}

/**
 * Polls the hosts' addresses until the condition is true.
 * @returns false on timeout, abort or a host failure
 */
export async function waitForAddresses(
  context: MigrationContext,
  hosts: readonly HostRun[],
  condition: () => boolean,
): Promise<boolean> {
  const { run } = context;
  const read = async (): Promise<boolean | null> => {
    for (const host of hosts) if (!(await refreshAddresses(run, host))) return false;
    return condition() || null;
  };
  const timeoutMs = context.waitMs ?? getTakeoverTimeoutMs(context.config);
  return (await pollUntil({ signal: run.signal, intervalMs: POLL_MS, timeoutMs, read })) ?? false;
}

/** At least the Master_Down_Interval of the slowest instance, plus a margin. */
export function getTakeoverTimeoutMs({ instances }: Config): number {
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
