/**
 * Raises an alarm while a sysctl that affects traffic differs from the value that `lvsctl apply` saved on this
 * director. The saved file is the reference, because the agent's configuration lacks the sysctls of single hosts.
 *
 * The agent does not restore the value. Writing a forwarding sysctl resets the settings of every interface, and the
 * agent cannot tell another program from an operator or from an apply that is still running. The exception is
 * net.ipv4.vs.conntrack: writing it has no side effects, and without it source NAT fails while all checks pass.
 */

import { type Finding, hostFinding } from '../../model/finding.ts';
import { parseSysctlConf } from '../../model/sysctl-conf.ts';
import { describeSysctlDrift, findSysctlEffect } from '../../model/sysctl-drift.ts';
import type { Sysctls } from '../kernel/sysctls.ts';
import type { Runtime } from '../runtime/runtime.ts';

export interface SysctlMonitorOptions extends Runtime {
  /** The path of lvsctl's file in /etc/sysctl.d. */
  readonly sysctlFile: string;
  readonly sysctls?: Pick<Sysctls, 'write'>;
}

const CONNTRACK = 'net.ipv4.vs.conntrack';

interface Drift {
  readonly key: string;
  readonly alarm: Finding;
}

function isIn(list: readonly Drift[]): (drift: Drift) => boolean {
  return ({ alarm }) => list.some((own) => own.alarm.message === alarm.message);
}

export class SysctlMonitor {
  readonly #options: SysctlMonitorOptions;
  readonly #read: (name: string) => string | undefined;
  #lastSeen: readonly Drift[] = [];
  #confirmed: readonly Drift[] = [];

  /** @param read - reads a sysctl, ignoring the agent's temporary changes; undefined if the sysctl does not exist */
  constructor(options: SysctlMonitorOptions, read: (name: string) => string | undefined) {
    this.#read = read;
    this.#options = options;
  }

  /** The values are read again, so that an alarm ends as soon as its value is right. */
  get drifts(): Drift[] {
    return this.#confirmed.length === 0 ? [] : this.#findDrift().filter(isIn(this.#confirmed));
  }

  /**
   * Call this about once a second. A difference is reported only if two consecutive checks find it, because
   * `lvsctl apply` writes the file shortly before it sets the values.
   */
  check(): void {
    const { journal, sysctls } = this.#options;
    const seen = this.#findDrift();
    const confirmed = seen.filter(isIn(this.#lastSeen));
    for (const drift of confirmed) {
      if (!isIn(this.#confirmed)(drift)) journal.log('warning', 'agent.sysctl_drifted', drift.alarm.message);
      if (drift.key === CONNTRACK) sysctls?.write(CONNTRACK, '1');
    }
    this.#lastSeen = seen;
    this.#confirmed = confirmed;
  }

  #findDrift(): Drift[] {
    let text: string;
    try {
      text = this.#options.fs.readFileSync(this.#options.sysctlFile, 'utf8');
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      return code === 'ENOENT'
        ? []
        : [{ key: '', alarm: hostFinding('agent.sysctl_drifted', `cannot check the sysctls: ${message}`) }];
    }
    return parseSysctlConf(text).flatMap(({ key, value }) => (value === null ? [] : this.#compare(key, value)));
  }

  #compare(key: string, wanted: string): Drift[] {
    const effect = findSysctlEffect(key, wanted);
    const actual = effect === null ? undefined : this.#read(key);
    if (actual === undefined || actual === wanted) return [];
    const fix = 'Run lvsctl doctor to find the cause, and lvsctl apply to restore the value';
    return [{ key, alarm: hostFinding('agent.sysctl_drifted', describeSysctlDrift(key, actual, wanted, effect), fix) }];
  }
}
