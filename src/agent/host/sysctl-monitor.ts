/**
 * Raises an alarm while a sysctl that affects traffic differs from the value that `lvsctl apply` saved on this
 * director. The saved file is the reference, because the agent's configuration lacks the sysctls of single hosts.
 *
 * The agent does not restore the value. Writing a forwarding sysctl resets the settings of every interface, and the
 * agent cannot tell another program from an operator or from an apply that is still running. The exception is
 * net.ipv4.vs.conntrack: writing it has no side effects, and without it source NAT fails while all checks pass.
 */

import { parseSysctlConf } from '../../model/sysctl-conf.ts';
import { describeSysctlDrift, findSysctlEffect } from '../../model/sysctl-drift.ts';
import type { Sysctls } from '../kernel/sysctls.ts';
import type { Runtime } from '../runtime/runtime.ts';

export interface SysctlMonitorOptions extends Runtime {
  /** The path of lvsctl's file in /etc/sysctl.d. */
  readonly sysctlFile: string;
  readonly sysctls?: Pick<Sysctls, 'write'>;
}

const CHECK_INTERVAL_MS = 1_000;
const CONNTRACK = 'net.ipv4.vs.conntrack';

export class SysctlMonitor {
  readonly #options: SysctlMonitorOptions;
  readonly #read: (name: string) => string | undefined;
  #dueMs = 0;
  #lastSeen: readonly string[] = [];
  #confirmed: readonly string[] = [];

  /** @param read - reads a sysctl, ignoring the agent's temporary changes; undefined if the sysctl does not exist */
  constructor(options: SysctlMonitorOptions, read: (name: string) => string | undefined) {
    this.#read = read;
    this.#options = options;
  }

  /** The alarms, one message each. The values are read again, so that an alarm ends as soon as its value is right. */
  get alarms(): string[] {
    return this.#confirmed.length === 0 ? [] : this.#findDrift().filter((alarm) => this.#confirmed.includes(alarm));
  }

  /**
   * Compares the sysctls if a check is due. A difference is reported only if two consecutive checks find it, because
   * `lvsctl apply` writes the file shortly before it sets the values.
   */
  check(): void {
    const { journal, clock, sysctls } = this.#options;
    if (clock.now() < this.#dueMs) return;
    this.#dueMs = clock.now() + CHECK_INTERVAL_MS;
    const seen = this.#findDrift();
    const confirmed = seen.filter((alarm) => this.#lastSeen.includes(alarm));
    for (const alarm of confirmed)
      if (!this.#confirmed.includes(alarm)) journal.log('warning', 'agent.sysctl_drifted', alarm);
    if (confirmed.some((alarm) => alarm.startsWith(`${CONNTRACK} `))) sysctls?.write(CONNTRACK, '1');
    this.#lastSeen = seen;
    this.#confirmed = confirmed;
  }

  #findDrift(): string[] {
    let text: string;
    try {
      text = this.#options.fs.readFileSync(this.#options.sysctlFile, 'utf8');
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      return code === 'ENOENT' ? [] : [`cannot check the sysctls: ${message}`];
    }
    return parseSysctlConf(text).flatMap(({ key, value }) => (value === null ? [] : this.#compare(key, value)));
  }

  #compare(key: string, wanted: string): string[] {
    const effect = findSysctlEffect(key, wanted);
    const actual = effect === null ? undefined : this.#read(key);
    if (actual === undefined || actual === wanted) return [];
    return [
      `${describeSysctlDrift(key, actual, wanted, effect)}. Run lvsctl doctor to find the cause, and lvsctl apply to restore the value`,
    ];
  }
}
