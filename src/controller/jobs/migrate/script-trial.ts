/**
 * Runs a command once on a director, with the user, environment, time limit and sandbox that the agent would use.
 * The trial needs nothing from lvsctl on the host, and leaves nothing behind apart from what the script itself does.
 */

import { COMMAND_ENVIRONMENT } from '../../../model/command-environment.ts';
import type { Argv } from '../../../model/config/field-schemas.ts';
import { findSandboxHint } from '../../../model/config/sandbox-hint.ts';
import type { RunAs } from '../../../model/config/schema/run-as.ts';
import { listSecretValues, revealValues } from '../../../model/config/secret-source.ts';
import { createSecretRedactor } from '../../../model/redact-secrets.ts';
import { AGENT_CAPABILITIES, listSandboxSettings, SCRIPT_USER } from '../../host/desired/agent-units.ts';
import { describeCommands, PING_GROUP_RANGE } from '../../host/desired/director-commands.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { findCommandProblems } from '../../host/operations/command-preconditions.ts';
import { quote } from '../../transport/shell/quote.ts';
import type { Step, StepResult } from '../../transport/shell/script-step-types.ts';

export interface TrialCommand extends RunAs {
  readonly name: string;
  readonly run: Argv;
  readonly timeoutMs: number;
  /** Environment variables in addition to those that every command gets. */
  readonly environment?: Readonly<Record<string, string>>;
}

export type TrialResult =
  | { readonly outcome: 'passed' }
  /** `exitCode` is null after a timeout. */
  | { readonly outcome: 'failed'; readonly problem: string; readonly exitCode: number | null }
  /** The trial itself did not work. */
  | { readonly outcome: 'unknown'; readonly problem: string };

/** False if the command lacks something that it needs, or must not run as root. */
export function canRunTrial(command: TrialCommand, facts: HostFacts): boolean {
  const described = describeCommands(command.name, command, [command.run]);
  return described.every((own) => findCommandProblems(own, facts).length === 0);
}

/** The step always succeeds. It takes up to two seconds longer than the command's timeout. */
export function buildTrialStep(command: TrialCommand, facts: HostFacts): Step {
  return { name: `trial of ${command.name}`, text: renderTrial(command, facts) };
}

const RESULT_MARK = 'lvs-trial';
/** The exit codes of timeout(1) after SIGTERM and after SIGKILL. */
const TIMEOUT_CODES: readonly number[] = [124, 137];

/**
 * The shell code that runs inside the transient unit, with the timeout in `$0`. The output goes to a deleted file,
 * because a daemon that the script starts would keep a pipe open.
 */
const RUN_SCRIPT = `f=$(mktemp) && exec 3>"$f" 4<"$f" && rm "$f" || exit
timeout -k 1 "$0" env -i HOME="$HOME" USER="$USER" LOGNAME="$USER" "$@" >/dev/null 2>&3 3>&- 4<&-
echo "${RESULT_MARK} $?"
tail -c 400 <&4`;

/**
 * Runs systemd-run, and leaves out each setting that it does not know. An older systemd, such as that of RHEL 8, ignores
 * such a setting in the agent's unit file, but rejects it here.
 */
const START_UNIT = `lvs_start_unit() {
  lvs_output=$(printf %s "$lvs_exports" | systemd-run --quiet --wait --pipe --collect "$@" 2>&1)
  lvs_count=$#
  for lvs_word; do
    shift
    case $lvs_word in --property=*) case $lvs_output in "Unknown assignment"*" \${lvs_word#*=}"*) continue ;; esac ;; esac
    set -- "$@" "$lvs_word"
  done
  if [ $# = "$lvs_count" ]; then printf '%s\\n' "$lvs_output"; else lvs_start_unit "$@"; fi
}`;

/** The variables of `env` arrive on stdin, because a secret must not be an argument. */
const READ_EXPORTS = ['/bin/sh', '-c', 'eval "$(cat)"; exec "$@"', 'sh'];

function renderTrial(script: TrialCommand, facts: HostFacts): string {
  // The trial runs as `nobody` until `lvsctl apply` has created the default user. Neither user owns any files.
  const exists = (name: string): boolean => name !== SCRIPT_USER || facts.system.scriptUser;
  const settings = [
    `User=${exists(script.user) ? script.user : 'nobody'}`,
    ...(script.group !== undefined && exists(script.group) ? [`Group=${script.group}`] : []),
    'IgnoreSIGPIPE=no',
    ...(script.unconfined ? ['KillMode=process'] : listTrialSandbox(script, facts)),
  ];
  const variables = Object.entries({ ...COMMAND_ENVIRONMENT, ...script.environment }).map((pair) => pair.join('='));
  const exports = Object.entries(revealValues(script.env)).map(([name, value]) => `export ${name}=${quote(value)}`);
  const run = script.env === undefined ? script.run : [...READ_EXPORTS, ...script.run];
  const command = ['/bin/sh', '-c', RUN_SCRIPT, String(script.timeoutMs / 1000), ...variables, ...run];
  const words = [
    `--description=lvsctl trial of ${script.name}`,
    ...settings.map((setting) => `--property=${setting}`),
    // systemd expands variables in a command line.
    ...command.map((word) => word.replaceAll('$', () => '$$')),
  ];
  return `lvs_exports=${quote(exports.join('\n'))}\n${START_UNIT}\nlvs_start_unit ${words.map(quote).join(' ')}\n:`;
}

function listTrialSandbox({ user }: TrialCommand, { sysctls }: HostFacts): string[] {
  const settings = [...listSandboxSettings(), 'KillSignal=SIGKILL'];
  if (user === 'root') return [...settings, `CapabilityBoundingSet=${AGENT_CAPABILITIES}`];
  const own = [...settings, 'CapabilityBoundingSet=CAP_NET_RAW'];
  if (/^0\s+2147483647$/.test(sysctls[PING_GROUP_RANGE] ?? '')) return own;
  // `lvsctl apply` will allow ICMP echo sockets. Until then, ping needs a raw socket, which must not make arping work.
  return [...own.map((setting) => setting.replace(' AF_PACKET', '')), 'AmbientCapabilities=CAP_NET_RAW'];
}

export function parseTrialResult(script: TrialCommand, { stdout }: Pick<StepResult, 'stdout'>): TrialResult {
  const [, status, rest = ''] = new RegExp(`^${RESULT_MARK} (\\d+)$(.*)`, 'ms').exec(stdout) ?? [];
  if (status === undefined)
    return { outcome: 'unknown', problem: `systemd-run could not start it: ${stdout.trim() || 'no error message'}` };
  if (status === '0') return { outcome: 'passed' };
  if (TIMEOUT_CODES.includes(Number(status)))
    return { outcome: 'failed', problem: `it timed out after ${script.timeoutMs} ms`, exitCode: null };
  const output = createSecretRedactor(listSecretValues(script.env))(rest.trim());
  const hint = findSandboxHint(script, output, false);
  const details = `${output === '' ? '' : `: ${output}`}${hint === undefined ? '' : ` (${hint})`}`;
  return { outcome: 'failed', problem: `it exited with code ${status}${details}`, exitCode: Number(status) };
}
