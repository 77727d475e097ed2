/** `lvsctl play`: runs a playbook, written as for Ansible, on the hosts of a topology or an inventory. */
import { Command } from 'commander';
import { exitCodeOf, type Outcome, outcomeOf } from '../../output/exit-code.ts';
import { Failure } from '../../output/failure.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { askSecret, canAsk } from '../../output/prompt.ts';
import { recapText } from '../../output/recap.ts';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import { TemplateError } from '../../playbook/jinja/template-error.ts';
import { DISK, localFiles } from '../../playbook/local-files.ts';
import { readPlaybook } from '../../playbook/parse/parse-playbook.ts';
import type { PlayOptions } from '../../playbook/run/run-context.ts';
import { type PlayEnd, runPlaybook } from '../../playbook/run/run-playbook.ts';
import type { ClusterOptions } from '../context/cluster.ts';
import { interruptible } from '../context/interrupt.ts';
import { invalid } from '../context/topology.ts';
import { collected } from '../drain/drain-command.ts';
import { clusterOf } from './cluster-modules.ts';
import { extraVars } from './extra-vars.ts';
import { listed, listText } from './list-plays.ts';
import { type Whom, whomFor } from './load-hosts.ts';
import { logEnds, tellPlay } from './render.ts';
import { openPlayJournal } from './run-history.ts';
import { checkHosts, hostsOf } from './validate-hosts.ts';
import { checkTags } from './validate-tags.ts';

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
Playbooks are written as for Ansible; hosts need a POSIX sh, no Python. Keywords, modules, arguments and filters that are not
supported are errors at their place, all at once, before anything runs. -i takes an inventory or a topology; a topology has
the groups directors and realservers besides its own.

Examples:
  lvsctl play site.yml -i inventory.yaml              as ansible-playbook
  lvsctl play site.yml --check --diff                 what would change, and nothing else
  lvsctl play site.yml --limit 'web*:!web3' -e version=1.4
  lvsctl play site.yml --limit @failed                the hosts that its last run has failed on
  lvsctl play site.yml --tags config --list-tasks     what it would do
  lvsctl play site.yml --json                         events, one JSON object a line
  lvsctl play playbooks/rolling-maintenance.yaml -t topology.yaml      drain, update, reboot, undrain, one by one
  lvsctl play playbooks/emergency-stop.yaml -t topology.yaml -e service=shop

docs/playbooks.md lists keywords and modules, and what is different from Ansible.

Exit codes: 0 done; 2 a host failed; 3 more hosts failed than the play allows, or too much would be removed; 4 hosts
unreachable only; 5 bad playbook, inventory or usage; 6 lock held; 7 host key or authentication refused; 130 interrupted.
^C stops after the current tasks, and where hosts take turns (serial) after those whose turn it is; ^C twice at once.`;

export function playCommand(): Command {
  return new Command('play')
    .description('Runs a playbook, written as for Ansible, without Python on the hosts.')
    .argument('<playbook>', 'a YAML file')
    .option(
      '-e, --extra-vars <vars>',
      'key=value, JSON, or @file; above all other variables (may be repeated)',
      collected,
      [],
    )
    .option('--check', 'change nothing, and tell what would change')
    .option('--diff', 'show what changes inside files')
    .option('--limit <hosts>', 'only these: names, groups, patterns, @failed')
    .option('--tags <tags>', 'only tasks with one of these tags')
    .option('--skip-tags <tags>', 'no tasks with one of these tags')
    .option('--list-hosts', 'list the hosts of each play')
    .option('--list-tasks', 'list the tasks of each play')
    .option('--list-tags', 'list the tags of each play')
    .addHelpText('after', EXAMPLES)
    .action(async (file: string, _options, command: Command) => {
      process.exitCode = await run(file, command.optsWithGlobals<PlayCommandOptions>());
    });
}

async function run(file: string, given: PlayCommandOptions): Promise<number> {
  const output = createOutput(given);
  const vars = extraVars(given.extraVars);
  const read = readPlaybook(file, DISK);
  if ('problems' in read) throw invalid(file, read.problems, output);
  const whom = await whomFor(read.playbook, given);
  checkHosts(read.playbook, whom, vars, output);
  const chosen = { tags: tagsIn(given.tags), skipTags: tagsIn(given.skipTags) ?? [] };
  checkTags(read.playbook, chosen);
  const { listHosts = false, listTasks = false, listTags = false } = given;
  if (listHosts || listTasks || listTags) {
    const plays = listed(read.playbook, (play) => hostsOf(play, whom, vars), chosen);
    output.document({ schema: 1, playbook: file, plays });
    output.text(listText(file, plays, { hosts: listHosts, tasks: listTasks, tags: listTags }));
    return 0;
  }
  return perform(
    read.playbook,
    whom,
    { ...chosen, extraVars: vars, check: given.check ?? false, diff: given.diff ?? false },
    output,
  );
}

function tagsIn(text: string | undefined): string[] | null {
  return text === undefined ? null : text.split(',').map((tag) => tag.trim());
}

const STOPPING =
  'stopping after the current tasks, or where hosts take turns (serial) after the current hosts; ^C again gives up at once';

type Asked = Pick<PlayOptions, 'tags' | 'skipTags' | 'extraVars' | 'check' | 'diff'>;

async function perform(playbook: Playbook, whom: Whom, asked: Asked, output: Output): Promise<number> {
  const { createConnect } = await import('../../transport/ssh/connect.ts');
  const asks = canAsk(output);
  const told = tellPlay(output, asked.diff);
  const interrupt = interruptible(() => told.note(STOPPING));
  const taken = new Set<string>();
  const journal = asked.check ? null : openPlayJournal(playbook, whom.limit ?? whom.hosts.map(({ name }) => name));
  let end: PlayEnd | undefined;
  const doing = (host: string, what: string) => told.tell({ type: 'doing', host, what });
  try {
    end = await runPlaybook(playbook, whom, {
      ...asked,
      connect: createConnect(asks ? { askPassphrase: (file) => askSecret(`Passphrase for ${file}: `) } : {}),
      verbosity: output.verbosity,
      signal: interrupt.signal,
      stopping: interrupt.stopping,
      emit: (event) => {
        journal?.tell(event);
        told.tell(event);
      },
      cluster:
        whom.config === null ? null : clusterOf(whom.options, output, { doing, taken, interrupt, config: whom.config }),
      localFile: localFiles(playbook.file),
      environment: process.env,
      ask: answering(output),
    });
    told.end();
    logEnds(end);
    return conclude(end, [...taken], interrupt.signal.aborted, output);
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    const hints = [...taken].map((name) => `${name} stays drained`);
    throw new Failure(5, `${playbook.file}: in the value of a keyword: ${error.message}`, hints, { cause: error });
  } finally {
    journal?.close(end);
    told.end();
    interrupt.end();
  }
}

/** Answers to vars_prompt, where somebody can be asked. */
export function answering(output: Output): PlayOptions['ask'] {
  return async (question) => {
    if (canAsk(output)) return askSecret(`${question}: `);
    throw new Failure(5, `the playbook asks "${question}", and nobody can be asked here`, ['give the answer by -e']);
  };
}

/** @param taken - realservers that it has drained and not given back: perhaps as it should be, unless it was ended early */
function conclude(
  { hosts, ended, notBegun }: PlayEnd,
  taken: readonly string[],
  isBrokenOff: boolean,
  output: Output,
): number {
  const recaps = hosts.map(({ host, counts }) => ({ host, ...counts }));
  const outcomes: Outcome[] = [
    ...hosts.map(({ outcome, code }) => (code === undefined ? outcome : outcomeOf(code))),
    ...(ended === 'policy' ? ['policy' as const] : ended === 'stopped' ? ['interrupted' as const] : []),
  ];
  const code = exitCodeOf(outcomes);
  const drained = code === 0 ? [] : taken;
  output.event({ type: 'end', ended, hosts, notBegun, drained, code });
  output.text(`\n${recapText(recaps, output.style)}`);
  for (const { host, failure } of hosts) if (failure !== null) output.error(`${host}: ${failure}`);
  if (ended !== 'done') output.error(stopText(ended, notBegun));
  if (ended === 'stopped') {
    const rest = isBrokenOff ? ', and what was broken off may still run there' : '';
    output.note(`hint: what was done stands${rest}; the same lvsctl play does what is left`);
  }
  for (const name of drained) {
    output.warn(`${name} stays drained`);
    output.note(`hint: lvsctl undrain ${name} gives its weight back`);
  }
  return code;
}

function stopText(ended: Exclude<PlayEnd['ended'], 'done'>, notBegun: readonly string[]): string {
  const why = {
    policy: 'more hosts have failed than the play allows',
    deserted: 'no host of the play can go on, and the plays behind it are not begun',
    stopped: 'interrupted',
  }[ended];
  return `stopped: ${why}${notBegun.length === 0 ? '' : `; nothing was done to ${notBegun.join(', ')}`}`;
}
