/**
 * Temporarily raises an agent's VRRP priority and enables preemption, so that the agent takes over from a running
 * keepalived. The agent adds and announces the VIPs before keepalived removes them. Does no I/O.
 */
import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';

/** The highest priority below that of the address owner (RFC 9568 section 5.2.4). */
export const TAKEOVER_PRIORITY = 254;

/**
 * Returns the configuration with the director's VRRP priority raised in all its instances, not only in those that must
 * move. There is therefore only one such configuration per director. After an interrupted migration, lvsctl can compute
 * it again and recognise it by its hash.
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

/** The agent preempts with TAKEOVER_PRIORITY, so the director's priority must be lower. */
export function canBePreempted(instance: InstanceConfig, director: string): boolean {
  return (instance.speakers.find((speaker) => speaker.director === director)?.priority ?? 0) < TAKEOVER_PRIORITY;
}
