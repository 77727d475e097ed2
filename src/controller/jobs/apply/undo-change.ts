/** Returns the updated directors to their previous configuration after a change has made things worse. */
import type { Config } from '../../../model/config/config.ts';
import { type Finding, hasCode } from '../../../model/finding.ts';
import { type DirectorView, findReadState } from '../../../model/status/director-view.ts';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigChanges,
  serializeConfigForHash,
} from '../../host/desired/agent-config.ts';
import { AGENT_UNIT } from '../../host/desired/agent-units.ts';
import { buildDesiredHosts } from '../../host/desired/compute-desired-state.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import { STOP_AGENT } from '../../host/operations/agent-removal.ts';
import { AGENT_STEP, buildAgentRequest, renderChangesFor } from '../../host/operations/agent-service.ts';
import { type Change, runCommand } from '../../host/operations/host-operation-interface.ts';
import { buildReleaseHoldsCommand, listHeldInstances } from '../../host/operations/vrrp-holds.ts';
import { preserveSysctls } from '../../judge/plan/plan-single-service.ts';
import { findRenames } from '../../judge/plan/renames.ts';
import { type ClusterAccess, verifyCluster } from '../../judge/verify/verify-cluster.ts';
import { convergeHost, type HostRun, isDirector, type Run, reportActivity, runSteps } from '../../steps/run/run.ts';
import type { ApplyBaseline, PreviousConfig } from './baseline.ts';
import { removeAddedVips } from './prepare-realservers.ts';

const WHY = 'the new configuration failed its verification';

export interface BadChange {
  readonly canary: HostRun;
  readonly baseline: ApplyBaseline;
  /** The state of each host before the apply. */
  readonly factsBefore: ReadonlyMap<HostRun, HostFacts>;
  /** The states that the verdict is based on. */
  readonly views: readonly DirectorView[];
  readonly reason: string;
  /** Whether another host may use a VIP that the change has added. */
  readonly hasConflict: boolean;
}

/** @returns the directors that run their previous configuration again, and those that may not */
export async function undoChange(
  run: Run,
  access: ClusterAccess,
  change: BadChange,
): Promise<{ readonly restored: string[]; readonly left: string[] }> {
  const { canary, baseline, factsBefore, views } = change;
  const directors = run.hosts.filter(isDirector);
  const isSilent = ({ target }: HostRun): number => Number(findReadState(views, target.wanted.host) === null);
  const updated = directors.filter(
    ({ facts, changed }) =>
      facts.agent?.state?.config.hash === run.shared.configHash &&
      (changed > 0 || baseline.previous?.hash !== run.shared.configHash),
  );
  const [restored, left]: [string[], string[]] = [[], []];
  // The canary was updated last, so it is the one that may be serving clients.
  for (const host of new Set([canary, ...updated.toSorted((a, b) => isSilent(a) - isSilent(b))]))
    ((await undoOn(run, host, access.config, change)) ? restored : left).push(host.target.wanted.host);
  if (left.length > 0) return { restored, left };
  for (const host of directors.filter(({ facts }) => listHeldInstances(facts.agent).length > 0))
    await runSteps(run, host, [{ name: AGENT_STEP, commands: [buildReleaseHoldsCommand()] }]);
  const realservers = [...factsBefore].filter(([host]) => change.hasConflict && !isDirector(host) && host.changed > 0);
  await Promise.all(realservers.map(([host, before]) => removeAddedVips(run, host, before)));
  await waitForRecovery({ ...access, awaited: restored }, baseline, restored);
  return { restored, left };
}

/** A trial is ended first, because that is quick, and works without the previous configuration's text. */
async function undoOn(run: Run, host: HostRun, config: Config, change: BadChange): Promise<boolean> {
  const { previous } = change.baseline;
  const wasOnTrial = host.trial !== undefined;
  reportActivity(run, host, 'restoring the previous configuration');
  if (wasOnTrial) {
    const body = `${JSON.stringify({ reason: run.mask?.(change.reason) ?? change.reason })}\n`;
    const request = { name: AGENT_STEP, commands: [buildAgentRequest('POST', '/v1/trial/undo', body)] };
    if (!(await runSteps(run, host, [request], [{ sign: '-', what: 'configuration on trial', why: WHY }])))
      return false;
    host.trial = undefined;
  }
  if (previous === null) return wasOnTrial && host.facts.agent?.state?.config.hash !== run.shared.configHash;
  return restoreDirector(run, host, config, previous, change.factsBefore.get(host) ?? host.facts);
}

/**
 * Restores one director. The agent release stays. A director that the previous configuration does not have is stopped.
 * @param config - the new configuration, in which the director may have another name
 * @param factsBefore - the state of the director before the apply
 */
async function restoreDirector(
  run: Run,
  host: HostRun,
  config: Config,
  { config: previous, hash, generation }: PreviousConfig,
  factsBefore: HostFacts,
): Promise<boolean> {
  const { host: newName } = host.target.wanted;
  const rename = findRenames(previous, config).find(({ section, to }) => section === 'directors' && to === newName);
  const name = rename?.from ?? newName;
  const desired = buildDesiredHosts(previous).find((candidate) => candidate.host === name);
  if (!desired?.director) {
    const commands = [runCommand('systemctl', 'disable', '--quiet', AGENT_UNIT), STOP_AGENT];
    return runSteps(run, host, [{ name: AGENT_STEP, commands }], [{ sign: '-', what: AGENT_UNIT, why: WHY }]);
  }
  // The agent's configuration has no per-host sysctls, so they come from the host's earlier files.
  const identity = {
    ...desired.identity,
    formerName: host.target.wanted.cluster === desired.cluster ? null : host.target.wanted.cluster,
  };
  const wanted = { ...preserveSysctls(desired, factsBefore), identity };
  const earlierRun = { ...run, shared: { ...run.shared, configHash: hash, generation } };
  const earlierHost = { ...host, target: { ...host.target, wanted } };
  const { config: active } = host.facts.agent?.state ?? {};
  const base = run.shared.digest(serializeConfigForHash(config));
  const configChanges = [{ base, hash, text: serializeConfigChanges(previous, config) }];
  const file =
    renderChangesFor(name, host.facts, { configChanges, configHash: hash, generation }) ??
    renderAgentConfigFile(serializeAgentConfig(previous, name), hash, generation);
  const request = { name: AGENT_STEP, commands: [buildAgentRequest('PUT', '/v1/config/restore', file)] };
  const change: Change = { sign: '~', what: `configuration, generation ${generation}`, why: WHY };
  const isRestored =
    ((active?.hash === hash && active.generation === generation) ||
      (await runSteps(earlierRun, earlierHost, [request], [change]))) &&
    (await convergeHost(earlierRun, earlierHost, wanted, {
      doing: 'restoring the previous host settings',
      done: 'restored the previous host settings',
    }));
  host.failure = earlierHost.failure;
  // Read the host again, because the facts of `earlierHost` were collected for the previous configuration.
  return isRestored && (await runSteps(run, host, []));
}

/** Waits until the checks that the change has broken pass again, so that the restored directors can take over. */
async function waitForRecovery(
  access: ClusterAccess,
  { config, findings }: ApplyBaseline,
  restored: readonly string[],
): Promise<void> {
  const wasBroken = ({ code, service }: Finding): boolean =>
    findings.some(
      (before) => before.code === code && before.service === service && hasCode(before, 'state.no_healthy_realserver'),
    );
  await verifyCluster(
    { ...access, config },
    {
      paths: false,
      awaitsRecovery: true,
      isAwaited: (finding) => restored.includes(finding.director ?? '') && !wasBroken(finding),
    },
  );
}
