/**
 * Migrates one director. The VIPs first move to another director. Then lvs-agent replaces keepalived, or keepalived
 * replaces lvs-agent. The director that took over the VIPs returns to its normal configuration only when the migrated
 * director is ready. If the new agent does not work, keepalived is restored. An interrupted migration is not rolled
 * back, and the next `lvsctl migrate` resumes it.
 */
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import type { Run, RunOutcome } from '../../steps/run/run.ts';
import { withExchangeKey } from '../../steps/update-directors/distribute-peer-sync-key.ts';
import { stageReleases } from '../../steps/update-directors/upload-agent-release.ts';
import { advanceGeneration, type MigrationContext } from './migration-state.ts';
import { preemptKeepalived, stepDown, verifySingleMaster } from './move-vips.ts';
import { reverseMigration, verifyNoFault } from './restore.ts';
import {
  installAgentFiles,
  restoreKeepalived,
  startAgent,
  stopKeepalived,
  updateOtherDirectors,
  waitForFirstCheckResults,
} from './switch-daemons.ts';

type Stage = readonly [name: string, run: () => Promise<boolean>];

/** `restored` means that the migration failed, and the director runs keepalived again. */
export type MigrationOutcome = RunOutcome | 'restored';

/** The stages whose failure shows that the new agent cannot replace keepalived. */
const AGENT_STAGES: readonly string[] = ['agent starts', 'trackers', 'owners'];

export async function migrate(initial: MigrationContext): Promise<MigrationOutcome> {
  const { migration, run, keepalived } = initial;
  const context = migration.back ? initial : await addExchangeKey(initial);
  if (context === null) return 'failed';
  const unfinished = await runStages(
    run,
    migration.back ? buildRollbackStages(context) : buildMigrationStages(context),
  );
  if (unfinished === null) return 'done';
  if (run.stopping()) return 'stopped';
  // A keepalived that was stopped by an earlier run may have an outdated configuration, so it is not started unasked.
  if (migration.back || !AGENT_STAGES.includes(unfinished) || !keepalived.includes(migration.director)) return 'failed';
  const reversed = await reverseMigration(context);
  return reversed !== null && (await runStages(run, buildRollbackStages(reversed))) === null ? 'restored' : 'failed';
}

/** Returns the name of the first stage that failed or did not start, or null if all succeeded. */
async function runStages(run: Run, stages: readonly Stage[]): Promise<string | null> {
  for (const [name, stage] of stages) {
    if (run.stopping()) return name;
    run.emit({ type: 'stage', name });
    if (!(await stage())) return name;
  }
  return null;
}

/** A new agent needs the peer sync key. */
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
    ['trackers', () => verifyNoFault(rest)],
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
