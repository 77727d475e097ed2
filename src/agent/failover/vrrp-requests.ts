/** Forwards operator requests to the VRRP process, and derives status information from its reports. */

import { listRouterIds } from '../../model/config/vrrp-router-ids.ts';
import { type Finding, hostFinding } from '../../model/finding.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { HttpError } from '../runtime/http-error.ts';
import type { Journal } from '../runtime/journal.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { Recording, VrrpClient } from './vrrp-client.ts';

const NO_REALTIME_ALARM = hostFinding(
  'agent.vrrp_late',
  'the VRRP process has no real-time priority, so high load can cause a needless failover',
  'with cgroup v1, turn off the CPU controller (CPUAccounting, CPUQuota) in all units, then run `systemctl restart lvs-vrrp`',
);
const OVERLOAD_ALARM = hostFinding(
  'agent.vrrp_late',
  'the VRRP process cannot keep up, so advertisements are late and VIPs can move',
  'raise `advert_interval`, use fewer instances or a faster CPU, or block a flood of VRRP packets',
);

export class VrrpRequests {
  readonly #vrrpClient: VrrpClient;
  readonly #journal: Journal;

  constructor(vrrpClient: VrrpClient, journal: Journal) {
    this.#vrrpClient = vrrpClient;
    this.#journal = journal;
  }

  /**
   * Asks the VRRP process to hand over the MASTER role of this instance to another director.
   * @throws HttpError
   */
  stepDown(instance: string): void {
    const report = this.#requireInstance(instance);
    if (report.state !== 'MASTER')
      throw new HttpError('not_master', `cannot hand over ${instance}: this director is ${report.state}, not MASTER`);
    this.#vrrpClient.send({ type: 'yield', instance, cause: 'failover requested by an operator' });
    this.#journal.log('notice', 'vrrp.hand_over_requested', `${instance}: an operator requested a hand-over`, {
      instance,
    });
  }

  /**
   * Ends the lame-duck period of an instance. In that period, a former MASTER keeps serving its existing connections,
   * which the new MASTER forwards to it. Call this when no such connection is left.
   * @throws HttpError
   */
  endLameDuck(instance: string): void {
    this.#requireInstance(instance);
    this.#vrrpClient.send({ type: 'end-lame-duck', instance });
  }

  /**
   * Starts or stops recording the VRRP events to a file.
   * @returns the path and size of the file
   * @throws HttpError
   */
  async record(on: boolean): Promise<Pick<Recording, 'path' | 'bytes'>> {
    const recording = await this.#vrrpClient.record(on);
    if (recording === null) throw new HttpError('vrrp_unavailable', 'the VRRP process is not responding');
    const { path, bytes, error } = recording;
    if (error !== null) throw new HttpError('recording_failed', path === null ? error : `${error}: ${path}`);
    return { path, bytes };
  }

  #requireInstance(instance: string): InstanceReport {
    const report = this.#vrrpClient.instances.find(({ name }) => name === instance);
    if (!this.#vrrpClient.isAlive) throw new HttpError('vrrp_unavailable', 'the VRRP process is not responding');
    if (report === undefined)
      throw new HttpError('unknown_instance', `this director has no VRRP instance named ${instance}`);
    return report;
  }
}

/**
 * Returns the first VIP of each instance for which this director is MASTER. Other directors identify an instance by its
 * first VIP.
 */
export function listMasterVips({ isAlive, instances }: VrrpClient): string[] {
  if (!isAlive) return [];
  return instances.flatMap((instance) => (instance.state === 'MASTER' ? listRouterIds(instance).slice(0, 1) : []));
}

/**
 * Returns the alarms for the VRRP process. A VRRP process that is not running causes an alarm only if the configuration
 * needs that process.
 */
export function getVrrpAlarms({ isAlive, configError, report }: VrrpClient, stored: StoredConfig | null): Finding[] {
  if (isAlive)
    return [
      ...(configError === null
        ? []
        : [hostFinding('agent.config_failed', `the VRRP process rejected the configuration: ${configError}`)]),
      ...(report?.lacksRealtime ? [NO_REALTIME_ALARM] : []),
      ...(report?.isOverloaded ? [OVERLOAD_ALARM] : []),
    ];
  const { self, config } = stored ?? {};
  const needsVrrp =
    config?.instances.length ||
    config?.directors.some((director) => director.name === self && director.vips.length > 0);
  return needsVrrp ? [hostFinding('agent.vrrp_down', 'the VRRP process is not responding')] : [];
}
