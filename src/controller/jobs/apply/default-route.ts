/**
 * Routes all of a realserver's off-link traffic through the directors, without losing SSH access to the realserver. The
 * realserver tries the new route for a limited time. It keeps the route only if a new SSH connection succeeds.
 */
import { ROUTE_TRIAL_SECONDS } from '../../host/desired/default-route-script.ts';
import { MANAGED_PATHS } from '../../host/desired/managed-file.ts';
import { findPendingHostRoute, HOST_ROUTE_LABEL } from '../../host/operations/default-route.ts';
import { runCommand as command } from '../../host/operations/host-operation-interface.ts';
import { createHostFailure, type HostFailure, toHostFailure } from '../../reach/host-failure.ts';
import { pollUntil } from '../../reach/poll-clock.ts';
import { failHost, type HostRun, type Run, reportActivity, runSteps } from '../../steps/run/run.ts';
import type { Command } from '../../transport/shell/command.ts';
import { extractErrorCause } from '../../transport/shell/error-cause.ts';
import type { Connection } from '../../transport/ssh/connection.ts';

const UNIT = 'lvs-default-route';
/** This is slightly less than the time after which the host restores its old route. */
const CONFIRM_TIMEOUT_MS = (ROUTE_TRIAL_SECONDS - 5) * 1000;
const RESPONSE_TIMEOUT_MS = 5_000;
const POLL_MS = 500;

export async function switchDefaultRoute(run: Run, host: HostRun): Promise<boolean> {
  const pending = findPendingHostRoute(host.target.wanted, host.facts);
  if (pending === null) return true;
  reportActivity(run, host, `testing the default route via ${pending.via}`);
  // Try the new route from a separate systemd unit, so that the attempt continues if this SSH connection breaks.
  const trial = command(
    'systemd-run',
    '--collect',
    '--quiet',
    `--unit=${UNIT}`,
    '/bin/sh',
    MANAGED_PATHS.realserverScript,
    'trial',
  );
  const { host: name } = host.target.wanted;
  const cause = await startTrial(run, host, trial);
  if (cause !== null) return failHost(run, host, cause);
  if (!(await confirmRoute(run, host))) {
    const message = `unreachable with the default route via ${pending.via}; the host restores its previous route within a minute.`;
    const hint = `make sure that ${pending.via} forwards traffic from the host to this machine, or set \`scope: rip\``;
    return failHost(run, host, createHostFailure(name, message, [hint]));
  }
  if (!(await runSteps(run, host, []))) return false;
  host.changed += 1;
  const change = { sign: '+', what: `${HOST_ROUTE_LABEL} via ${pending.via}`, why: 'confirmed' } as const;
  run.emit({ type: 'changed', host: name, what: 'set the default route', changes: [change] });
  return true;
}

/** The existing SSH connection must not be used meanwhile, because it hangs if the new gateway fails. */
async function startTrial(
  { signal }: Run,
  { connection, target }: HostRun,
  trial: Command,
): Promise<HostFailure | null> {
  const { host } = target.wanted;
  try {
    const { failed } = await connection.runScript(
      [{ name: 'host route', commands: [trial] }],
      signal ? { signal } : {},
    );
    return (
      failed &&
      createHostFailure(host, `cannot start testing the new default route: ${extractErrorCause(failed.stderr)}`)
    );
  } catch (error) {
    return toHostFailure(host, error);
  }
}

async function confirmRoute(run: Run, host: HostRun): Promise<boolean> {
  const read = async (): Promise<boolean> => {
    if (run.signal?.aborted) return false;
    const newConnection = await run
      .connect?.(host.target.connection, { connectTimeoutMs: RESPONSE_TIMEOUT_MS })
      .catch(() => undefined);
    // Test the new route before making it permanent. A command can reach the host even if the host's replies are lost,
    // so the route works only if a reply arrives. The command `begun` is that test, and the command `confirm` makes the
    // route permanent.
    const isAccepted =
      newConnection !== undefined &&
      (await runTrialCommand(newConnection, 'begun')) &&
      (await runTrialCommand(newConnection, 'confirm'));
    await newConnection?.close().catch(() => undefined);
    return isAccepted;
  };
  return pollUntil({ signal: run.signal, intervalMs: POLL_MS, timeoutMs: CONFIRM_TIMEOUT_MS, read, isDone: Boolean });
}

async function runTrialCommand(connection: Connection, subcommand: 'begun' | 'confirm'): Promise<boolean> {
  const steps = [{ name: subcommand, commands: [command(MANAGED_PATHS.realserverScript, subcommand)] }];
  try {
    return (await connection.runScript(steps, { timeoutMs: RESPONSE_TIMEOUT_MS })).failed === null;
  } catch {
    return false;
  }
}
