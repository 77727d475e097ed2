/**
 * What a director does before its agent starts: the modules and sysctls of its files once more. At boot systemd has done it,
 * unless modules-load is switched off, a later file of somebody else won, or the keys of net.ipv4.vs were not there yet.
 * Not the sysctls while an agent has changed some for a drain or a hand-over: these go on over its restart.
 */
import { AGENT_PATHS } from './agent-units.ts';
import { MANAGED_PATHS } from './managed-file.ts';
import { OPTIONAL_MODULE_PREFIX } from './modules-file.ts';

export function renderDirectorScript(): string {
  return `#!/bin/sh
[ ! -r ${MANAGED_PATHS.modules} ] || while read -r module; do
  module=\${module#'${OPTIONAL_MODULE_PREFIX}'}
  case $module in '' | '#'*) ;; *) modprobe -q "$module" ;; esac
done <${MANAGED_PATHS.modules}
! grep -qs '"before"' ${AGENT_PATHS.temporarySysctls} || exit 0
for program in /usr/lib/systemd/systemd-sysctl /lib/systemd/systemd-sysctl; do
  [ ! -x "$program" ] || exec "$program" ${MANAGED_PATHS.sysctl}
done
`;
}
