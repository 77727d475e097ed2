/**
 * Migrates one director. The VIPs first move to another director. Then lvs-agent replaces keepalived, or keepalived
 * replaces lvs-agent. The director that took over the VIPs returns to its normal configuration only when the migrated
 * director is ready. An interrupted migration is not rolled back, and the next `lvsctl migrate` resumes it.
 */
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import type { RunOutcome } from '../apply/apply.ts';
import { withExchangeKey } from '../apply/distribute-peer-sync-key.ts';
import { stageReleases } from '../apply/upload-agent-release.ts';
import { advanceGeneration, type MigrationContext } from './migration-state.ts';
import { preemptKeepalived, stepDown, verifySingleMaster } from './move-vips.ts';
import {
  installAgentFiles,
  restoreKeepalived,
  startAgent,
  stopKeepalived,
  updateOtherDirectors,
  waitForFirstCheckResults,
} from './switch-daemons.ts';

type Stage = readonly [name: string, run: () => Promise<boolean>];

export async function migrate(initial: MigrationContext): Promise<RunOutcome> {
  const context = initial.migration.back ? initial : await addExchangeKey(initial);
  if (context === null) return 'failed';
  for (const [name, stage] of context.migration.back ? buildRollbackStages(context) : buildMigrationStages(context)) {
    if (context.run.stopping()) return 'stopped';
    context.run.emit({ type: 'stage', name });
    if (!(await stage())) return context.run.stopping() ? 'stopped' : 'failed';
  }
  return 'done';
}

/**
 * Adds the key that authenticates state sync between directors to the migration context, because a new agent needs this
 * key.
 */
async function addExchangeKey(context: MigrationContext): Promise<MigrationContext | null> {
  const agents = context.others.filter(({ facts }) => facts.units[AGENT_UNIT]?.active);
  const run = await withExchangeKey(context.run, [context.host, ...agents]);
  return run === null ? null : { ...context, run };
}

function buildMigrationStages(context: MigrationContext): Stage[] {
  const { run, host, migration } = context;
  const raises = migration.way === 'raise';
  // Agents reject a configuration with an older generation (version number), so each new configuration needs a higher
  // one. With the `raise` strategy, another director first gets a temporary configuration with a higher VRRP priority
  // (generation + 1). The final configuration follows (generation + 2).
  const [raised, last] = [advanceGeneration(run, 1), raises ? advanceGeneration(run, 2) : run];
  const rest = { ...context, run: last };
  return [
    ['release', () => stageReleases(run, [host])],
    ['files', () => installAgentFiles(rest)],
    ...(raises ? [['takeover', () => preemptKeepalived(context, raised, last)] satisfies Stage] : []),
    ['keepalived stops', () => stopKeepalived(rest)],
    ['agent starts', () => startAgent(rest)],
    ['verdicts', () => waitForFirstCheckResults(rest)],
    ['others', () => updateOtherDirectors(rest)],
    ['owners', () => verifySingleMaster(rest)],
  ];
}

function buildRollbackStages(context: MigrationContext): Stage[] {
  const stepsDown = context.migration.way === 'yield';
  return [
    ...(stepsDown ? [['yield', () => stepDown(context)] satisfies Stage] : []),
    ['keepalived starts', () => restoreKeepalived(context)],
    ['others', () => updateOtherDirectors(context)],
    ['owners', () => verifySingleMaster(context)],
  ];
}
