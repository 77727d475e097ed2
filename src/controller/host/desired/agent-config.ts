/**
 * Builds the agent's configuration file: `{ generation, hash, self, config }`. The hash covers only cluster-wide
 * configuration, so all directors report the same hash. The generation is the version number of the configuration,
 * which lvsctl assigns.
 */
import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { memoize } from '../../../model/memoize.ts';

/** Leaves out the generation and the hash. Keys are sorted, so equal configurations give equal text. */
export function serializeAgentConfig(config: Config, self: string): string {
  return wrapConfig(serializeConfigForHash(config), self);
}

/** Returns the text from which the configuration hash is computed. */
export const serializeConfigForHash = memoize((config: Config): string => serializeConfig(config, serializeService));

/** Equal services give equal text. */
export const serializeService = memoize((service: ServiceConfig): string => {
  // The destinations of a service share the objects of its checks, which make up most of the text.
  const checks = service.realservers[0]?.checks ?? [];
  return toCanonicalJson(service, new Map(checks.map((check) => [check, toCanonicalJson(check)])));
});

/** Like {@link serializeConfigForHash}, but a service that `running` has unchanged is given by its name alone. */
export function serializeConfigChanges(config: Config, running: Config): string {
  const unchanged = new Set(running.services.map(serializeService));
  return serializeConfig(config, (service) =>
    unchanged.has(serializeService(service)) ? JSON.stringify(service.name) : serializeService(service),
  );
}

function serializeConfig(config: Config, toText: (service: ServiceConfig) => string): string {
  const stripped = stripControllerSettings(config);
  return toCanonicalJson(stripped, new Map([[stripped.services, `[${config.services.map(toText).join(',')}]`]]));
}

function wrapConfig(configText: string, self: string): string {
  return `{"config":${configText},"self":${JSON.stringify(self)}}`;
}

/** The difference between a running configuration and a new one. Both are identified by their hashes. */
export interface ConfigChanges {
  readonly base: string;
  readonly hash: string;
  /** The result of {@link serializeConfigChanges}. */
  readonly text: string;
}

/** Returns a body for PUT /v1/config that has only the changes. */
export function renderConfigChanges({ base, hash, text }: ConfigChanges, self: string, generation: number): string {
  const file = renderAgentConfigFile(wrapConfig(text, self), hash, generation);
  return `{"base":${JSON.stringify(base)},${file.slice(1)}`;
}

/** The result is the content of the file, and the body of PUT /v1/config. */
export function renderAgentConfigFile(text: string, hash: string, generation: number): string {
  return `${text.slice(0, -1)},"generation":${generation},"hash":${JSON.stringify(hash)}}\n`;
}

/** A change of a setting that only the controller uses, such as an SSH port, must not reconfigure agents. */
function stripControllerSettings(config: Config): Config {
  return {
    ...config,
    ssh: {},
    inventory: null,
    directors: config.directors.map((director) => ({ ...director, ssh: {}, sysctl: {} })),
    realservers: config.realservers.map((realserver) => ({ ...realserver, ssh: {}, sysctl: {} })),
  };
}
