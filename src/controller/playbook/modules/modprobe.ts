/** The `modprobe` module loads or unloads a kernel module, and can make it load at boot. */
import { joinShellLines, type ShellText } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { assignVariables, parseFailure } from '../host-scripts/write-file.ts';

export const modprobe = defineHostModule({
  name: 'modprobe',
  aliases: ['community.general.modprobe'],
  hostLocal: true,
  arguments: {
    name: { type: 'str', required: true },
    state: { type: 'str', choices: ['present', 'absent'], default: 'present' },
    params: { type: 'str' },
    persistent: { type: 'str', choices: ['disabled', 'present', 'absent'], default: 'disabled' },
  },
  step: ({ name, state, params, persistent }) =>
    joinShellLines(
      assignVariables({ name, state, params, persistent, loaded: `/sys/module/${name.replaceAll('-', '_')}` }),
      SCRIPT,
    ),
  result: (output, { name, state }) => ({
    changed: parseStepOutput(output.stdout).has('changed'),
    name,
    state,
    ...parseFailure(output),
  }),
});

const SCRIPT: ShellText = {
  shell: `
if [ "$state" = present ] && ! [ -d "$loaded" ]; then
  changed
  # shellcheck disable=SC2086
  checking || modprobe -- "$name" $params >&2 || fail "cannot load the kernel module $name"
elif [ "$state" = absent ] && [ -d "$loaded" ]; then
  changed
  checking || modprobe -r -- "$name" >&2 || fail "cannot unload the kernel module $name"
fi
options=/etc/modprobe.d/$name.conf
atboot=/etc/modules-load.d/$name.conf
case $persistent in
  present)
    printf '%s\\n' "$name" | put_file "$atboot" || exit 1
    [ -z "$params" ] || printf 'options %s %s\\n' "$name" "$params" | put_file "$options" || exit 1
    ;;
  absent)
    for lvs_file in "$atboot" "$options"; do
      [ -e "$lvs_file" ] || continue
      changed
      checking || rm -f -- "$lvs_file" || fail "cannot remove $lvs_file"
    done
    ;;
esac
:`,
};
