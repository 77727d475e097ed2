/**
 * Temporarily raises an agent's VRRP priority and enables preemption, so that the agent takes over from a running
 * keepalived. The agent adds and announces the VIPs before keepalived removes them. Does no I/O.
 */
import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';

/** The highest priority below that of the address owner (RFC 9568 section 5.2.4). */
export const TAKEOVER_PRIORITY = 254;

/**
 * Raises the director's priority in all its instances. The result is therefore always the same, so the next run can
 * recognise by its hash a configuration that an interrupted run left behind.
 */
export function withRaisedPriority(config: Config, director: string): Config {
  return { ...config, instances: config.instances.map((instance) => raisePriority(instance, director)) };
}

function raisePriority(instance: InstanceConfig, director: string): InstanceConfig {
  if (!instance.speakers.some((speaker) => speaker.director === director)) return instance;
  const speakers = instance.speakers
    .map((speaker) =>
      speaker.director === director ? { ...speaker, priority: Math.max(speaker.priority, TAKEOVER_PRIORITY) } : speaker,
    )
    .sort((a, b) => b.priority - a.priority);
  return { ...instance, speakers, preempt: true, preemptDelayMs: 0 };
}

/** Whether the director's priority is below the takeover priority. */
export function canBePreempted(instance: InstanceConfig, director: string): boolean {
  return (instance.speakers.find((speaker) => speaker.director === director)?.priority ?? 0) < TAKEOVER_PRIORITY;
}
