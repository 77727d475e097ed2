/** Relays the requests that are under way while VIPs move to or from keepalived. See relay-scripts.ts. */
import { setTimeout as pause } from 'node:timers/promises';
import { commonPrefixLength, getFamily } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { SYNC_FLUSH_MS } from '../../../model/config/connection-sync.ts';
import type { Listener } from '../../../model/config/listen-address-schema.ts';
import { applySyncGroupSettings } from '../../../model/config/sync-group.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';
import { runCommand } from '../../host/operations/host-operation-interface.ts';
import { isKeepalivedRunning } from '../../host/operations/keepalived-service.ts';
import { type HostRun, reportActivity } from '../../steps/run/run.ts';
import { extractErrorCause } from '../../transport/shell/error-cause.ts';
import { findHeldInstances } from './director-state.ts';
import { getHostName, getTakeoverTimeoutMs, type MigrationContext, waitForAddresses } from './migration-state.ts';
import { END_RELAY_SCRIPT, type RelayedListener, renderAcceptScript, renderRelayScript } from './relay-scripts.ts';

export interface Move {
  readonly from: HostRun;
  readonly to: HostRun;
  readonly instances: readonly string[];
}

/** How long the relay lasts after the move. The old MASTER's last sync message must arrive in this time. */
export const RELAY_MS = SYNC_FLUSH_MS;
/** A longer wait would hold up the migration. The later preemption is then an ordinary failover. */
const MAX_PREEMPT_DELAY_MS = 10_000;

/**
 * Runs `work`, which moves the VIPs, and removes the relay afterwards. A relay that cannot be set up is reported, and
 * the VIPs move without it.
 * @param work - calls `start` before the move, and `finish` after it unless it waits for RELAY_MS itself
 */
export async function withRelay(
  context: MigrationContext,
  move: Move | null,
  work: (relay: { start(): Promise<void>; finish(): Promise<void> }) => Promise<boolean>,
): Promise<boolean> {
  const { config, run, waitMs } = context;
  const started: HostRun[] = [];
  let isRelaying = false;
  const startOn = async (host: HostRun, script: string): Promise<boolean> => {
    started.push(host);
    const problem = await runRelayScript(host, script);
    if (problem !== null)
      reportActivity(run, host, `requests that are under way may fail, because they cannot be relayed: ${problem}`);
    return problem === null;
  };
  const start = async (): Promise<void> => {
    const listeners = move === null ? [] : listListeners(config, move.instances, () => true);
    if (move === null || listeners.length === 0) return;
    const seconds = Math.ceil((getTakeoverTimeoutMs(config) + MAX_PREEMPT_DELAY_MS) / 1000);
    const relayed = listRelayedListeners(config, move);
    const accepts = await startOn(move.from, renderAcceptScript(listeners, seconds));
    isRelaying = accepts && relayed.length > 0 && (await startOn(move.to, renderRelayScript(relayed, seconds)));
  };
  const finish = async (): Promise<void> => {
    if (move === null || !isRelaying) return;
    reportActivity(run, move.to, `relaying open connections to ${getHostName(move.from)}`);
    const hasMoved = (): boolean => {
      const held = findHeldInstances(config, getHostName(move.to), move.to.facts);
      return move.instances.every((name) => held.includes(name));
    };
    if (await waitForAddresses(context, [move.to], hasMoved)) await pause(waitMs ?? RELAY_MS);
  };
  try {
    return await work({ start, finish });
  } finally {
    for (const host of started.toReversed()) await runRelayScript(host, END_RELAY_SCRIPT);
  }
}

/** Returns why the script failed, or null. A broken connection also fails the next stage, which reports it. */
async function runRelayScript({ connection }: HostRun, script: string): Promise<string | null> {
  try {
    const { failed } = await connection.runScript([{ name: 'relay', commands: [runCommand('sh', '-ec', script)] }]);
    return failed && extractErrorCause(failed.stderr);
  } catch (error) {
    return (error as Error).message;
  }
}

function listListeners(config: Config, instances: readonly string[], hasMode: (mode: string) => boolean): Listener[] {
  const vips = config.instances
    .filter(({ name }) => instances.includes(name))
    .flatMap(({ vips, extraVips }) => [...vips, ...extraVips].map(({ address }) => address));
  return config.services
    .flatMap(({ mode, listen }) => (hasMode(mode) ? listen : []))
    .filter(({ address }) => vips.includes(address));
}

/** NAT cannot be relayed, because the replies pass through the new MASTER. */
function listRelayedListeners(config: Config, { from, instances }: Move): RelayedListener[] {
  const dips = config.directors.find(({ name }) => name === getHostName(from))?.dips ?? [];
  return listListeners(config, instances, (mode) => mode !== 'nat').flatMap((listener) => {
    const [to] = dips
      .map(({ address }) => address)
      .filter((address) => getFamily(address) === getFamily(listener.address))
      .sort((a, b) => commonPrefixLength(b, listener.address) - commonPrefixLength(a, listener.address));
    return to === undefined || listener.protocol !== 'tcp' ? [] : { ...listener, to };
  });
}

/** null if the new daemon preempts nothing, or if both directors then run lvs-agent, which relays by itself. */
export function findPreemption({ config, migration, host, others }: MigrationContext): Move | null {
  const getPriority = ({ speakers }: InstanceConfig, hostRun: HostRun): number =>
    speakers.find(({ director }) => director === getHostName(hostRun))?.priority ?? 0;
  const moves = others
    .filter(({ facts }) => migration.back || isKeepalivedRunning(facts))
    .map((from) => {
      const held = findHeldInstances(config, getHostName(from), from.facts);
      const instances = config.instances
        .map((instance) => applySyncGroupSettings(config, instance))
        .filter(
          ({ name, preempt, preemptDelayMs }) =>
            held.includes(name) && preempt && preemptDelayMs <= MAX_PREEMPT_DELAY_MS,
        )
        .filter((instance) => getPriority(instance, host) > getPriority(instance, from));
      return { from, to: host, instances: instances.map(({ name }) => name) };
    });
  return moves.find(({ instances }) => instances.length > 0) ?? null;
}

/** Returns the move that takes the VIPs off the migrated director. */
export function getDeparture({ migration, host }: MigrationContext, successor: HostRun | undefined): Move | null {
  return successor === undefined ? null : { from: host, to: successor, instances: migration.moving };
}
