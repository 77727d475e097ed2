/** The `sysctl` module sets a kernel parameter in a configuration file and in the running kernel. */
import { joinShellLines, type ShellText } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { assignVariables, parseFailure } from '../host-scripts/write-file.ts';

export const sysctl = defineHostModule({
  name: 'sysctl',
  aliases: ['ansible.posix.sysctl'],
  hostLocal: true,
  arguments: {
    name: { type: 'str', required: true, aliases: ['key'] },
    value: { type: 'str', aliases: ['val'] },
    state: { type: 'str', choices: ['present', 'absent'], default: 'present' },
    sysctl_file: { type: 'str', default: '/etc/sysctl.conf' },
    sysctl_set: { type: 'bool', default: false },
    reload: { type: 'bool', default: true },
    ignoreerrors: { type: 'bool', default: false },
  },
  step({ name, value, sysctl_file, ...args }) {
    if (args.state === 'present' && value === undefined) return "state: present requires 'value'";
    const flags = { sysctl_set: args.sysctl_set, reload: args.reload, ignoreerrors: args.ignoreerrors };
    return joinShellLines(
      assignVariables({
        name,
        value: normalizeValue(value ?? ''),
        state: args.state,
        file: sysctl_file,
        ...flags,
        live: toProcPath(name),
      }),
      SCRIPT,
    );
  },
  result(output) {
    const fields = parseStepOutput(output.stdout);
    const warning = fields.has('unread') ? { shown: UNREAD_FILE_WARNING } : {};
    return { changed: fields.has('changed'), ...warning, ...parseFailure(output) };
  },
});

const UNREAD_FILE_WARNING =
  'warning: this host does not read /etc/sysctl.conf at boot, so the setting is lost after a reboot; set sysctl_file to a file in /etc/sysctl.d';

function normalizeValue(value: string): string {
  if (/^(?:true|yes|on)$/i.test(value)) return '1';
  return /^(?:false|no|off)$/i.test(value) ? '0' : value.trim();
}

/**
 * Converts a sysctl name to its path under /proc. Accepts the dotted form (`net.ipv4.ip_forward`) and the form with
 * slashes. Slashes are needed if an interface name contains a dot.
 */
function toProcPath(name: string): string {
  const swapped = name.replace(/[./]/g, (separator) => (separator === '.' ? '/' : '.'));
  return `/proc/sys/${/^[^./]*\//.test(name) ? name : swapped}`;
}

/**
 * The script of the `sysctl` module. It writes the configuration file in the same format as Ansible: settings are
 * written as `key=value`, and other lines stay unchanged.
 */
const SCRIPT: ShellText = {
  shell: `
each_line() {
  name=$name value=$value state=$state awk -v show="$1" '
    { line = $0; sub(/^[ \\t]+/, "", line); at = index(line, "=") }
    line ~ /^[#;]/ || at == 0 { if (!show) print; next }
    { key = substr(line, 1, at - 1); text = substr(line, at + 1)
      gsub(/^[ \\t]+|[ \\t]+$/, "", key); gsub(/^[ \\t]+|[ \\t]+$/, "", text) }
    key == ENVIRON["name"] && show { print text; found = 1; exit }
    show || seen[key]++ { next }
    key != ENVIRON["name"] { print key "=" text; next }
    ENVIRON["state"] == "present" { print key "=" ENVIRON["value"] }
    END { if (!show && !seen[ENVIRON["name"]] && ENVIRON["state"] == "present") print ENVIRON["name"] "=" ENVIRON["value"]
      exit show && !found }' "$2"
}
# systemd reads /etc/sysctl.conf only through a link in sysctl.d, which Debian 13 does not have.
if [ "$file $state" = '/etc/sysctl.conf present' ] && [ -d /run/systemd/system ]; then
  [ -n "$(find /etc/sysctl.d /usr/lib/sysctl.d -lname '*/sysctl.conf' 2>/dev/null)" ] || print_field unread 1
fi
from=$file
[ -e "$from" ] || from=/dev/null
differs=0
if written=$(each_line 1 "$from"); then
  if [ "$state" = absent ] || [ "$written" != "$value" ]; then differs=1; fi
elif [ "$state" = present ]; then
  differs=1
fi
now=
if [ -r "$live" ]; then now=$(cat "$live"); fi
# shellcheck disable=SC2086
plain() { set -f; set -- $1; printf %s "$*"; }
isnow=0
[ "$state" = absent ] || [ "$(plain "$now")" = "$(plain "$value")" ] && isnow=1
if [ "$differs" = 1 ]; then
  each_line '' "$from" | put_file "$file" || exit 1
elif [ "$isnow" = 0 ] && [ "$reload$sysctl_set" != 00 ]; then
  changed
else
  exit 0
fi
checking && exit 0
if [ "$sysctl_set" = 1 ] && [ "$isnow" = 0 ]; then
  sysctl -w "$name=$value" >&2 || [ "$ignoreerrors" = 1 ] || fail "cannot set $name"
fi
if [ "$reload" = 1 ]; then sysctl -p "$file" >&2 || [ "$ignoreerrors" = 1 ] || fail "cannot load $file"; fi
:`,
};
