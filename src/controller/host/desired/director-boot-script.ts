/**
 * The script that runs before the agent starts. It loads the kernel modules and sets the sysctls that lvsctl manages.
 * systemd normally does this at boot, but that can fail in three ways: modules-load may be disabled, a later sysctl.d
 * file may override lvsctl's file, or the net.ipv4.vs keys may not exist yet.
 *
 * The agent sets temporary sysctl values during a drain or a planned failover. The script skips the sysctls while such
 * values are set, because they must survive a restart of the agent.
 */
import { AGENT_PATHS } from './agent-units.ts';
import { OPTIONAL_MODULE_PREFIX } from './kernel-modules-file.ts';
import { MANAGED_PATHS } from './managed-file.ts';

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
