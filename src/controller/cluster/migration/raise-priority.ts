/**
 * How an agent takes over from a keepalived that still serves: its priority goes above the other's for as long as it takes, and
 * it may pre-empt. It has the addresses and has announced them before the other hears of it and lets go. Pure.
 */
import type { Config } from '../../../model/config/config.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';

/** The highest that is not the owner's (RFC 9568 section 5.2.4). */
export const TAKEOVER_PRIORITY = 254;

/** All instances of that director, so that what an interrupted run has left is known again by its hash. */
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

/** Whether a director with this priority gives way to it. */
export function canBePreempted(instance: InstanceConfig, director: string): boolean {
  return (instance.speakers.find((speaker) => speaker.director === director)?.priority ?? 0) < TAKEOVER_PRIORITY;
}
