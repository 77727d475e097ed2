/** Loads modules of the kernel, now and at every boot. */
import { lines, type ShellText } from '../../transport/shell/sh-template.ts';
import { hostModule } from '../definition/module.ts';
import { said } from '../host-scripts/shell-functions.ts';
import { failure, variables } from '../host-scripts/write-file.ts';

export const modprobe = hostModule({
  name: 'modprobe',
  aliases: ['community.general.modprobe'],
  apart: true,
  arguments: {
    name: { type: 'str', required: true },
    state: { type: 'str', choices: ['present', 'absent'], default: 'present' },
    params: { type: 'str' },
    persistent: { type: 'str', choices: ['disabled', 'present', 'absent'], default: 'disabled' },
  },
  step: ({ name, state, params, persistent }) =>
    lines(variables({ name, state, params, persistent, loaded: `/sys/module/${name.replaceAll('-', '_')}` }), WORK),
  result: (printed, { name, state }) => ({
    changed: said(printed.stdout).has('changed'),
    name,
    state,
    ...failure(printed),
  }),
});

const WORK: ShellText = {
  shell: `
if [ "$state" = present ] && ! [ -d "$loaded" ]; then
  changed
  # shellcheck disable=SC2086
  checking || modprobe -- "$name" $params >&2 || fail "$name cannot be loaded"
elif [ "$state" = absent ] && [ -d "$loaded" ]; then
  changed
  checking || modprobe -r -- "$name" >&2 || fail "$name cannot be taken away"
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
      checking || rm -f -- "$lvs_file" || fail "$lvs_file cannot be removed"
    done
    ;;
esac
:`,
};
