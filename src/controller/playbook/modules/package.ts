/** The `package` module installs or removes packages with apt, dnf, yum, zypper, apk or pacman. */
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { assignVariables, parseFailure } from '../host-scripts/write-file.ts';

export const packages = defineHostModule({
  name: 'package',
  arguments: {
    name: { type: 'list', required: true, aliases: ['pkg'] },
    state: { type: 'str', choices: ['present', 'installed', 'latest', 'absent', 'removed'], default: 'present' },
    update_cache: { type: 'bool', default: false },
  },
  step({ name, state, update_cache }) {
    const desiredState = { installed: 'present', removed: 'absent' }[String(state)] ?? state;
    return joinShellLines(assignVariables({ state: desiredState, update_cache }), sh`set -- ${name}`, SCRIPT);
  },
  result: (output) => ({ changed: parseStepOutput(output.stdout).has('changed'), ...parseFailure(output) }),
});

const SCRIPT: ShellText = {
  shell: `
for lvs_manager in apt-get dnf yum zypper apk pacman none; do command -v "$lvs_manager" >/dev/null && break; done
export DEBIAN_FRONTEND=noninteractive
# version NAME[=VERSION]: prints the installed version, or nothing if the package is not installed
version() {
  case $lvs_manager in
    apt-get) dpkg-query -W -f '\${db:Status-Status} \${Version}\\n' -- "\${1%%=*}" 2>/dev/null | sed -n 's/^installed //p' ;;
    dnf | yum | zypper) rpm -q --whatprovides -- "$1" 2>/dev/null | grep -v ' ' ;;
    apk) apk info -e -- "\${1%%[=<>~]*}" 2>/dev/null && apk version -- "\${1%%[=<>~]*}" ;;
    pacman) pacman -Q -- "$1" 2>/dev/null ;;
  esac
}
versions() { for lvs_name; do version "$lvs_name"; done; }
apt() { apt-get -q -y -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"; }
install_packages() {
  case $lvs_manager in
    apt-get) apt install -- "$@" ;;
    zypper) zypper -n install -- "$@" ;;
    apk) apk add -u -- "$@" ;;
    pacman) pacman --noconfirm -S -- "$@" ;;
    *) if [ "$state" = latest ] && versions "$@" | grep -q .; then "$lvs_manager" -y upgrade -- "$@"; fi && "$lvs_manager" -y install -- "$@" ;;
  esac
}
remove() {
  case $lvs_manager in
    apt-get) apt remove -- "$@" ;;
    zypper) zypper -n remove -- "$@" ;;
    apk) apk del -- "$@" ;;
    pacman) pacman --noconfirm -R -- "$@" ;;
    *) "$lvs_manager" -y remove -- "$@" ;;
  esac
}
refresh() {
  case $lvs_manager in
    apt-get) apt-get -q update ;;
    zypper) zypper -n refresh ;;
    apk) apk update ;;
    pacman) pacman --noconfirm -Sy ;;
    *) "$lvs_manager" makecache ;;
  esac
}
[ "$lvs_manager" = none ] && fail 'no supported package manager found (apt-get, dnf, yum, zypper, apk or pacman)'
if [ "$update_cache" = 1 ] && ! checking; then refresh >&2 || fail 'cannot update the package lists'; fi
# Keep only the packages that are not in the requested state.
all=$#
for lvs_name; do
  lvs_now=$(version "$lvs_name")
  case $state$lvs_now in
    present | latest*) set -- "$@" "$lvs_name" ;;
    absent) ;;
    absent*) set -- "$@" "$lvs_name" ;;
    *) case $lvs_manager$lvs_name in
      apt-get*=*) [ "$lvs_now" = "\${lvs_name#*=}" ] || set -- "$@" "$lvs_name" ;;
    esac ;;
  esac
done
shift "$all"
[ $# = 0 ] && exit 0
if checking; then
  if [ "$state" = latest ] && [ "$lvs_manager" = apt-get ]; then apt-get -s install -- "$@" 2>/dev/null | grep -q '^Inst ' || exit 0; fi
  changed
  exit 0
fi
before=$(versions "$@")
if [ "$state" = absent ]; then remove "$@" >&2 || fail "cannot remove $*"; else install_packages "$@" >&2 || fail "cannot install $*"; fi
[ "$(versions "$@")" = "$before" ] || changed
:`,
};
