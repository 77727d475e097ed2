/** Configures, starts and restarts the lvs-agent and lvs-vrrp units on a director. */

import type { Command } from '../../transport/shell/command.ts';
import { renderAgentConfigFile, renderConfigChanges } from '../desired/agent-config.ts';
import { AGENT_PATHS, AGENT_UNIT, VRRP_UNIT } from '../desired/agent-units.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import {
  type Change,
  type Operation,
  type OperationContext,
  runCommand,
  toOperationResult,
} from './host-operation-interface.ts';
import { hasUnitChanged, UNIT_CHANGED } from './managed-files.ts';
import { buildVrrpRestartCommands, findVrrpRestartReason } from './vrrp-service.ts';

/** If a running agent gets a new configuration, the output of this step is its HTTP response. */
export const AGENT_STEP = 'agent';

/**
 * Configures and starts the agent on a director.
 * - A running agent receives the configuration through its control socket. If the new configuration fails, the agent
 * returns to the last one that worked.
 * - An agent that has to be started or restarted reads the configuration, and the start of a trial, from files.
 * - An upgrade reloads the separate VRRP process only if the program files of that process have changed.
 */
export const agentOperation: Operation = {
  name: AGENT_STEP,
  done: 'updated the agent',
  decide(desired, facts, context) {
    if (desired.director === null || facts.agent === null) return { nothing: 'not a director' };
    const start = findAgentStartReason(desired, facts, context);
    const vrrp = findVrrpRestartReason(desired, facts, context);
    const config = findConfigChangeReason(facts, context);
    const enabled = facts.units[AGENT_UNIT]?.enabled ?? false;
    const changes: Change[] = [];
    const code = 'agent-unit';
    if (config !== null) {
      changes.push({
        sign: '~',
        what: `configuration, generation ${context.generation}`,
        why: config,
        code: 'agent-config',
      });
    }
    if (!enabled) changes.push({ sign: '+', what: `${AGENT_UNIT} enabled`, why: 'would not start at boot', code });
    if (vrrp !== null) changes.push({ sign: '~', what: `${VRRP_UNIT} ${vrrp.verb}ed`, why: vrrp.why, code });
    if (start !== null) changes.push({ sign: '~', what: `${AGENT_UNIT} ${start.verb}ed`, why: start.why, code });
    const { configText } = desired.director;
    const renderFile = (): string => renderAgentConfigFile(configText, context.configHash, context.generation);
    const commands: Command[] = [
      ...(start && config !== null ? [...keepReplacedConfig(facts), ...writeConfig(renderFile(), facts, context)] : []),
      ...(enabled ? [] : [runCommand('systemctl', 'enable', '--quiet', AGENT_UNIT)]),
      // Start the units with separate commands, lvs-vrrp first, so that VRRP advertisements do not wait for lvs-agent
      // to load.
      ...(vrrp === null ? [] : buildVrrpRestartCommands(vrrp.verb)),
      ...(start ? [runCommand('systemctl', start.verb, AGENT_UNIT)] : []),
      ...(!start && config !== null
        ? [sendConfig(renderChangesFor(desired.host, facts, context) ?? renderFile(), context)]
        : []),
    ];
    return toOperationResult(changes, commands, 'already running with this configuration');
  },
};

/**
 * Saves a copy of the running configuration. The restarted agent needs the old names in it to move drains to renamed
 * realservers and services. A copy left by an interrupted run is not overwritten, because the agent never ran the
 * configuration that the interrupted run wrote.
 */
function keepReplacedConfig({ agent }: HostFacts): Command[] {
  if (!agent?.current || agent.state?.overrides.length === 0) return [];
  const script = '[ ! -f "$1" ] || [ -e "$2" ] || ln "$1" "$2"';
  return [runCommand('sh', '-c', script, 'sh', AGENT_PATHS.config, AGENT_PATHS.replacedConfig)];
}

/** Returns a request body with only the changed services, or undefined if the agent needs all of them. */
export function renderChangesFor(
  self: string,
  { agent }: HostFacts,
  { configChanges, configHash, generation }: Pick<OperationContext, 'configChanges' | 'configHash' | 'generation'>,
): string | undefined {
  const state = agent?.state;
  if (!state?.capabilities?.includes('config_changes')) return undefined;
  const changes = configChanges?.find(({ base, hash }) => base === state.config.hash && hash === configHash);
  return changes && renderConfigChanges(changes, self, generation);
}

function sendConfig(body: string, { isTrial }: OperationContext): Command {
  return buildAgentRequest('PUT', isTrial ? '/v1/config/trial' : '/v1/config', body);
}

/** Links $1 as $2, unless $2 has the text $3. An interrupted run may have written $1 without the agent ever using it. */
const KEEP_CONFIRMED_SCRIPT = '[ ! -f "$1" ] || grep -qsF "$3" "$2" || { rm -f "$2" && ln "$1" "$2"; }';

function writeConfig(content: string, { agent }: HostFacts, { isTrial }: OperationContext): Command[] {
  const { config, confirmedConfig, trialStart } = AGENT_PATHS;
  const write: Command = { kind: 'write', path: config, mode: 0o600, content: { secret: content } };
  if (!isTrial) return agent?.current ? [write, { kind: 'remove', path: confirmedConfig }] : [write];
  const hash = agent?.state ? (agent.state.trial?.confirmed ?? agent.state.config).hash : '';
  return [
    runCommand('sh', '-c', KEEP_CONFIRMED_SCRIPT, 'sh', config, confirmedConfig, hash),
    { kind: 'write', path: trialStart, mode: 0o600, content: '' },
    write,
  ];
}

/**
 * Builds a command that sends a request to the agent's control socket and prints the response. HTTP/1.0 makes the
 * response end with the stream. The request is marked secret because it may contain passwords.
 * @param seconds - how long the agent may take; the default ends before the default timeout of a script
 */
export function buildAgentRequest(method: 'PUT' | 'POST', path: string, body: string, seconds = 110): Command {
  const length = new TextEncoder().encode(body).length;
  const head = `${method} ${path} HTTP/1.0\r\nHost: agent\r\nContent-Type: application/json\r\nContent-Length: ${length}\r\n\r\n`;
  return {
    kind: 'run',
    argv: [`${AGENT_PATHS.current}/stdio`, AGENT_PATHS.controlSocket],
    stdin: { secret: `${head}${body}` },
    limit: { seconds, message: `the agent does not answer within ${seconds} s` },
  };
}

function findConfigChangeReason({ agent }: HostFacts, { configHash, generation }: OperationContext): string | null {
  if (!agent?.state) return `cannot read the agent's state: ${agent?.silence ?? 'unknown reason'}`;
  if (agent.state.trial !== undefined)
    return `generation ${agent.state.config.generation} is on trial and not confirmed`;
  if (agent.state.config.hash !== configHash) return 'the topology has changed';
  return agent.state.config.generation === generation
    ? null
    : 'only the generation number of the configuration needs an update';
}

function findAgentStartReason(
  desired: DesiredHost,
  facts: HostFacts,
  context: OperationContext,
): { verb: 'start' | 'restart'; why: string } | null {
  const unit = facts.units[AGENT_UNIT];
  if (!unit?.active) return { verb: 'start', why: 'not running' };
  const state = facts.agent?.state;
  if (!state)
    return {
      verb: 'restart',
      why: `the unit is active, but the agent's state cannot be read: ${facts.agent?.silence ?? 'no response'}`,
    };
  if (state.release !== context.release)
    return { verb: 'restart', why: `currently running release ${state.release.slice(0, 12)}` };
  return hasUnitChanged(MANAGED_PATHS.agentUnit, AGENT_UNIT, desired, facts, context)
    ? { verb: 'restart', why: UNIT_CHANGED }
    : null;
}
