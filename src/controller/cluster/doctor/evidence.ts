/** All that has been looked at, on hosts and from here. Pure values: what is wrong is worked out from them alone. */
import type { Config } from '../../../model/config/config.ts';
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
  /** null: the host could not be read; `plan.failure` says why. */
  readonly read: {
    readonly facts: HostFacts;
    readonly vitals: HostDiagnostics;
    readonly differences: readonly OperationDiff[];
    /** Of its agent, of the last minutes. */
    readonly events: readonly AgentEvent[];
  } | null;
}

/** How a listener of a service answers this machine. */
export interface ListenerProbe {
  readonly service: string;
  /** `10.77.1.100:80` */
  readonly listener: string;
  /** null: it answers. */
  readonly error: string | null;
}

export interface ClusterEvidence {
  readonly config: Config;
  readonly hosts: readonly HostEvidence[];
  /** Name → addresses that a resolver gives here, or why none. */
  readonly names: Readonly<Record<string, readonly string[] | string>>;
  readonly answers: readonly ListenerProbe[];
}
