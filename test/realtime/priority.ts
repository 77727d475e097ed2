/**
 * Starts programs at real-time priority, for the tests in this folder and for benchmarks. Such a program runs before
 * everything else, and some kernels do not throttle it, so a busy one would freeze the machine.
 */
import { readFileSync } from 'node:fs';

/** The kernel kills the program after this much CPU time without a sleep (RLIMIT_RTTIME). */
const BUSY_MICROSECONDS = 2_000_000;
/** The kernel kills the program after this much CPU time in total (RLIMIT_CPU), even if it sleeps now and then. */
const TOTAL_SECONDS = 30;
const MAX_REALTIME_INSTANCES = 50;

/**
 * Returns the command with real-time priority and CPU limits.
 * @param instances - the number of VRRP instances that the program runs. A large case stays at normal priority.
 */
export function withRealtimePriority(command: readonly string[], instances = 0): string[] {
  // A virtual machine cannot freeze its host, and Node.js needs seconds of CPU time to start there.
  if (readFileSync('/proc/cpuinfo', 'utf8').includes('User Mode Linux')) return ['chrt', '--rr', '20', ...command];
  if (instances > MAX_REALTIME_INSTANCES) return [...command];
  return ['prlimit', `--rttime=${BUSY_MICROSECONDS}`, `--cpu=${TOTAL_SECONDS}`, 'chrt', '--rr', '20', ...command];
}
