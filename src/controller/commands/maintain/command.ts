/** `lvsctl maintain`: drains hosts in batches, runs a command or playbook on them, and returns them to service. */

import { Command, InvalidArgumentError, Option } from 'commander';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { listReadStates } from '../../../model/status/director-view.ts';
import {
  type MaintainedHost,
  previewBatches,
  selectMaintenanceHosts,
  sortForMaintenance,
} from '../../jobs/maintain/batches.ts';
import { fetchAllStates } from '../../jobs/maintain/director-connections.ts';
import type { MaintenanceReporter } from '../../jobs/maintain/maintenance-options.ts';
import { createMaintenanceVerifier } from '../../jobs/maintain/maintenance-verifier.ts';
import { maintain } from '../../jobs/maintain/rolling-maintenance.ts';
import { type LoadedCluster, openCluster } from '../../load/load-cluster.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { createProgress, isLive } from '../../output/progress.ts';
import { throttleProgress } from '../../output/progress-throttle.ts';
import { type DirectorPool, withDirectorPool } from '../../reach/director-pool.ts';
import { FatalHostError } from '../../reach/host-failure.ts';
import { LockHeldError } from '../../reach/lock.ts';
import { SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import { TIMEOUT_ACTIONS, UnknownNamesError } from '../../steps/drain/drain-plan.ts';
import { findMaintenanceDrains } from '../../steps/drain/maintenance-drains.ts';
import { createRealserverOpener } from '../../steps/drain/realserver-sockets.ts';
import { createHostsProgress } from '../../tui/host-progress-table.ts';
import { createClusterAccess } from '../context/cluster-access.ts';
import { handleInterrupts } from '../context/interrupt-handler.ts';
import { toLockFailure } from '../context/lock-failure.ts';
import { createLockHolder, getOperatorId } from '../context/operator-identity-and-prompt.ts';
import { withSharedRun } from '../context/share-run.ts';
import { collectRepeated } from '../context/shared-options.ts';
import { createYesOption } from '../context/yes-option.ts';
import { refuseNestedMaintenance } from './local-task.ts';
import { finishMaintenance, formatDryRun, printLeftoverDrains } from './render.ts';
import { type MaintainOptions, type MaintainSettings, parseMaintainOptions } from './settings.ts';
import { createCommands, type WorkOptions } from './task-from-options.ts';
import { findUnapplied } from './unapplied.ts';

const EXAMPLES = `
HOST is a realserver, a director, a group, or an Ansible pattern such as 'web*:!web3'. For each batch, maintain:
  1. drains the hosts on every director and waits until they have no client left (see lvsctl drain --help);
  2. runs the command on them as root (it may reboot the host), or once on this machine with --local;
  3. waits until the health checks pass on every director and the hosts answer for the VIP, then undrains them;
  4. lets them serve for --min-healthy (by default 30s, and only the first batch), and then runs --gate.
Directors are done last, one at a time. Each hands over its VIPs first and returns as BACKUP.
A director that announces VIPs by BGP is withdrawn, and must announce again before the next one starts.
A manual weight or timed drain is restored after the work. At the end, maintain verifies the cluster.
A batch is never larger than the quorum of each service allows.

Finished hosts are watched until the run ends. One that fails again is drained if the quorum allows.
No new batch starts after more than --max-fail hosts have failed, for any reason. A host that has failed stays drained,
unless --undo repairs it. Ctrl-C finishes and undrains the current batch; a second Ctrl-C stops immediately.

The command keeps running on the host if lvsctl or its connection dies. Run the same lvsctl maintain to resume:
it waits for commands that are still running, and does not repeat those that succeeded (unless you use --again).
Every host is tested again, and only one that passes is undrained. lvsctl status shows the hosts that are still drained.

A --local command gets the hosts of the batch in $LVS_HOSTS, separated by commas. It has no terminal, and its output
goes to stderr. If it fails, all hosts of the batch stay drained. A timeout or a second Ctrl-C ends it.
--gate runs in the same way. --undo and --only-if run on this machine with --local, and otherwise on the host.

Examples:
  lvsctl maintain web1 web2 --run 'apt-get update --error-on=any && apt-get -y upgrade --with-new-pkgs && reboot'
  lvsctl maintain 'web*' --serial 1,25% --run 'systemctl restart app'   one host first, then a quarter at a time
  lvsctl maintain lb1 lb2 --run 'systemctl reboot'
  lvsctl maintain 'web*' --playbook upgrade.yaml                        run a playbook, which may use \`reboot:\`
  lvsctl maintain 'web*' --local 'ansible-playbook patch.yml --limit "$LVS_HOSTS"'
  lvsctl maintain 'web*' --run reboot --drain-timeout 2m --on-drain-timeout continue
  lvsctl maintain 'web*' --run 'deploy 1.4' --min-healthy 2m --gate ./error-rate-is-low --undo 'deploy 1.3'
  lvsctl maintain 'web*' --run reboot --only-if 'test -e /run/reboot-required'
  lvsctl maintain 'web*' --run reboot --check                           only show the batches

Exit codes:
  0    success
  2    the command or playbook failed on a host, or the cluster fails its verification at the end
  3    stopped: drain timed out, host unhealthy afterwards, gate failed, quorum or min_directors at risk, or
       --max-fail exceeded
  4    a host is unreachable
  5    invalid input
  6    another run holds the cluster lock
  7    host key or authentication refused
  130  interrupted`;

export function maintainCommand(): Command {
  const command = new Command('maintain')
    .description(
      'Rolling maintenance: drains hosts in batches, runs a command on them, and undrains them once they are healthy.',
    )
    .argument('<host...>', 'the hosts to maintain: realservers, directors, groups, or patterns')
    .option('--run <command>', 'the shell command to run as root on each host; the command may reboot the host')
    .option(
      '--local <command>',
      'the shell command to run on this machine for each batch, instead of --run; $LVS_HOSTS names the drained hosts',
    )
    .option('--playbook <file>', 'playbook to run on the drained hosts, instead of --run')
    .option(
      '-e, --extra-vars <vars>',
      'set playbook variables as key=value, JSON, or @file (the option may be repeated)',
      collectRepeated,
    )
    .option(
      '--serial <sizes>',
      'how many hosts to maintain at a time: a number, a percentage, or one value per batch such as 1,2,50%',
      '1',
    )
    .option('--max-fail <hosts>', 'how many hosts may fail; if more fail, no new batch is started', '0')
    .option(
      '--min-healthy <duration>',
      'how long each batch must serve before the run goes on; 0s means not at all (default: 30s for the first batch)',
    )
    .option(
      '--gate <command>',
      'a shell command on this machine that must succeed before the first batch and after each one',
      refuseSecondCommand,
    )
    .option(
      '--undo <command>',
      'the shell command that takes the work back on a host that has failed',
      refuseSecondCommand,
    )
    .option(
      '--only-if <command>',
      'a shell command that exits with 0 if a host needs the work, or with 1 to skip it',
      refuseSecondCommand,
    );
  return addLimitOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (names: string[]) => {
      process.exitCode = await run(names, command.optsWithGlobals<MaintainOptions>());
    });
}

/** Commander would keep only the last value, and a gate that is dropped would let a bad release through. */
function refuseSecondCommand(command: string, previous: string | undefined): string {
  if (previous === undefined) return command;
  throw new InvalidArgumentError('Give this option only once. To run several commands, join them with &&.');
}

function addLimitOptions(command: Command): Command {
  return command
    .option(
      '--timeout <duration>',
      'the time limit for each step (default: drain.timeout for the drain, 30m for the command, 5m for the health checks, 30s until a host answers for the VIP)',
    )
    .option('--drain-timeout <duration>', 'the time limit for the drain alone (default: --timeout, or drain.timeout)')
    .addOption(
      new Option(
        '--on-drain-timeout <action>',
        'what to do if connections remain after the drain timeout (default: drain.on_timeout of the services)',
      ).choices(TIMEOUT_ACTIONS),
    )
    .option(
      '--service <name>',
      'drain the hosts only in this service (repeat the option for several services)',
      collectRepeated,
    )
    .option(
      '--again',
      'when resuming an interrupted run, also repeat the maintenance on hosts that were already finished',
    )
    .option('--force', 'do not test the notify commands of a director that becomes MASTER')
    .option('--check', 'only show what would be done')
    .addOption(createYesOption());
}

async function run(names: readonly string[], options: MaintainOptions): Promise<number> {
  const output = createOutput(options);
  const settings = parseMaintainOptions(options);
  const cluster = await openCluster(options, { needsSecrets: false });
  const hosts = translateUnknownNames(() => selectMaintenanceHosts(cluster.config, names, options.service ?? null));
  if (!options.check) refuseNestedMaintenance(cluster.config.cluster);
  const hostNames = hosts.map(({ name }) => name);
  const holder = createLockHolder(`maintenance of ${hostNames.join(', ')}`);
  const commands = await createCommands(options, hostNames, cluster, output, {
    lockToken: holder.token,
    // With --json, the progress display prints nothing.
    onOutput: (label, line) => (output.json ? output.note(`${label}| ${line}`) : progress.line(`${label}| ${line}`)),
  });
  const { work } = commands;
  const progress = createProgress(output, { live: createHostsProgress });
  const interrupt = handleInterrupts(() =>
    progress.line('stopping after the current batch is back in service; press Ctrl-C again to stop immediately'),
  );
  const { first, signal, stopping } = interrupt;
  const reporter = createReporter(output, progress);
  const workOn = async (connections: DirectorPool): Promise<number> => {
    // An unreachable director might still send traffic to a host under maintenance.
    for (const failure of connections.unconnected) throw new FatalHostError(failure);
    const lockAndRead = async (): Promise<AgentState[]> => {
      if (!options.check) await connections.lock(holder, { signal: first, onWait: progress.doing });
      return fetchAllStates({ connections, doing: reporter.doing, stopping, time: SYSTEM_POLL_CLOCK });
    };
    const states = await lockAndRead().catch(async (error: unknown) => {
      // The drains may belong to the run that holds the lock.
      const views = stopping() || error instanceof LockHeldError ? [] : await connections.poll();
      printLeftoverDrains(output, findMaintenanceDrains(listReadStates(views)), []);
      throw toLockFailure(error, first);
    });
    const unapplied = findUnapplied(cluster.config, states, hosts, Boolean(options.local));
    printLeftoverDrains(output, findMaintenanceDrains(states), unapplied.length > 0 ? [] : hosts);
    if (unapplied.length > 0) throw new Failure(EXIT.policy, `no maintenance was started: ${unapplied.join('; ')}`);
    if (options.check) return printDryRun(cluster, hosts, states, { ...options, ...settings, what: work.what }, output);
    // The work and its undo keep their records in the same place.
    if (options.again) await work.forget(hostNames);
    const withAccess = createClusterAccess(
      cluster,
      () => connections.views().then(() => connections.connections),
      signal,
    );
    const end = await maintain({
      config: cluster.config,
      hosts,
      connections,
      ...commands,
      verifier: createMaintenanceVerifier(withAccess),
      owner: getOperatorId(),
      time: SYSTEM_POLL_CLOCK,
      ...settings,
      openRealserver: createRealserverOpener(cluster.targets, cluster.connect, signal),
      reporter,
      stopping,
      signal,
    });
    progress.end();
    return finishMaintenance(output, cluster.config.cluster, end);
  };
  return withDirectorPool(cluster, (pool) => withSharedRun(pool, () => workOn(pool))).finally(() => {
    progress.end();
    interrupt.end();
  });
}

function translateUnknownNames<Result>(find: () => Result): Result {
  try {
    return find();
  } catch (error) {
    if (!(error instanceof UnknownNamesError)) throw error;
    throw new Failure(EXIT.badInput, error.message, error.hints, { cause: error });
  }
}

/** Without -v, only the last lines of a command's output are shown, and only if it fails. */
function createReporter(output: Output, progress: ReturnType<typeof createProgress>): MaintenanceReporter {
  return {
    doing: isLive(output) ? progress.doing : throttleProgress(progress.doing),
    done: progress.done,
    line: progress.line,
    // With --json or --quiet, the progress display prints nothing.
    warn: (message) =>
      output.json || output.verbosity < 0 ? output.warn(message) : progress.line(`warning: ${message}`),
    onOutput: (host, line) => {
      if (output.verbosity > 0) progress.line(`${host}| ${line}`);
    },
  };
}

function printDryRun(
  { config }: LoadedCluster,
  hosts: readonly MaintainedHost[],
  states: readonly AgentState[],
  settings: MaintainSettings & WorkOptions & { readonly what: string },
  output: Output,
): number {
  const { what, serial, minHealthyMs } = settings;
  const preview = previewBatches(config, states, sortForMaintenance(hosts, states), serial);
  output.text(formatDryRun(preview, what, minHealthyMs, settings));
  output.document({ schema: 1, cluster: config.cluster, run: what, ...preview });
  return preview.objections.length === 0 ? EXIT.success : EXIT.policy;
}
