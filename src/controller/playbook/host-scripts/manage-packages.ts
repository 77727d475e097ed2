/** The shell script that the modules package, apt, dnf and yum share. */
import type { StepResult } from '../../transport/shell/script-step-types.ts';
import { joinShellLines, type ShellText, sh } from '../../transport/shell/sh-template.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import { parseStepOutput } from './shell-functions.ts';
import { assignVariables, parseFailure } from './write-file.ts';

export const PACKAGE_STATES = ['present', 'installed', 'latest', 'absent', 'removed'] as const;

export const DEFAULT_LOCK_TIMEOUT_SECONDS = 60;

export interface PackageRequest {
  /** The programs to look for. The first one that the host has is used. */
  readonly managers: readonly string[];
  readonly names: readonly string[];
  readonly state: (typeof PACKAGE_STATES)[number];
  readonly updateCache: boolean;
  /** apt does not update package lists that are younger than this. */
  readonly cacheValidSeconds?: number;
  /** Upgrades all installed packages. Only `dist` may remove packages to do so. */
  readonly upgrade?: 'safe' | 'dist' | undefined;
  /** Whether a package that is not installed is left alone. */
  readonly onlyUpgrade?: boolean;
  readonly purge?: boolean;
  /** Removes the dependencies that no package needs. */
  readonly autoremove?: boolean;
  readonly autoclean?: boolean;
  /** Options for every call of apt-get, dnf or yum that installs, upgrades or removes packages. */
  readonly options?: readonly string[];
  /** Options of dnf or yum that select updates, such as `--security`. dnf5 rejects them for `makecache`. */
  readonly filters?: readonly string[];
  /** How long apt waits for another program that updates or installs packages. */
  readonly lockTimeoutSeconds?: number;
}

/** Returns the script, or an error message. */
export function buildPackageScript(request: PackageRequest): ShellText | string {
  const names = request.names.map((name) => name.trim());
  const state = { installed: 'present', removed: 'absent' }[String(request.state)] ?? request.state;
  // A package manager would apply such a pattern to every package of the repositories.
  const everything = names.find((name) => /^[*?.]+$/.test(name));
  if (everything !== undefined && (everything !== '*' || state !== 'latest' || names.length > 1))
    return `the name '${everything}' matches every package; to upgrade a host, use name: '*' alone with state: latest`;
  if (names.includes('')) return 'a package name is empty';
  // Older versions of dnf5 do not accept `--` before the names.
  const option = names.find((name) => name.startsWith('-'));
  if (option !== undefined) return `'${option}' is not a package name, because it starts with -`;
  return joinShellLines(
    assignVariables({
      managers: request.managers.join(' '),
      state,
      update_cache: request.updateCache,
      cache_valid: request.cacheValidSeconds ?? 0,
      upgrade: everything === undefined ? request.upgrade : 'safe',
      only_upgrade: request.onlyUpgrade,
      purge: request.purge,
      autoremove: request.autoremove,
      autoclean: request.autoclean,
      lock_timeout: request.lockTimeoutSeconds ?? DEFAULT_LOCK_TIMEOUT_SECONDS,
    }),
    // dnf5 accepts some options only after the command.
    sh`with_options() { lvs_verb=$1; shift; "$lvs_manager" "$lvs_verb" ${request.options ?? []} "$@"; }`,
    sh`with_filters() { lvs_verb=$1; shift; with_options "$lvs_verb" ${request.filters ?? []} "$@"; }`,
    sh`set -- ${everything === undefined ? names : []}`,
    SCRIPT,
  );
}

/** The script sends the output of the package manager to stderr, because its own stdout has the result fields. */
export function toPackageResult(output: StepResult): ModuleResult {
  const changed = parseStepOutput(output.stdout).has('changed');
  const stdout = output.stderr.trimEnd();
  return { changed, ...(output.exitCode === 0 && stdout !== '' ? { stdout } : {}), ...parseFailure(output) };
}

const SCRIPT: ShellText = {
  shell: `
for lvs_manager in $managers none; do command -v "$lvs_manager" >/dev/null && break; done
[ "$lvs_manager" = none ] && fail "no supported package manager found; looked for $managers"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
# version NAME[=VERSION]: prints the installed version, or nothing if the package is not installed
version() {
  case $lvs_manager in
    apt-get) dpkg-query -W -f '\${db:Status-Status} \${Version}\\n' -- "\${1%%[=/]*}" 2>/dev/null |
      if [ "$purge$state" = 1absent ]; then sed '/^not-installed/d'; else sed -n 's/^installed //p'; fi ;;
    apk) apk info -e -- "\${1%%[=<>~]*}" 2>/dev/null ;;
    pacman) pacman -Q -- "$1" 2>/dev/null ;;
    *) case $1 in
      *[*?]*) rpm -qa -- "$1" ;;
      *) rpm -q --whatprovides -- "$1" || rpm -q -- "$1" ;;
    esac 2>/dev/null | grep -v ' ' ;;
  esac
}
list_installed() {
  case $lvs_manager in
    apt-get) dpkg-query -W -f '\${Package} \${db:Status-Status} \${Version}\\n' ;;
    apk) apk info -v ;;
    pacman) pacman -Q ;;
    *) rpm -qa ;;
  esac 2>/dev/null | sort | cksum
}
# Without Pattern-Only, apt-get reads an unknown name that has a dot as a regular expression.
apt() {
  lvs_verb=$1
  shift
  with_options "$lvs_verb" -q -y -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold \\
    -o APT::Cmd::Pattern-Only=true -o "DPkg::Lock::Timeout=$lock_timeout" "$@"
}
# manage VERB [ARGUMENT...]: runs the package manager; in check mode, reports whether it would change anything
manage() {
  if ! checking; then
    case $lvs_manager in
      apt-get) apt "$@" ;;
      zypper) zypper -n "$@" ;;
      apk) apk "$@" ;;
      pacman) pacman --noconfirm "$@" ;;
      *) with_filters "$@" -y ;;
    esac >&2 || fail "$lvs_manager $* failed"
    return 0
  fi
  case $lvs_manager:$1 in
    apt-get:*)
      # An unknown package may come with the package lists or a repository that check mode did not add.
      lvs_plan=$(lvs_verb=$1; shift; apt "$lvs_verb" -s "$@" 2>&1) || { [ "$1" = install ] && lvs_plan='Inst '; } || fail "apt-get $* would fail"
      printf '%s\\n' "$lvs_plan" | grep -q '^\\(Inst\\|Remv\\|Purg\\) ' ;;
    dnf:upgrade | yum:upgrade)
      shift
      with_filters check-update "$@" >&2
      case $? in 0) false ;; 100) ;; *) fail "$lvs_manager check-update failed" ;; esac ;;
    zypper:update) zypper -n list-updates | grep -q '^v ' ;;
    apk:upgrade) apk -s upgrade | grep -q Upgrading ;;
    pacman:-Su) pacman -Qu >/dev/null ;;
  esac && changed
}
upgrade_all() {
  case $lvs_manager:$upgrade in
    apt-get:dist) manage dist-upgrade ;;
    apt-get:*) manage upgrade --with-new-pkgs ;;
    zypper:*) manage update ;;
    pacman:*) manage -Su ;;
    *) manage upgrade ;;
  esac
}
install_packages() {
  case $lvs_manager in
    apk) manage add -u -- "$@" ;;
    pacman) manage -S -- "$@" ;;
    dnf | yum) manage install "$@" ;;
    *) manage install -- "$@" ;;
  esac
}
remove_packages() {
  case $lvs_manager in
    apk) manage del -- "$@" ;;
    pacman) manage -R -- "$@" ;;
    dnf | yum) manage remove "$@" ;;
    *) manage remove -- "$@" ;;
  esac
}
# run_selected TEST COMMAND NAME...: runs the command with the names that pass the test, if there are any
run_selected() {
  lvs_test=$1 lvs_command=$2
  shift 2
  lvs_count=$#
  for lvs_name; do "$lvs_test" "$lvs_name" && set -- "$@" "$lvs_name"; done
  shift "$lvs_count"
  [ $# = 0 ] || $lvs_command "$@"
}
is_installed() { [ -n "$(version "$1")" ]; }
is_missing() { ! is_installed "$1"; }
# The package database does not list groups, so the package manager decides about them.
may_be_installed() { case $1 in @*) ;; *) is_installed "$1" ;; esac; }
needs_install() {
  [ "$only_upgrade" = 1 ] && is_missing "$1" && return 1
  case $state:$lvs_manager:$1 in
    latest:* | *[*?]*) ;;
    *:apt-get:*=*) [ "$(version "$1")" != "\${1#*=}" ] ;;
    *) is_missing "$1" ;;
  esac
}
read_lists_time() {
  stat -c %Y /var/lib/apt/periodic/update-success-stamp 2>/dev/null || stat -c %Y /var/lib/apt/lists 2>/dev/null || echo 0
}
# By default, apt-get only warns about an unreachable mirror. It never waits for the lock of the lists.
refresh_apt() {
  lvs_end=$(($(date +%s) + lock_timeout))
  while :; do
    lvs_output=$(apt-get -q -o APT::Update::Error-Mode=any -o Acquire::Retries=3 update 2>&1)
    lvs_code=$?
    case $lvs_output in *'Could not get lock'*) ;; *) break ;; esac
    [ "$lock_timeout" -lt 0 ] || [ "$(date +%s)" -lt "$lvs_end" ] || break
    sleep 1
  done
  printf '%s\\n' "$lvs_output"
  # apt before 2.1.16 ignores Error-Mode.
  case $lvs_code:$lvs_output in 0:*'W: Failed to fetch'*) ;; 0:*) return 0 ;; esac
  # The failed update must not make the lists look fresh to the next run.
  [ "$cache_valid" = 0 ] || touch -c -d "@$lvs_time" /var/lib/apt/periodic/update-success-stamp /var/lib/apt/lists
  return 1
}
refresh() {
  case $lvs_manager in
    apt-get) refresh_apt ;;
    zypper) zypper -n refresh ;;
    apk) apk update ;;
    pacman) pacman --noconfirm -Sy ;;
    *) "$lvs_manager" clean expire-cache && with_options makecache -y ;;
  esac
}

if [ "$update_cache" = 1 ]; then
  lvs_time=$(read_lists_time)
  if [ "$cache_valid" = 0 ] || [ $(($(date +%s) - lvs_time)) -gt "$cache_valid" ]; then
    checking || refresh >&2 || fail 'cannot update the package lists'
    # As in Ansible, new package lists count as a change only if the task does nothing else.
    if [ "$lvs_manager $# $upgrade" = 'apt-get 0 ' ] && { checking || [ "$(read_lists_time)" != "$lvs_time" ]; }; then changed; fi
  fi
fi
lvs_before=$(list_installed)
if [ -n "$upgrade" ]; then
  upgrade_all
elif [ $# = 0 ]; then
  [ "$autoclean" = 1 ] && manage autoclean
  [ "$autoremove" = 1 ] && manage autoremove
else
  case $state:$lvs_manager in
    absent:*) run_selected may_be_installed remove_packages "$@" ;;
    latest:dnf | latest:yum)
      run_selected is_installed 'manage upgrade' "$@"
      [ "$only_upgrade" = 1 ] || run_selected is_missing install_packages "$@" ;;
    *) run_selected needs_install install_packages "$@" ;;
  esac
fi
[ "$(list_installed)" = "$lvs_before" ] || changed
:`,
};
