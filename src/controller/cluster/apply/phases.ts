/**
 * An apply in the parts that playbooks are written with: the same stages in the same order, with room for something in between.
 * First what realservers gain, then the directors, then what realservers need of them or need no more.
 */
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { decide } from '../../host/operations/host-changes.ts';
import type { Change } from '../../host/operations/operation.ts';
import { growing } from '../../host/operations/rollout-phases.ts';
import type { Part } from '../../playbook/definition/cluster-operations.ts';
import type { Target } from '../hosts.ts';
import { contextFor, type Shared } from '../plan/plan.ts';
import { applyHosts, type Ended, type Stage } from './apply.ts';
import type { Run } from './run.ts';

const STAGES: Readonly<Record<Part, readonly Stage[]>> = {
  realservers: ['realservers'],
  agents: ['realservers'],
  directors: ['holds', 'directors', 'release of holds', 'hand-over'],
  rest: ['return routes', 'default routes', 'clean-up'],
};

export function applyPart(run: Run, part: Part, hosts: readonly string[]): Promise<Ended> {
  return applyHosts(run, { stages: STAGES[part], hosts });
}

/** Why this part cannot be done for these hosts alone, in one sentence, or null. */
export function whyNotAlone({ pins }: Shared, part: Part, missing: readonly string[]): string | null {
  if (part !== 'directors' || pins.length === 0 || missing.length === 0) return null;
  const names = pins.map(({ instance }) => instance).join(' and ');
  return `${names} changes so that the directors do not understand each other meanwhile: ${missing.join(' and ')} must be part of the same task (no serial, no --limit)`;
}

/** What of a host's plan belongs to this part: all parts together are the plan. */
export function changesOf({ wanted }: Target, facts: HostFacts, shared: Shared, part: Part): readonly Change[] {
  const context = contextFor(facts, shared);
  const whole = decide(wanted, facts, context).changes;
  const isDirector = wanted.director !== null;
  if (isDirector !== (part === 'agents' || part === 'directors')) return [];
  const first = isDirector ? whole.filter(isUpload) : decide(growing(wanted, facts), facts, context).changes;
  if (part === 'agents' || part === 'realservers') return first;
  const done = new Set(first.map(({ sign, what }) => `${sign} ${what}`));
  return whole.filter(({ sign, what }) => !done.has(`${sign} ${what}`));
}

function isUpload({ sign, what }: Change): boolean {
  return sign === '+' && what.startsWith('release ');
}
