/** Finds out whether the VRRP process has the real-time priority that its unit asks for (see native/twin.c). */
import { readFileSync } from 'node:fs';

/** The position of `policy` among the fields of /proc/self/stat that follow the command name (proc_pid_stat(5)). */
const POLICY_FIELD = 38;
const SCHED_OTHER = '0';

export function lacksRealtimePriority(environment: NodeJS.ProcessEnv): boolean {
  if (environment['LVS_REALTIME_PRIORITY'] === undefined) return false;
  const stat = readFileSync('/proc/self/stat', 'utf8');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[POLICY_FIELD] === SCHED_OTHER;
}
