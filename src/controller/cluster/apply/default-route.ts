/**
 * Moves the default route of a realserver to the directors, and makes sure that it can still be reached: the host tries the new way
 * for a while, and keeps it only when a connection that was made meanwhile has had an answer by it.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { TRIAL_SECONDS } from '../../host/desired/default-route-script.ts';
import { PATHS } from '../../host/desired/managed-file.ts';
import { HOST_ROUTE, pendingHostRoute } from '../../host/operations/default-route.ts';
import { run as command } from '../../host/operations/operation.ts';
import type { Command } from '../../transport/shell/command.ts';
import { causeIn } from '../../transport/shell/error-cause.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { failureOf, type HostFailure, hostFailure } from '../failure.ts';
import { doing, fail, type HostRun, perform, type Run } from './run.ts';

const UNIT = 'lvs-default-route';
/** A little less than the host waits. */
const CONFIRMED_WITHIN_MS = (TRIAL_SECONDS - 5) * 1000;
const ANSWER_MS = 5_000;
const POLL_MS = 500;

export async function moveHostRoute(run: Run, host: HostRun): Promise<boolean> {
  const pending = pendingHostRoute(host.target.wanted, host.facts);
  if (pending === null) return true;
  doing(run, host, `tries ${pending.via} as its default route`);
  // A unit of its own: it goes on when this connection does not.
  const trial = command('systemd-run', '--collect', '--quiet', `--unit=${UNIT}`, PATHS.realserverScript, 'trial');
  const { host: name } = host.target.wanted;
  const cause = await begin(run, host, trial);
  if (cause !== null) return fail(run, host, cause);
  if (!(await isConfirmed(run, host))) {
    const message = `nobody could reach it while its default route went by ${pending.via}; it has its former one again within a minute.`;
    const hint = `see that ${pending.via} forwards what the host sends to this machine, or set \`scope: rip\``;
    return fail(run, host, hostFailure(name, message, [hint]));
  }
  if (!(await perform(run, host, []))) return false;
  host.changed += 1;
  const change = { sign: '+', what: `${HOST_ROUTE} by ${pending.via}`, why: 'confirmed' } as const;
  run.emit({ type: 'changed', host: name, what: 'default route', changes: [change] });
  return true;
}

/** Nothing else goes over this connection for now: it hangs as soon as the new gateway turns out to be dead. */
async function begin({ signal }: Run, { connection, target }: HostRun, trial: Command): Promise<HostFailure | null> {
  const { host } = target.wanted;
  try {
    const { failed } = await connection.runScript(
      [{ name: 'host route', commands: [trial] }],
      signal ? { signal } : {},
    );
    return failed && hostFailure(host, `the trial of its default route cannot begin: ${causeIn(failed.stderr)}`);
  } catch (error) {
    return failureOf(host, error);
  }
}

async function isConfirmed(run: Run, host: HostRun): Promise<boolean> {
  const until = Date.now() + CONFIRMED_WITHIN_MS;
  while (Date.now() < until && !run.signal?.aborted) {
    const fresh = await run.connect?.(host.target.connection, { connectTimeoutMs: ANSWER_MS }).catch(() => undefined);
    // What is sent may well arrive there while nothing comes back: the first answer shows the way back, the second word keeps it.
    const isKept = fresh !== undefined && (await does(fresh, 'begun')) && (await does(fresh, 'confirm'));
    await fresh?.close().catch(() => undefined);
    if (isKept) return true;
    await pause(POLL_MS);
  }
  return false;
}

async function does(connection: Connection, word: 'begun' | 'confirm'): Promise<boolean> {
  const steps = [{ name: word, commands: [command(PATHS.realserverScript, word)] }];
  try {
    return (await connection.runScript(steps, { timeoutMs: ANSWER_MS })).failed === null;
  } catch {
    return false;
  }
}
