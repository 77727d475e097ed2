/** Returns directors to their previous configuration after a change has failed its verification. */
import type { Config } from '../../../model/config/config.ts';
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
import { preserveSysctls } from '../plan/plan-single-service.ts';
import { findRenames } from '../plan/renames.ts';
import type { PreviousConfig } from './baseline.ts';
import { convergeHost, type HostRun, type Run, reportActivity, runSteps } from './execute-host-commands.ts';

const WHY = 'the new configuration failed its verification';

/**
 * Restores one director. The agent release stays. A director that the previous configuration does not have is stopped.
 * @param config - the new configuration, in which the director may have another name
 * @param factsBefore - the state of the director before the apply
 */
export async function restoreDirector(
  run: Run,
  host: HostRun,
  config: Config,
  { config: previous, hash, generation }: PreviousConfig,
  factsBefore: HostFacts,
): Promise<boolean> {
  const { host: newName } = host.target.wanted;
  const rename = findRenames(previous, config).find(({ section, to }) => section === 'directors' && to === newName);
  const name = rename?.from ?? newName;
  reportActivity(run, host, 'restoring the previous configuration');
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
  const base = run.shared.digest(serializeConfigForHash(config));
  const configChanges = [{ base, hash, text: serializeConfigChanges(previous, config) }];
  const file =
    renderChangesFor(name, host.facts, { configChanges, configHash: hash, generation }) ??
    renderAgentConfigFile(serializeAgentConfig(previous, name), hash, generation);
  const request = { name: AGENT_STEP, commands: [buildAgentRequest('PUT', '/v1/config/restore', file)] };
  const change: Change = { sign: '~', what: `configuration, generation ${generation}`, why: WHY };
  const isRestored =
    (await runSteps(earlierRun, earlierHost, [request], [change])) &&
    (await convergeHost(earlierRun, earlierHost, wanted, {
      doing: 'restoring the previous host settings',
      done: 'restored the previous host settings',
    }));
  host.failure = earlierHost.failure;
  // Read the host again, because the facts of `earlierHost` were collected for the previous configuration.
  return isRestored && (await runSteps(run, host, []));
}

/** Releases the BACKUPs that were held for an incompatible VRRP change. All directors must have been restored. */
export async function releaseRestoredBackups(run: Run, directors: readonly HostRun[]): Promise<void> {
  for (const host of directors.filter(({ facts }) => listHeldInstances(facts.agent).length > 0))
    await runSteps(run, host, [{ name: AGENT_STEP, commands: [buildReleaseHoldsCommand()] }]);
}
