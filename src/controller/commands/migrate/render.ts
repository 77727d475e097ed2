/** Text and JSON output of `lvsctl migrate`: the plan and the result. */

import type { VerificationReport } from '../../../model/finding.ts';
import type { DirectorMigrationState } from '../../jobs/migrate/director-state.ts';
import type { MigrationOutcome } from '../../jobs/migrate/migrate.ts';
import type { Output } from '../../output/output.ts';
import type { CheckedMigration } from './check.ts';

export function printMigrationPlan(cluster: string, plan: CheckedMigration, output: Output, check: boolean): void {
  const { migration, sides, problems, warnings } = plan;
  const { director, back } = migration;
  if (migration.done || problems.length > 0 || check) {
    const ended = 'nothing done';
    output.document({ schema: 1, cluster, ...buildMigrationDocument(plan), ended });
  }
  const style = check ? output.style : output.messageStyle;
  const print = (text: string): void => (check ? output.text(text) : output.note(text));
  print(sides.map(formatDirectorSummary).join('\n'));
  if (migration.done) {
    print(`nothing to do: ${director} already runs ${back ? 'keepalived' : 'lvs-agent with this topology'}`);
    return;
  }
  for (const warning of warnings) output.warn(warning);
  for (const problem of problems) output.error(problem);
  if (problems.length > 0) {
    output.note('nothing was changed');
    return;
  }
  print(migration.steps.map((step, index) => `  ${style.bold(`${index + 1}.`)} ${step}`).join('\n'));
}

const VRRP_DAEMON_LABELS: Readonly<Record<DirectorMigrationState['speaks'], string>> = {
  keepalived: 'keepalived (not managed yet)',
  agent: 'lvs-agent',
  both: 'keepalived and lvs-agent',
  nobody: 'neither keepalived nor lvs-agent',
};

function formatDirectorSummary({ director, speaks, holds }: DirectorMigrationState): string {
  return `${director}: ${VRRP_DAEMON_LABELS[speaks]}${holds.length === 0 ? '' : `, holds ${holds.join(', ')}`}`;
}

function buildMigrationDocument({ migration, sides, problems, warnings, losses, unread }: CheckedMigration) {
  const { director, back, way, moving, taker, steps } = migration;
  return {
    director,
    back,
    way,
    moving,
    taker,
    steps,
    directors: sides,
    unreadable: unread,
    problems,
    warnings,
    losses,
  };
}

export function printMigrationResult(
  cluster: string,
  plan: CheckedMigration,
  { ended, verification }: { readonly ended: MigrationOutcome; readonly verification: VerificationReport | null },
  output: Output,
): void {
  const { director, back } = plan.migration;
  output.document({
    schema: 1,
    cluster,
    ...buildMigrationDocument(plan),
    ended: verification?.passed === false || ended === 'restored' ? 'failed' : ended,
    restored: ended === 'restored',
    verification,
  });
  if (ended === 'restored') {
    output.note(`migration failed: ${director} runs keepalived again; fix the cause above, then run the same command`);
    return;
  }
  if (ended !== 'done') {
    output.note(
      `migration ${ended}: completed steps are kept; run the same command to continue, or lvsctl migrate ${director} --back to revert`,
    );
    return;
  }
  output.text(`${director} now runs ${back ? 'keepalived again' : 'lvs-agent'}`);
  const remaining = plan.sides.filter((side) => side.director !== director && side.speaks === 'keepalived');
  if (back || verification?.passed === false) return;
  if (remaining.length > 0)
    output.note(
      `keepalived still runs on ${remaining.map((side) => side.director).join(', ')}; next, run lvsctl migrate ${remaining[0]?.director}`,
    );
  else
    output.note(
      'all directors are migrated; next, review the changes to the realservers with lvsctl plan, then run lvsctl apply',
    );
}
