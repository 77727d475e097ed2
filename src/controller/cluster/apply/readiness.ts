/** Whether a director has come up with what it was given: what the next one is waited for with. */

import type { AgentState, InstanceState } from '../../../model/status/agent-state.ts';
import type { DesiredHost } from '../../host/desired/desired-host.ts';
import type { AgentFacts } from '../../host/facts/agent-status.ts';
import type { OperationContext } from '../../host/operations/operation.ts';

export type Readiness =
  | { readonly settled: true }
  /** `final`: waiting longer will not mend it; `hints`: what will. */
  | { readonly settled: false; readonly why: string; readonly final: boolean; readonly hints?: readonly string[] };

/** @param pinned instances that are held, and hear no MASTER before that has changed too */
export function checkReadiness(
  wanted: DesiredHost,
  agent: AgentFacts | null,
  context: OperationContext,
  pinned: readonly string[] = [],
): Readiness {
  const { configHash, release } = context;
  const state = agent?.state;
  if (!state) return notReady(`the agent does not answer: ${agent?.silence ?? 'it is not running'}`);
  const { config, ipvs } = state;
  if (config.error !== null && config.hash !== configHash) {
    return { settled: false, why: `the agent went back to its last good configuration: ${config.error}`, final: true };
  }
  if (config.hash !== configHash) return notReady('the agent has not taken the configuration yet');
  if (release !== null && state.release !== release)
    return notReady(`the agent still runs release ${state.release.slice(0, 12)}`);
  if (wanted.director?.usesIpvs && !ipvs.inSync)
    return notReady(`IPVS is not programmed yet${ipvs.error ? `: ${ipvs.error}` : ''}`);
  const old = findOutdatedVrrpRelease(state, agent, context);
  if (old !== null) return notReady(`the VRRP process still runs release ${old.slice(0, 12)}`);
  const vrrp = checkVrrpReadiness(wanted, state, pinned);
  return vrrp.settled ? checkFirstResults(state) : vrrp;
}

/** The release of a VRRP process that is made of other parts than the wanted one. */
function findOutdatedVrrpRelease(
  { vrrp }: AgentState,
  agent: AgentFacts,
  { release, vrrpParts }: OperationContext,
): string | null {
  if (vrrp.release === undefined || vrrp.release === release) return null;
  return agent.vrrpParts[vrrp.release] === vrrpParts ? null : vrrp.release;
}

/** As the start gate of VRRP does: a director that balances to nobody yet is waited for, ten seconds at most. */
const FIRST_RESULT_TIMEOUT_MS = 10_000;

function checkFirstResults({ checks, at }: AgentState): Readiness {
  const pending = checks.find(({ verdict, since }) => verdict === 'unknown' && at - since < FIRST_RESULT_TIMEOUT_MS);
  return pending === undefined ? { settled: true } : notReady(`the first verdict of ${pending.check} is not in`);
}

/** The director asks again every few seconds: an address that was on its way out is gone by then. */
const ADDRESS_CONFLICT_TIMEOUT_MS = 10_000;
const ADDRESS_CONFLICT_HINT =
  'take the address off the host with that MAC; the director asks again every few seconds, and serves when nobody answers';

/** Somebody else has an address that it is to take: it does not serve before that is mended, and neither would the next director. */
function checkAddressConflict({ name, state, cause, since, owners = [] }: InstanceState, at: number): Readiness | null {
  if (state !== 'FAULT' || owners.length === 0) return null;
  const why = `VRRP instance ${name} is in FAULT: ${cause}`;
  return { settled: false, why, final: at - since >= ADDRESS_CONFLICT_TIMEOUT_MS, hints: [ADDRESS_CONFLICT_HINT] };
}

function checkVrrpReadiness(wanted: DesiredHost, { vrrp, at }: AgentState, pinned: readonly string[]): Readiness {
  const instances = wanted.director?.instances ?? [];
  if (instances.length > 0 && !vrrp.alive) return notReady('the VRRP process does not answer');
  for (const { name } of instances) {
    const instance = vrrp.instances.find((candidate) => candidate.name === name);
    if (instance === undefined || instance.state === 'INIT') return notReady(`VRRP instance ${name} has not begun`);
    const conflict = checkAddressConflict(instance, at);
    if (conflict !== null) return conflict;
    if (instance.state === 'BACKUP' && instance.master === null && !pinned.includes(name)) {
      const gate = instance.waitingFor ? ` and waits for ${instance.waitingFor}` : '';
      return notReady(`VRRP instance ${name} hears no MASTER${gate}`);
    }
  }
  return { settled: true };
}

function notReady(why: string): Readiness {
  return { settled: false, why, final: false };
}
