/** Builds the work that `maintain` runs on each drained host, from `--run`, `--local` or `--playbook`, and the commands around it. */

import { listUnmanagedRealservers } from '../../../model/config/unmanaged-realservers.ts';
import { WORK_FOLDER } from '../../jobs/maintain/detached-command.ts';
import { HostSessions } from '../../jobs/maintain/host-sessions.ts';
import type { LocalJobs } from '../../jobs/maintain/local-jobs.ts';
import type { MaintenanceOptions } from '../../jobs/maintain/maintenance-options.ts';
import type { MaintenanceWork, Perform, WorkResult } from '../../jobs/maintain/maintenance-task.ts';
import {
  afterLocalJobs,
  askLocally,
  createLocalWork,
  type LocalCommand,
} from '../../jobs/maintain/run-local-command.ts';
import { createCommandQuestion, createCommandUndo, createCommandWork } from '../../jobs/maintain/run-shell-command.ts';
import type { ClusterOptions, LoadedCluster } from '../../load/load-cluster.ts';
import { getTopologyPath } from '../../load/load-topology.ts';
import { reportInvalidFile } from '../../load/report-problems.ts';
import { refuseUnusable } from '../../load/unusable-hosts.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import { createLocalFileFinder, DISK_FILES } from '../../playbook/local-files.ts';
import { createPlaybookWork } from '../../playbook/maintenance-playbook-runner.ts';
import { parsePlaybook } from '../../playbook/parse/parse-playbook.ts';
import { warnAboutAnsibleConfig } from '../play/ansible-config.ts';
import { createPromptHandler } from '../play/command.ts';
import { parseExtraVars } from '../play/extra-vars.ts';
import { loadPlaybookHosts, usesCluster } from '../play/load-hosts.ts';
import { checkHosts, matchPlayHosts } from '../play/validate-hosts.ts';
import { refuseUnusableHosts } from '../play/validate-inventory.ts';
import { refuseUnmanagedLogins } from '../play/validate-unmanaged.ts';
import { buildLocalEnvironment, checkLocalCommand, openLocalJobs } from './local-task.ts';

export interface WorkOptions extends ClusterOptions {
  readonly run?: string;
  readonly local?: string;
  readonly playbook?: string;
  readonly undo?: string;
  readonly onlyIf?: string;
  readonly gate?: string;
  readonly extraVars?: readonly string[];
}

/** What a command on the controller needs from the run. */
export interface LocalAccess {
  readonly lockToken: string;
  readonly onOutput: (label: string, line: string) => void;
}

type Commands = Pick<MaintenanceOptions, 'work' | 'undo' | 'onlyIf' | 'gate'>;

/**
 * Creates the work to do for each drained batch: a shell command on the hosts or on the controller, or a playbook.
 * `--undo` and `--only-if` run on the controller with `--local`, and otherwise on the hosts.
 * @throws Failure (bad input) if the playbook is invalid or has no play for one of the hosts
 */
export async function createCommands(
  options: WorkOptions,
  names: readonly string[],
  cluster: LoadedCluster,
  output: Output,
  { lockToken, onOutput }: LocalAccess,
): Promise<Commands> {
  const { run = '', local = '', playbook = '', extraVars } = options;
  if ([run, local, playbook].filter((text) => text.trim() !== '').length !== 1)
    throw new Failure(EXIT.badInput, 'specify exactly one of --run, --local and --playbook', [
      "example: --run 'systemctl restart app'",
    ]);
  // Even with --local, lvsctl logs in to a managed realserver to test its paths.
  const managed = cluster.targets.map(({ wanted }) => wanted.host).filter((host) => names.includes(host));
  refuseUnusable(cluster.hosts.filter(({ name }) => managed.includes(name)).map(({ resolve }) => resolve()));
  const jobs = openLocalJobs(cluster);
  const environment = buildLocalEnvironment(cluster.config.cluster, lockToken);
  const toLocal = (command: string, label = 'local'): LocalCommand => ({
    command,
    environment,
    onOutput: (line) => onOutput(label, line),
  });
  const { undo, onlyIf, gate: gateCommand } = options;
  const gate: Commands['gate'] =
    gateCommand === undefined
      ? null
      : (hosts, context) => askLocally(toLocal(gateCommand, 'gate'), jobs, '--gate', hosts, context);
  const createUndo = (create: (command: string) => MaintenanceWork): MaintenanceWork | null =>
    // The prefix keeps the records apart if the work is the same command.
    undo === undefined ? null : { ...create(`: undo; ${undo}`), what: `undo: ${undo}` };
  if (local.trim() === '') {
    if (run.trim() !== '' || undo !== undefined || onlyIf !== undefined)
      refuseUnmanagedHosts(listUnmanagedRealservers(cluster.config).filter((name) => names.includes(name)));
    const sessions = openSessions(cluster, WORK_FOLDER);
    const work =
      run.trim() === ''
        ? await loadPlaybookWork(options, names, cluster, sessions, output)
        : createCommandWork(run, sessions);
    return {
      work: afterLocalJobs(work, jobs),
      undo: createUndo((command) => createCommandUndo(command, sessions)),
      onlyIf:
        onlyIf === undefined ? null : createCommandQuestion(onlyIf, openSessions(cluster, `${WORK_FOLDER}.only-if`)),
      gate,
    };
  }
  if (extraVars !== undefined)
    throw new Failure(EXIT.badInput, '-e sets variables only for --playbook', ['write -e inside the --local command']);
  for (const [option, command] of Object.entries({ '--local': local, '--undo': undo, '--only-if': onlyIf }))
    checkLocalCommand(command ?? '', output, option);
  return {
    work: createLocalWork(toLocal(local), jobs),
    undo: createUndo((command) => createLocalWork(toLocal(command, 'undo'), jobs)),
    onlyIf: onlyIf === undefined ? null : askForEachHost(toLocal(onlyIf, 'only-if'), jobs),
    gate,
  };
}

function askForEachHost(local: LocalCommand, jobs: LocalJobs): Perform {
  return async (hosts, context) => {
    const results = new Map<string, WorkResult>();
    for (const host of hosts) results.set(host, await askLocally(local, jobs, '--only-if', [host], context));
    return results;
  };
}

function openSessions({ targets, connect }: LoadedCluster, folder: string): HostSessions {
  return new HostSessions(new Map(targets.map(({ wanted, connection }) => [wanted.host, connection])), connect, folder);
}

async function loadPlaybookWork(
  options: WorkOptions,
  names: readonly string[],
  { connect }: LoadedCluster,
  connections: HostSessions,
  output: Output,
): Promise<MaintenanceWork> {
  const { playbook: file = '' } = options;
  warnAboutAnsibleConfig(output);
  const read = parsePlaybook(file, DISK_FILES);
  if ('problems' in read) throw reportInvalidFile(file, read.problems, output);
  const { playbook } = read;
  rejectClusterModules(playbook);
  const vars = parseExtraVars(options.extraVars ?? []);
  const playHosts = await loadPlaybookHosts(playbook, { ...options, topology: getTopologyPath(options) });
  checkHosts(playbook, playHosts, vars, output);
  refuseUnmanagedLogins(playbook, { ...playHosts, limit: names }, vars);
  refuseUnusableHosts(playbook, { ...playHosts, limit: names }, vars);
  const covered = new Set(playbook.plays.flatMap((play) => matchPlayHosts(play, playHosts, vars)));
  const uncovered = names.filter((name) => !covered.has(name));
  if (uncovered.length > 0)
    throw new Failure(EXIT.badInput, `${file} has no play for ${uncovered.join(', ')}`, [
      'use `hosts: all` to run a play on every host under maintenance',
    ]);
  const baseOptions = {
    connect,
    localFile: createLocalFileFinder(file),
    environment: process.env,
    promptOperator: createPromptHandler(output),
  };
  return createPlaybookWork(
    {
      playbook,
      hosts: playHosts.hosts,
      groups: playHosts.groups,
      here: playHosts.here,
      extraVars: vars,
      options: { ...baseOptions, verbosity: output.verbosity },
    },
    connections,
  );
}

function refuseUnmanagedHosts(names: readonly string[]): void {
  if (names.length === 0) return;
  const hosts = names.join(' ');
  throw new Failure(
    EXIT.badInput,
    `cannot run a command on ${names.join(', ')}: lvsctl never logs in to an unmanaged realserver`,
    [
      `run lvsctl drain ${hosts} --wait, let the owner do the work, and then run lvsctl undrain ${hosts}`,
      'or use --local, or --playbook with tasks that need no login there, such as `pause` or tasks with `delegate_to`',
      `to maintain only the other hosts, add ${names.map((name) => `'!${name}'`).join(' ')} to the host names`,
    ],
  );
}

function rejectClusterModules(playbook: Playbook): void {
  if (usesCluster(playbook))
    throw new Failure(
      EXIT.badInput,
      `cannot use ${playbook.file} with maintain: the playbook uses cluster modules such as drain, but lvsctl maintain controls the cluster itself`,
      ['remove drain, undrain, failover and other cluster tasks, or run the playbook with lvsctl play'],
    );
}
