/** The checks that `lvsctl migrate` runs before it changes anything. */
import type { Config } from '../../../model/config/config.ts';
import { omitUnusedDestinations, selectDirectorConfig } from '../../../model/config/per-director.ts';
import { checkKeepalivedCompatibility, type KeepalivedCompatibility } from '../../convert/keepalived/compatibility.ts';
import { type Loss, listLossesOnReturn } from '../../convert/keepalived/migration-losses.ts';
import { serializeConfigForHash } from '../../host/desired/agent-config.ts';
import { listMixedConfigs } from '../../host/desired/keepalived-peer-config.ts';
import { isKeepalivedRunning, KEEPALIVED_UNIT } from '../../host/operations/keepalived-service.ts';
import { type DirectorMigrationState, getMigrationState } from '../../jobs/migrate/director-state.ts';
import { combineFindings, type Findings } from '../../jobs/migrate/findings.ts';
import { type MigrationPlan, planMigration } from '../../jobs/migrate/plan.ts';
import { withRaisedPriority } from '../../jobs/migrate/raise-priority.ts';
import type { ClusterSnapshot } from '../../judge/plan/cluster-snapshot.ts';
import { planHosts } from '../../judge/plan/plan.ts';
import { sha256Hex } from '../../load/load-cluster.ts';
import { type KeepalivedDirector, readKeepalivedDirector } from '../../load/read-keepalived-director.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import { verifyBehaviour } from './verify-behaviour.ts';

export interface CheckOptions {
  readonly back?: boolean;
  readonly partial?: boolean;
  readonly allowFault?: boolean;
  /** The names of the accepted losses. Each value may list several, separated by commas. */
  readonly acceptLoss?: readonly string[];
}

export interface CheckedMigration {
  readonly migration: MigrationPlan;
  readonly sides: readonly DirectorMigrationState[];
  /**
   * Blocking problems: errors in the plan, failed preconditions, differences between keepalived.conf and the topology,
   * and losses that are not accepted.
   */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly losses: readonly (Loss & { readonly accepted: boolean })[];
  readonly unread: readonly string[];
}

export async function checkMigration(
  config: Config,
  { hostSnapshots, shared }: ClusterSnapshot,
  director: string,
  options: CheckOptions,
): Promise<CheckedMigration> {
  const { back = false, partial = false, acceptLoss = [] } = options;
  const present = hostSnapshots.flatMap((reading) => ('facts' in reading ? [reading] : []));
  const unread = hostSnapshots.flatMap((reading) => ('failure' in reading ? [reading.target.wanted.host] : []));
  const sides = present.map(({ target, facts }) => getMigrationState(config, target.wanted.host, facts));
  const migration = planMigration({
    config,
    director,
    back,
    partial,
    sides,
    unread,
    configHash: shared.configHash,
    isIntermediateConfig: (name, hash) =>
      listMixedConfigs(config, name).some((candidate) => matchesConfigHash(candidate, name, hash)),
  });
  if (migration.done) return { migration, sides, problems: [], warnings: [], losses: [], unread };
  const problems = [...migration.refusals, ...(back ? [] : checkPreconditions(hostSnapshots, shared, director))];
  const warnings = [...migration.warnings];
  let ownLosses: readonly Loss[] = [];
  for (const snapshot of present) {
    const { host } = snapshot.target.wanted;
    if (back ? host !== director : !isKeepalivedRunning(snapshot.facts)) continue;
    const own = getOwnConfig(config, host);
    const found = back
      ? await checkReturn(own, snapshot, hasPeerWithAgent(sides, director))
      : await checkDirector(own, snapshot, host === director, options.allowFault ?? false);
    problems.push(...found.problems.map((message) => nameHost(host, message)));
    warnings.push(...found.warnings.map((message) => nameHost(host, message)));
    if (host === director) ownLosses = found.losses;
  }
  const losses = judgeLosses(director, ownLosses, acceptLoss);
  problems.push(...describeRefusedLosses(losses.filter(({ accepted }) => !accepted)));
  warnings.push(...losses.flatMap(({ accepted, message }) => (accepted ? [`accepted loss: ${message}`] : [])));
  return { migration, sides, problems, warnings, losses, unread };
}

/** Returns the configuration with the values and the realservers of one director. */
function getOwnConfig(config: Config, director: string): Config {
  const own = selectDirectorConfig(config, director);
  return { ...own, services: own.services.map(omitUnusedDestinations) };
}

type ReadDirector = Extract<HostSnapshot, { facts: unknown }>;

/** Compares a director's keepalived with the topology: its files, and on the migrated director its behaviour too. */
async function checkDirector(
  config: Config,
  { target, facts, connection }: ReadDirector,
  isMigrated: boolean,
  allowsFault: boolean,
): Promise<Findings> {
  const director = target.wanted.host;
  const keepalived = await readKeepalivedDirector(connection);
  const { vrrpProblems, services, remarks, losses } = compareKeepalivedConfig(config, director, keepalived);
  const inFiles = { problems: [...vrrpProblems, ...services], warnings: remarks, losses };
  if (!isMigrated) return inFiles;
  return combineFindings([
    inFiles,
    await verifyBehaviour({ config, director, facts, connection, allowsFault }, keepalived),
  ]);
}

/** Checks that keepalived will work again on a director. */
async function checkReturn(
  config: Config,
  { target, connection }: ReadDirector,
  mustMatch: boolean,
): Promise<Findings> {
  const keepalived = await readKeepalivedDirector(connection);
  const losses = listLossesOnReturn(config, keepalived.parsed, keepalived.host.markRules);
  if (!mustMatch) return combineFindings([{ losses }]);
  const { vrrpProblems, services, remarks } = compareKeepalivedConfig(config, target.wanted.host, keepalived);
  return { problems: vrrpProblems, warnings: [...services, ...remarks], losses };
}

/** A message about a line of a director's file already starts with the director's name. */
function nameHost(host: string, message: string): string {
  return message.startsWith(`${host}:`) ? message : `${host}: ${message}`;
}

function judgeLosses(host: string, losses: readonly Loss[], acceptLoss: readonly string[]): CheckedMigration['losses'] {
  const names = acceptLoss.flatMap((list) => list.split(','));
  return losses.map(({ name, message }) => ({
    name,
    message: nameHost(host, message),
    accepted: names.includes(name),
  }));
}

function describeRefusedLosses(losses: readonly Loss[]): string[] {
  if (losses.length === 0) return [];
  const names = [...new Set(losses.map(({ name }) => name))];
  return [
    [
      'the migration would lose these settings, or cannot verify them:',
      ...losses.map(({ name, message }) => `[${name}] ${message}`),
      `correct the topology or the director, or pass --accept-loss ${names.join(',')}`,
    ].join('\n  '),
  ];
}

/** With --back, keepalived does not run yet, so the file that it will read is compared. */
function compareKeepalivedConfig(
  config: Config,
  director: string,
  { conf, host }: KeepalivedDirector,
): KeepalivedCompatibility {
  if (conf !== null) return checkKeepalivedCompatibility(config, director, conf, host.include, host);
  const problem = `cannot compare the topology with keepalived's configuration: ${host.keepalived.config} does not exist`;
  return { vrrpProblems: [problem], services: [], losses: [], remarks: [] };
}

/** Without such a peer, all run keepalived after `--back`, and its file need not match the topology. */
function hasPeerWithAgent(directorStates: readonly DirectorMigrationState[], director: string): boolean {
  return directorStates.some(
    (side) => side.director !== director && (side.speaks === 'agent' || side.speaks === 'both'),
  );
}

/** Also accepts the variant with the raised VRRP priority that a migration uses. */
function matchesConfigHash(config: Config, director: string, hash: string): boolean {
  return [config, withRaisedPriority(config, director)].some(
    (candidate) => sha256Hex(serializeConfigForHash(candidate)) === hash,
  );
}

/** Checks the same preconditions as `lvsctl apply`, but does not treat the running keepalived as a problem. */
function checkPreconditions(
  readings: ClusterSnapshot['hostSnapshots'],
  shared: ClusterSnapshot['shared'],
  director: string,
): string[] {
  const withoutKeepalived = readings.map((reading): HostSnapshot => {
    if ('failure' in reading) return reading;
    const units = { ...reading.facts.units };
    delete units[KEEPALIVED_UNIT];
    return { ...reading, facts: { ...reading.facts, units } };
  });
  const directorPlans = planHosts(withoutKeepalived, shared).filter(({ host }) => host === director);
  return directorPlans.flatMap(({ host, problems }) => problems.map((problem) => `${host}: ${problem}`));
}
