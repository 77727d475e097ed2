/**
 * Splits an apply into phases, so that playbooks can run tasks between the phases. The phases run the same stages in
 * the same order as a normal apply: additions on realservers, then directors, then routes and clean-up on realservers.
 */

import type { HostFacts } from '../../host/facts/host-facts.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/host-operation-interface.ts';
import { buildAddOnlyState } from '../../host/operations/realserver-update-phases.ts';
import { buildHostContext, type ClusterContext } from '../../judge/plan/plan.ts';
import type { Target } from '../../reach/read-hosts.ts';
import type { Run, RunOutcome } from '../../steps/run/run.ts';
import { type ApplyStage, applyHosts } from './apply.ts';
import type { ApplyVerifier } from './apply-verifier.ts';

/** The phases of an apply, in order. */
export type ApplyPhase = 'realservers' | 'agents' | 'directors' | 'rest';

const STAGES: Readonly<Record<ApplyPhase, readonly ApplyStage[]>> = {
  realservers: ['realservers'],
  agents: ['realservers'],
  directors: [
    'removed directors',
    'baseline',
    'holds',
    'directors',
    'release of holds',
    'hand-over',
    'removed realservers',
    'verification',
  ],
  rest: ['baseline', 'return routes', 'default routes', 'clean-up', 'verification'],
};

export function applyPhase(
  run: Run,
  verifier: ApplyVerifier,
  phase: ApplyPhase,
  hosts: readonly string[],
): Promise<RunOutcome> {
  return applyHosts(run, verifier, { stages: STAGES[phase], hosts });
}

/** Returns why the phase cannot run without the `missing` hosts, or null if it can. */
export function findPhaseBlocker(
  { pins }: ClusterContext,
  phase: ApplyPhase,
  missing: readonly string[],
): string | null {
  if (phase !== 'directors' || pins.length === 0 || missing.length === 0) return null;
  const names = pins.map(({ instance }) => instance).join(' and ');
  return `the change to VRRP ${names} is incompatible with directors that are not updated: include ${missing.join(' and ')} in the same task, and do not use serial or --limit`;
}

/** The changes of all phases together are the whole plan. */
export function listPhaseChanges(
  { wanted }: Target,
  facts: HostFacts,
  shared: ClusterContext,
  phase: ApplyPhase,
): readonly Change[] {
  const context = buildHostContext(facts, shared);
  const allChanges = planHostChanges(wanted, facts, context).changes;
  const isDirector = wanted.director !== null;
  if (isDirector !== (phase === 'agents' || phase === 'directors')) return [];
  const first = isDirector
    ? allChanges.filter(({ code }) => code === 'release-upload')
    : planHostChanges(buildAddOnlyState(wanted, facts), facts, context).changes;
  if (phase === 'agents' || phase === 'realservers') return first;
  const done = new Set(first.map(({ sign, what }) => `${sign} ${what}`));
  return allChanges.filter(({ sign, what }) => !done.has(`${sign} ${what}`));
}
