/** `lvsctl play`: runs an Ansible-style playbook on the hosts of a topology or an inventory. */

import { Command } from 'commander';
import { createOperatorConnect } from '../../load/host-connections.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { reportInvalidFile } from '../../load/report-problems.ts';
import { EXIT, exitCodeToOutcome, type Outcome, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { formatRecap } from '../../output/play-recap.ts';
import { canPrompt, promptSecret } from '../../output/prompt.ts';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import { TemplateError } from '../../playbook/jinja/template-error.ts';
import { createLocalFileFinder, DISK_FILES } from '../../playbook/local-files.ts';
import { parsePlaybook } from '../../playbook/parse/parse-playbook.ts';
import type { PlayOptions } from '../../playbook/run/playbook-run-state.ts';
import { type PlaybookOutcome, runPlaybook } from '../../playbook/run/run-playbook.ts';
import { isSelectedByTags } from '../../playbook/run/tag-filter.ts';
import { handleInterrupts } from '../context/interrupt-handler.ts';
import { collectRepeated } from '../context/shared-options.ts';
import { createYesOption } from '../context/yes-option.ts';
import { warnAboutAnsibleConfig } from './ansible-config.ts';
import { parseExtraVars } from './extra-vars.ts';
import { formatPlayList, listPlays } from './list-plays.ts';
import { loadPlaybookHosts, type PlaybookHosts } from './load-hosts.ts';
import { createPlaybookCluster } from './modules/cluster-modules.ts';
import { createPlayReporter, logHostResults } from './render.ts';
import { openPlayHistory } from './run-history.ts';
import { checkHosts, matchPlayHosts } from './validate-hosts.ts';
import { refuseUnusableHosts } from './validate-inventory.ts';
import { checkDirectorOwners } from './validate-owner.ts';
import { checkTags } from './validate-tags.ts';
import { refuseUnmanagedLogins } from './validate-unmanaged.ts';

interface PlayCommandOptions extends ClusterOptions {
  readonly extraVars: readonly string[];
  readonly check?: boolean;
  readonly diff?: boolean;
  readonly tags?: string;
  readonly skipTags?: string;
  readonly listHosts?: boolean;
  readonly listTasks?: boolean;
  readonly listTags?: boolean;
}

const EXAMPLES = `
Playbooks use a subset of Ansible. The hosts need only a POSIX sh, not Python. Unsupported keywords, modules,
arguments and filters are all reported, with their positions, before anything runs. For Ansible roles and collections,
run Ansible itself with lvsctl maintain --local. -i accepts an inventory or a topology.
A topology adds the groups \`directors\` and \`realservers\` to its own groups.

Examples:
  lvsctl play site.yml -i inventory.yaml              like ansible-playbook
  lvsctl play site.yml --check --diff                 only show what would change
  lvsctl play site.yml --limit 'web*:!web3' -e version=1.4
  lvsctl play site.yml --limit @failed                retry the hosts that failed in the last run
  lvsctl play site.yml --tags config --list-tasks     list the tasks that would run
  lvsctl play site.yml --json                         print events, one JSON object per line
  lvsctl play playbooks/rolling-maintenance.yaml -t topology.yaml      drain, update, reboot and undrain each host
  lvsctl play playbooks/emergency-stop.yaml -t topology.yaml -e service=shop

docs/reference/ansible.md lists the keywords and the differences from Ansible, and links to the modules.

Ctrl-C stops after the current tasks or, with \`serial\`, after the current batch. A second Ctrl-C stops immediately.

Exit codes:
  0    success
  2    a host failed
  3    more hosts failed than the play allows, a watched host failed, or too many services would be removed
  4    hosts were unreachable, but none failed
  5    invalid playbook, inventory or usage
  6    another run holds the cluster lock
  7    host key or authentication refused
  130  interrupted`;

export function playCommand(): Command {
  return new Command('play')
    .description('Runs an Ansible-style playbook. The hosts do not need Python.')
    .argument('<playbook>', 'playbook file (YAML)')
    .option(
      '-e, --extra-vars <vars>',
      'set variables as key=value, JSON, or @file; they override all other variables (the option may be repeated)',
      collectRepeated,
      [],
    )
    .option('--check', 'only show what would change; change nothing')
    .option('--diff', 'show the changed lines of each file')
    .option('--limit <hosts>', 'select hosts by name, group, pattern or @failed')
    .option('--tags <tags>', 'run only tasks with one of these tags')
    .option('--skip-tags <tags>', 'skip tasks with one of these tags')
    .option('--list-hosts', 'list the hosts of each play')
    .option('--list-tasks', 'list the tasks of each play')
    .option('--list-tags', 'list the tags of each play')
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (file: string, _options, command: Command) => {
      process.exitCode = await run(file, command.optsWithGlobals<PlayCommandOptions>());
    });
}

async function run(file: string, options: PlayCommandOptions): Promise<number> {
  const output = createOutput(options);
  warnAboutAnsibleConfig(output);
  const vars = parseExtraVars(options.extraVars);
  const read = parsePlaybook(file, DISK_FILES);
  if ('problems' in read) throw reportInvalidFile(file, read.problems, output);
  const playHosts = await loadPlaybookHosts(read.playbook, options);
  checkHosts(read.playbook, playHosts, vars, output);
  const tagSelection = { tags: parseTags(options.tags), skipTags: parseTags(options.skipTags) ?? [] };
  checkTags(read.playbook, tagSelection);
  const { listHosts = false, listTasks = false, listTags = false } = options;
  if (listHosts || listTasks || listTags) {
    const plays = listPlays(read.playbook, (play) => matchPlayHosts(play, playHosts, vars), tagSelection);
    output.document({ schema: 1, playbook: file, plays });
    output.text(formatPlayList(file, plays, { hosts: listHosts, tasks: listTasks, tags: listTags }));
    return EXIT.success;
  }
  refuseUnmanagedLogins(read.playbook, playHosts, vars, ({ settings }) =>
    isSelectedByTags(settings.tags, tagSelection),
  );
  refuseUnusableHosts(read.playbook, playHosts, vars, ({ settings }) => isSelectedByTags(settings.tags, tagSelection));
  return executePlaybook(
    read.playbook,
    playHosts,
    { ...tagSelection, extraVars: vars, check: options.check ?? false, diff: options.diff ?? false },
    output,
  );
}

function parseTags(text: string | undefined): string[] | null {
  return text === undefined ? null : text.split(',').map((tag) => tag.trim());
}

const STOPPING_MESSAGE =
  'stopping after the current tasks (with serial: after the current batch); press Ctrl-C again to stop immediately';

type RunSettings = Pick<PlayOptions, 'tags' | 'skipTags' | 'extraVars' | 'check' | 'diff'>;

async function executePlaybook(
  playbook: Playbook,
  playHosts: PlaybookHosts,
  settings: RunSettings,
  output: Output,
): Promise<number> {
  const connect = await createOperatorConnect(playHosts.options);
  await checkDirectorOwners(playbook, playHosts, settings.extraVars, connect);
  const reporter = createPlayReporter(output, settings.diff);
  const interrupt = handleInterrupts(() => reporter.note(STOPPING_MESSAGE));
  const drainedHosts = new Set<string>();
  const history = settings.check
    ? null
    : openPlayHistory(playbook, playHosts.limit ?? playHosts.hosts.map(({ name }) => name));
  let end: PlaybookOutcome | undefined;
  const doing = (host: string, what: string) => reporter.report({ type: 'doing', host, what });
  const { config, options } = playHosts;
  const cluster =
    config && createPlaybookCluster(options, output, { doing, note: reporter.note, drainedHosts, interrupt, config });
  try {
    end = await runPlaybook(playbook, playHosts, {
      ...settings,
      connect,
      // -q only hides output. It must not skip `debug` tasks, whose results other tasks may use.
      verbosity: Math.max(0, output.verbosity),
      signal: interrupt.signal,
      stopping: interrupt.stopping,
      emit: (event) => {
        history?.record(event);
        reporter.report(event);
      },
      cluster,
      localFile: createLocalFileFinder(playbook.file),
      environment: process.env,
      promptOperator: createPromptHandler(output),
    });
    const watched = (await cluster?.end()) ?? [];
    reporter.end();
    logHostResults(end);
    return printPlayResult(end, watched, [...drainedHosts], interrupt.signal.aborted, output);
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    const hints = [...drainedHosts].map((name) => `${name} stays drained`);
    throw new Failure(
      EXIT.badInput,
      `${playbook.file}: template error in the value of a keyword: ${error.message}`,
      hints,
      {
        cause: error,
      },
    );
  } finally {
    await cluster?.end();
    history?.close(end);
    reporter.end();
    interrupt.end();
  }
}

/** The function serves `vars_prompt` and `pause`, and fails without a terminal. */
export function createPromptHandler(output: Output): PlayOptions['promptOperator'] {
  return async (question) => {
    if (canPrompt(output)) return promptSecret(`${question}: `);
    throw new Failure(EXIT.badInput, `the playbook prompts for "${question}", but there is no terminal`, [
      'set the variable with -e NAME=VALUE',
    ]);
  };
}

/**
 * Prints the recap and errors, and returns the exit code.
 * @param watched - what went wrong with the hosts that `wait_healthy` watched
 * @param drainedHosts - realservers that the run left drained; they are reported only if the run failed, because a
 * successful playbook may leave them drained on purpose
 */
function printPlayResult(
  { hosts, ended, notBegun }: PlaybookOutcome,
  watched: readonly string[],
  drainedHosts: readonly string[],
  isAborted: boolean,
  output: Output,
): number {
  const recaps = hosts.map(({ host, counts }) => ({ host, ...counts }));
  const outcomes: Outcome[] = [
    ...hosts.map(({ outcome, code }) => (code === undefined ? outcome : exitCodeToOutcome(code))),
    ...watched.map(() => 'policy' as const),
    ...(ended === 'policy' ? ['policy' as const] : ended === 'stopped' ? ['interrupted' as const] : []),
  ];
  const code = toExitCode(outcomes);
  const drained = code === EXIT.success ? [] : drainedHosts;
  output.event({ type: 'end', ended, hosts, notBegun, drained, code, ...(watched.length > 0 && { watched }) });
  output.text(`\n${formatRecap(recaps, output.style)}`);
  for (const { host, failure } of hosts) if (failure !== null) output.error(`${host}: ${failure}`);
  for (const message of watched.filter(
    (text) => !hosts.some(({ host, failure }) => failure?.endsWith(text.replace(`${host}: `, ''))),
  ))
    output.error(message);
  if (ended !== 'done') output.error(formatStopReason(ended, notBegun));
  if (ended === 'stopped') {
    const rest = isAborted ? ', and aborted tasks may still be running on the hosts' : '';
    output.note(`hint: completed changes are kept${rest}; run the same lvsctl play to finish`);
  }
  for (const name of drained) {
    output.warn(`${name} stays drained`);
    output.note(`hint: to return it to service, run lvsctl undrain ${name}`);
  }
  return code;
}

function formatStopReason(ended: Exclude<PlaybookOutcome['ended'], 'done'>, notBegun: readonly string[]): string {
  const reason = {
    policy: 'more hosts failed than the play allows',
    deserted: 'no host of the play can continue, so the later plays were not started',
    stopped: 'interrupted',
  }[ended];
  return `stopped: ${reason}${notBegun.length === 0 ? '' : `; not started on ${notBegun.join(', ')}`}`;
}
