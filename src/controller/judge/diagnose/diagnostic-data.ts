/**
 * The evidence that `lvsctl doctor` collects from hosts and from the controller. The diagnostic rules use only these
 * values.
 */
import type { Config } from '../../../model/config/config.ts';
import type { Finding } from '../../../model/finding.ts';
import type { ArpAnswer } from '../../../model/status/arp-answers.ts';
import type { AgentEvent } from '../../../model/status/event.ts';
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import type { HostDiagnostics } from '../../host/facts/diagnostics.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import type { OperationDiff } from '../../host/operations/host-changes.ts';
import type { HostPlan } from '../plan/plan.ts';

export interface HostEvidence {
  readonly host: string;
  readonly wanted: DesiredHost;
  readonly plan: HostPlan;
  /** null if the host could not be read. `plan.failure` then has the reason. */
  readonly read: {
    readonly facts: HostFacts;
    readonly vitals: HostDiagnostics;
    readonly differences: readonly OperationDiff[];
    /** The agent's events of the last few minutes. */
    readonly events: readonly AgentEvent[];
    /** The hosts that have answered the agent's ARP probes for the VIPs. */
    readonly arpAnswers: readonly ArpAnswer[];
  } | null;
}

/** Where the controller is, seen from the cluster. Elsewhere than on its network, a VIP can belong to a stranger. */
export type ControllerLocation = 'on-network' | 'outside-lab' | 'behind-proxy' | 'unknown';

/** The result of a test connection from the controller to a service's VIP and port. */
export interface ListenerProbe {
  readonly service: string;
  /** Address and port, such as `10.77.1.100:80`. */
  readonly listener: string;
  /** The connection error, or null if the connection succeeded. */
  readonly error: string | null;
  /** Whether the VIP answered with a reset. The controller then has a route to it. */
  readonly isRefused?: boolean;
}

export interface ClusterEvidence {
  readonly config: Config;
  readonly hosts: readonly HostEvidence[];
  /** For each DNS name that was looked up, the addresses that it resolves to on the controller, or the error. */
  readonly names: Readonly<Record<string, readonly string[] | string>>;
  readonly answers: readonly ListenerProbe[];
  /** The result of the state and path verification, and the host checks that could not run. */
  readonly verification: readonly Finding[];
}

/** What the rules need that also run before a director gets traffic. */
export interface ReadHost extends Pick<HostEvidence, 'host' | 'wanted'> {
  readonly read: { readonly facts: HostFacts; readonly vitals: HostDiagnostics } | null;
}

export interface HostsEvidence {
  readonly config: Config;
  readonly hosts: readonly ReadHost[];
}

export function toSubject({ host, wanted }: Omit<ReadHost, 'read'>): { director: string } | { realserver: string } {
  return wanted.director === null ? { realserver: host } : { director: host };
}
