/** The `service` and `systemd` modules start, stop, enable and disable systemd units. */

import type { StepResult } from '../../transport/shell/script-step-types.ts';
import { joinShellLines, type ShellText } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { assignVariables, parseFailure } from '../host-scripts/write-file.ts';

const STATES = ['started', 'stopped', 'restarted', 'reloaded'] as const;

export const service = defineHostModule({
  name: 'service',
  arguments: {
    name: { type: 'str', required: true },
    state: { type: 'str', choices: STATES },
    enabled: { type: 'bool' },
  },
  conflict: (written) => (written.has('state') || written.has('enabled') ? null : "requires 'state' or 'enabled'"),
  step: ({ name, state, enabled }) =>
    joinShellLines(assignVariables({ name, state, enabled, masked: '', daemon_reload: false, wait: true }), SCRIPT),
  result: toServiceResult,
});

export const systemd = defineHostModule({
  name: 'systemd',
  aliases: ['systemd_service', 'ansible.builtin.systemd_service'],
  arguments: {
    name: { type: 'str', aliases: ['service', 'unit'] },
    state: { type: 'str', choices: STATES },
    enabled: { type: 'bool' },
    masked: { type: 'bool' },
    daemon_reload: { type: 'bool', default: false, aliases: ['daemon-reload'] },
    no_block: { type: 'bool', default: false },
  },
  conflict(written) {
    if (written.has('name')) return null;
    return ['state', 'enabled', 'masked'].some((key) => written.has(key)) ? "requires 'name'" : null;
  },
  step: ({ name, state, enabled, masked, daemon_reload, no_block }) =>
    joinShellLines(assignVariables({ name, state, enabled, masked, daemon_reload, wait: !no_block }), SCRIPT),
  result: toServiceResult,
});

interface ServiceArguments {
  readonly name: string | undefined;
  readonly state: string | undefined;
  readonly enabled: boolean | undefined;
}

function toServiceResult(output: StepResult, { name, state, enabled }: ServiceArguments): ModuleResult {
  const finalState = state === 'stopped' ? 'stopped' : 'started';
  return {
    changed: parseStepOutput(output.stdout).has('changed'),
    ...(name === undefined ? {} : { name }),
    ...(state === undefined ? {} : { state: finalState }),
    ...(enabled === undefined ? {} : { enabled }),
    ...parseFailure(output),
  };
}

const SCRIPT: ShellText = {
  shell: `
command -v systemctl >/dev/null || fail 'systemctl not found: this module requires systemd'
if [ "$daemon_reload" = 1 ] && ! checking; then systemctl daemon-reload >&2 || fail 'systemctl daemon-reload failed'; fi
[ -n "$name" ] || exit 0
load= active= unit=
while IFS== read -r lvs_key lvs_value; do
  case $lvs_key in LoadState) load=$lvs_value ;; ActiveState) active=$lvs_value ;; UnitFileState) unit=$lvs_value ;; esac
done <<EOF
$(systemctl show -p LoadState -p ActiveState -p UnitFileState -- "$name")
EOF
[ "$load" = not-found ] && fail "service $name not found"
# run_systemctl VERB: reports a change and, except in check mode, runs the verb on the unit
run_systemctl() {
  changed
  checking && return 0
  if [ "$wait" = 1 ]; then systemctl "$1" -- "$name" >&2; else systemctl --no-block "$1" -- "$name" >&2; fi || fail "systemctl $1 $name failed"
}
case $masked$load in
  1masked | 0loaded) ;;
  1*) run_systemctl mask ;;
  0masked) run_systemctl unmask ;;
esac
if [ -n "$enabled" ]; then
  case $unit in enabled | enabled-runtime | disabled) ;; *) unit=$(systemctl is-enabled -- "$name" 2>/dev/null) ;; esac
  case $enabled$unit in
    1enabled | 1static | 1alias | 1indirect | 0disabled | 0static | 0masked | 0indirect) ;;
    1*) run_systemctl enable ;;
    0*) run_systemctl disable ;;
  esac
fi
case $active in active | activating | reloading) runs=1 ;; *) runs=0 ;; esac
case $state$runs in
  started0 | reloaded0) run_systemctl start ;;
  stopped1) run_systemctl stop ;;
  restarted*) run_systemctl restart ;;
  reloaded1) run_systemctl reload ;;
esac
:`,
};
