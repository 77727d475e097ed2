/**
 * Builds the last configuration for an agent that keepalived is about to replace. It makes the agent delete its IPVS
 * services and sync daemons when it stops. Otherwise keepalived would adopt the existing IPVS table, and realservers at
 * weight 0 would never get their weight back. Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigForHash,
} from '../../host/desired/agent-config.ts';
import { AGENT_STEP, buildAgentRequest } from '../../host/operations/agent-service.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import type { Run } from '../run/run.ts';

export function buildShutdownConfig(config: Config): Config {
  return {
    ...config,
    ipvs: { ...config.ipvs, onStop: 'flush' },
    sync: { ...config.sync, enabled: false },
  };
}

/** Builds the shell command that sends a temporary configuration to an agent. */
export function buildConfigStep(config: Config, director: string, { shared }: Run): Step {
  const hash = shared.digest(serializeConfigForHash(config));
  const file = renderAgentConfigFile(serializeAgentConfig(config, director), hash, shared.generation);
  return { name: AGENT_STEP, commands: [buildAgentRequest('PUT', '/v1/config', file)] };
}
