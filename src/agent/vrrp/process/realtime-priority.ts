/** Reads and changes the real-time priority that the VRRP process gets from its parent (see native/twin.c). */
import { readdirSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { getSystemErrorMessage } from 'node:util';
import type { Rawio } from '../../kernel/rawio.ts';

/** The position of `rt_priority` among the fields of /proc/self/stat after the command name (proc_pid_stat(5)). */
const PRIORITY_FIELD = 37;
const SCHED_OTHER = 0;

function readScheduling(): { readonly priority: number; readonly policy: number } {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const [priority, policy] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(PRIORITY_FIELD);
  return { priority: Number(priority), policy: Number(policy) };
}

export function lacksRealtimePriority(environment: NodeJS.ProcessEnv): boolean {
  return environment['LVS_REALTIME_PRIORITY'] !== undefined && readScheduling().policy === SCHED_OTHER;
}

/** Returns a function that gives all threads normal priority, or the present priority again, and returns any error. */
export function createRealtimeSwitch(rawio: Rawio): (isOn: boolean) => string | undefined {
  const realtime = readScheduling();
  return (isOn) => {
    if (realtime.priority === 0) return undefined;
    const { policy, priority } = isOn ? realtime : { policy: SCHED_OTHER, priority: 0 };
    const results = readdirSync('/proc/self/task').map((id) => rawio.setScheduler(Number(id), policy, priority));
    const failure = results.find((result) => result < 0 && result !== -constants.errno.ESRCH);
    return failure === undefined ? undefined : getSystemErrorMessage(failure);
  };
}
