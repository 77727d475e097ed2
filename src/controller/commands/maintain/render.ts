/** What a maintenance prints: sentences for people, one document for programs. */

import type { OverrideState } from '../../../model/status/agent-state.ts';
import type { Foreseen, MaintainedHost } from '../../cluster/maintenance/batches.ts';
import type { Maintained, MaintenanceEnd } from '../../cluster/maintenance/maintain.ts';
import type { Outcome } from '../../output/exit-code.ts';
import type { Output } from '../../output/output.ts';
import { recapText } from '../../output/recap.ts';

export function checkText({ batches, objections }: Foreseen, command: string): string {
  const lines = batches.map((hosts, index) => `batch ${index + 1}: ${hosts.join(', ')}`);
  const rest = objections.map((objection) => `then nobody may go out: ${objection}`);
  return [...lines, ...rest, `each: drained, until empty; ${command}; until healthy; its weight back`].join('\n');
}

/** @param drained - what a run that ended without giving it back has left */
export function tellLeftovers(
  output: Output,
  drained: readonly OverrideState[],
  hosts: readonly MaintainedHost[],
): void {
  for (const one of drained) {
    if (hosts.some(({ name }) => name === one.realserver)) output.note(`${leftText(one)}; this run goes on with it`);
    else output.warn(`${leftText(one)}; lvsctl undrain ${one.realserver} gives its weight back`);
  }
}

function leftText({ realserver, owner, since, reason }: OverrideState): string {
  return `${realserver} is still drained by an earlier run (${owner}, ${timeText(since)} UTC, ${reason})`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace('T', ' ');
}

export function tellEnd(output: Output, end: MaintenanceEnd, drained: readonly OverrideState[]): void {
  output.text(recapText([...end.hosts.map(recapOf), ...end.notBegun.map(untouched)], output.style));
  for (const { failure } of end.hosts) {
    if (failure === null) continue;
    output.error(failure.message);
    for (const hint of failure.hints) output.note(`hint: ${hint}`);
  }
  const { stop, notBegun } = end;
  if (stop !== null) {
    output.error(`stopped: ${stop.why}${notBegun.length > 0 ? `; nothing was done to ${notBegun.join(', ')}` : ''}`);
    for (const hint of stop.hints) output.note(`hint: ${hint}`);
  }
  for (const { realserver, owner } of drained) {
    output.warn(`${realserver} stays drained (by ${owner})`);
    output.note(`hint: the same lvsctl maintain goes on; lvsctl undrain ${realserver} gives its weight back as it is`);
  }
}

const NOTHING = { ok: 0, changed: 0, unreachable: 0, failed: 0, skipped: 0, rescued: 0, ignored: 0 };

function recapOf({ host, outcome, failure }: Maintained) {
  if (outcome === 'done') return { ...NOTHING, host, ok: 1, changed: 1 };
  const isAway = failure?.kind === 'unreachable' || failure?.kind === 'refused';
  return { ...NOTHING, host, ...(isAway ? { unreachable: 1 } : { failed: 1 }) };
}

function untouched(host: string) {
  return { ...NOTHING, host, skipped: 1 };
}

export function outcomesOf({ hosts, stop }: MaintenanceEnd): Outcome[] {
  const each = hosts.map(({ outcome, failure }): Outcome => {
    if (outcome === 'unhealthy') return 'policy';
    return failure?.kind ?? 'done';
  });
  return stop === null ? each : [...each, stop.kind];
}

export function endDocument(
  cluster: string,
  { hosts, notBegun, stop }: MaintenanceEnd,
  drained: readonly OverrideState[],
) {
  return {
    schema: 1,
    cluster,
    ended: stop === null ? 'done' : stop.kind,
    why: stop?.why ?? null,
    hosts: [
      ...hosts.map(({ host, outcome, seconds, failure }) => ({
        host,
        outcome,
        seconds,
        message: failure?.message ?? null,
      })),
      ...notBegun.map((host) => ({ host, outcome: 'not begun', seconds: 0, message: null })),
    ],
    drained: drained.map(({ realserver, owner, since, reason }) => ({ realserver, owner, since, reason })),
  };
}
