/** `lvsctl maintain`: drains hosts in batches, runs a command or playbook on them, and returns them to service. */
import { randomUUID } from 'node:crypto';
import { Command } from 'commander';
import { parseDuration } from '../../../model/config/duration.ts';
import { UnknownNamesError } from '../../cluster/drain/drain-plan.ts';
import { findMaintenanceDrains } from '../../cluster/drain/ownership.ts';
import { SYSTEM_POLL_CLOCK } from '../../cluster/failover/failover.ts';
import { type BatchSize, parseSerial } from '../../cluster/maintenance/batch-size.ts';
import {
  type MaintainedHost,
  previewBatches,
  selectMaintenanceHosts,
  sortForMaintenance,
} from '../../cluster/maintenance/batches.ts';
import { fetchAllStates, SshDirectorConnections } from '../../cluster/maintenance/director-connections.ts';
import { type MaintenanceReporter, maintain } from '../../cluster/maintenance/maintain.ts';
import { toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/failure.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { createProgress, isLive } from '../../output/progress.ts';
import { throttleProgress } from '../../output/progress-throttle.ts';
import { createHostsProgress } from '../../tui/hosts-progress.ts';
import { type ClusterContext, openCluster } from '../context/cluster.ts';
import { getOperatorId } from '../context/director-session.ts';
import { handleInterrupts } from '../context/interrupt.ts';
import { toLockFailure } from '../context/lock-failure.ts';
import { collectRepeated } from '../drain/drain-command.ts';
import {
  buildMaintenanceDocument,
  formatDryRun,
  getMaintenanceOutcomes,
  printLeftoverDrains,
  printMaintenanceResult,
} from './render.ts';
import { createWork, type WorkOptions } from './work-options.ts';

interface MaintainOptions extends WorkOptions {
  readonly serial: string;
  readonly maxFail: string;
  readonly timeout?: string;
  readonly service?: string[];
  readonly again?: boolean;
  readonly check?: boolean;
}

const EXAMPLES = `
HOST is a realserver, a director, a group, or an Ansible pattern such as 'web*:!web3'. Each batch is drained at every director
and waited for until no connection is left; then the command runs there as root, and may reboot the host; when every
director's checks have passed again, it gets its weight back, and the next batch begins. Directors go last and one at a time:
their roles are handed over first, and they come back as BACKUP. Never more are out at once than each service's quorum allows.

Nothing new is begun once more than --max-fail of all hosts have failed, for whatever reason. A host whose work has failed stays
drained, and you are told so. At ^C the batch that is worked on is finished and given back; a second ^C waits for nothing.

The command goes on when lvsctl or its connection dies, and the same lvsctl maintain goes on from there: what was done is not done
again (--again does it), what still runs is waited for, what was left drained gets its weight back. status shows it, too.

Examples:
  lvsctl maintain web1 web2 web3 --run 'apt-get -y upgrade && systemctl reboot'
  lvsctl maintain 'web*' --serial 1,25% --run 'systemctl restart app'   one first, then a quarter at a time
  lvsctl maintain lb1 lb2 --run 'systemctl reboot'
  lvsctl maintain 'web*' --playbook upgrade.yaml                        tasks instead of a command; it may have \`reboot:\`
  lvsctl maintain 'web*' --run reboot --check                           who would go out when

Exit codes: 0 done; 2 the work failed on a host; 3 stopped: not empty in time, not healthy afterwards, quorum, --max-fail; 4 a
host is unreachable; 5 bad input; 6 lock held; 7 host key or authentication refused; 130 interrupted.`;

export function maintainCommand(): Command {
  return new Command('maintain')
    .description(
      'Rolling maintenance: drains hosts in turn, runs a command there, and gives them back when they are healthy.',
    )
    .argument('<host...>', 'realservers, groups, patterns, or directors')
    .option('--run <command>', 'run there by sh as root; may reboot the host')
    .option('--playbook <file>', 'or this playbook, for the hosts that are out')
    .option('-e, --extra-vars <vars>', 'for the playbook: key=value, JSON, or @file (may be repeated)', collectRepeated)
    .option('--serial <sizes>', 'how many at once: 2, 25%, or a ramp such as 1,2,50%', '1')
    .option('--max-fail <hosts>', 'how many may fail before nothing new is begun', '0')
    .option('--timeout <duration>', 'for each wait (default: drain.timeout, 30m for the work, 5m until healthy)')
    .option('--service <name>', 'drain only in this service (may be repeated)', collectRepeated)
    .option('--again', 'also where an interrupted run has done it already')
    .option('--check', 'only tell what would be done')
    .addHelpText('after', EXAMPLES)
    .action(async (names: string[], _options, command: Command) => {
      process.exitCode = await run(names, command.optsWithGlobals<MaintainOptions>());
    });
}

interface MaintainSettings {
  readonly serial: readonly BatchSize[];
  readonly maxFail: number;
  readonly timeoutMs: number | null;
}

function parseMaintainOptions({ serial, maxFail, timeout }: MaintainOptions): MaintainSettings {
  const sizes = parseSerial(serial);
  if (sizes === null) throw new Failure(5, `--serial ${serial}: expected 2, 25%, or a ramp such as 1,2,50%`);
  if (!/^\d{1,6}$/.test(maxFail)) throw new Failure(5, `--max-fail ${maxFail}: expected a number of hosts`);
  const timeoutMs = timeout === undefined ? null : parseDuration(timeout);
  if (timeoutMs === undefined || timeoutMs === 0)
    throw new Failure(5, `--timeout ${timeout}: expected a duration such as 30s or 10m`);
  return { serial: sizes, maxFail: Number(maxFail), timeoutMs };
}

async function run(names: readonly string[], options: MaintainOptions): Promise<number> {
  const output = createOutput(options);
  const settings = parseMaintainOptions(options);
  const cluster = await openCluster(options);
  const hosts = translateUnknownNames(() => selectMaintenanceHosts(cluster.config, names, options.service ?? null));
  const work = await createWork(
    options,
    hosts.map(({ name }) => name),
    cluster,
    output,
  );
  const directors = cluster.targets.filter((target) => target.wanted.director !== null);
  const directorConnections = new SshDirectorConnections(directors, cluster.connect);
  const progress = createProgress(output, { live: createHostsProgress });
  const interrupt = handleInterrupts(() =>
    progress.line('stopping when this batch is back; ^C again waits for nothing'),
  );
  try {
    const why = `maintenance of ${hosts.map(({ name }) => name).join(', ')}`;
    await directorConnections.open();
    if (!options.check) await acquireLock(directorConnections, why, interrupt.first, progress.doing);
    const states = await fetchAllStates(directorConnections, SYSTEM_POLL_CLOCK);
    const leftoverDrains = findMaintenanceDrains(states);
    printLeftoverDrains(output, leftoverDrains, hosts);
    if (options.check)
      return printDryRun(cluster, sortForMaintenance(hosts, states), states, { ...settings, what: work.what }, output);
    if (options.again) await work.forget(hosts.map(({ name }) => name));
    const end = await maintain({
      config: cluster.config,
      hosts,
      crew: directorConnections,
      work,
      owner: getOperatorId(),
      time: SYSTEM_POLL_CLOCK,
      serial: settings.serial,
      maxFail: settings.maxFail,
      timeoutMs: settings.timeoutMs,
      tell: createReporter(output, progress),
      stopping: interrupt.stopping,
      signal: interrupt.signal,
    });
    progress.end();
    const drained = findMaintenanceDrains((await directorConnections.views()).flatMap(({ state }) => state ?? []));
    printMaintenanceResult(output, end, drained);
    output.document(buildMaintenanceDocument(cluster.config.cluster, end, drained));
    return toExitCode(getMaintenanceOutcomes(end));
  } finally {
    progress.end();
    interrupt.end();
    await directorConnections.close();
  }
}

function translateUnknownNames<Result>(find: () => Result): Result {
  try {
    return find();
  } catch (error) {
    if (!(error instanceof UnknownNamesError)) throw error;
    throw new Failure(5, error.message, error.hints, { cause: error });
  }
}

async function acquireLock(
  directorConnections: SshDirectorConnections,
  why: string,
  signal: AbortSignal,
  onWait: (host: string, why: string) => void,
) {
  const holder = { token: randomUUID(), who: getOperatorId(), since: new Date().toISOString(), why };
  await directorConnections.lock(holder, { signal, onWait }).catch((error: unknown) => {
    throw toLockFailure(error, signal);
  });
}

/** With -v, the command's output is streamed. Otherwise only its last lines are shown, and only if it fails. */
function createReporter(output: Output, progress: ReturnType<typeof createProgress>): MaintenanceReporter {
  return {
    doing: isLive(output) ? progress.doing : throttleProgress(progress.doing),
    done: progress.done,
    line: progress.line,
    said: (host, line) => {
      if (output.verbosity > 0) progress.line(`${host}| ${line}`);
    },
  };
}

function printDryRun(
  { config }: ClusterContext,
  hosts: readonly MaintainedHost[],
  states: Awaited<ReturnType<typeof fetchAllStates>>,
  { what, serial }: MaintainSettings & { readonly what: string },
  output: Output,
): number {
  const preview = previewBatches(config, states, hosts, serial);
  output.text(formatDryRun(preview, what));
  output.document({ schema: 1, cluster: config.cluster, run: what, ...preview });
  return preview.objections.length === 0 ? 0 : 3;
}
