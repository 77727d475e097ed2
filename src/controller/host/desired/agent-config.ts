/**
 * Builds the agent's configuration file: `{ generation, hash, self, config }`. The hash covers only cluster-wide
 * configuration, so all directors report the same hash. The generation is the version number of the configuration,
 * which lvsctl assigns.
 */
import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import type { Config } from '../../../model/config/config.ts';

/**
 * Serializes the agent's configuration without its generation number and hash. Keys are sorted, so equal configurations
 * give equal text.
 */
export function serializeAgentConfig(config: Config, self: string): string {
  return toCanonicalJson({ self, config: stripControllerSettings(config) });
}

/** Returns the text from which the configuration hash is computed. */
export function serializeConfigForHash(config: Config): string {
  return toCanonicalJson(stripControllerSettings(config));
}

/**
 * Adds generation and hash to the serialized configuration. The result is the file content and the body of PUT
 * /v1/config.
 */
export function renderAgentConfigFile(text: string, hash: string, generation: number): string {
  return `${text.slice(0, -1)},"generation":${generation},"hash":${JSON.stringify(hash)}}\n`;
}

/**
 * Clears the settings that only the controller uses, so that changing an SSH port, for example, does not reconfigure
 * agents.
 */
function stripControllerSettings(config: Config): Config {
  return {
    ...config,
    ssh: {},
    inventory: null,
    directors: config.directors.map((director) => ({ ...director, ssh: {}, sysctl: {} })),
    realservers: config.realservers.map((realserver) => ({ ...realserver, ssh: {}, sysctl: {} })),
  };
}
