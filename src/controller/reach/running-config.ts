/**
 * Reads the configuration file of a director's agent. The file can have tens of megabytes, and a command needs it
 * several times. A large file is therefore compressed, and an unchanged one is neither sent nor parsed again.
 */
import { createHash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { type Config, configSchema } from '../../model/config/config.ts';
import { describeConfig } from '../../model/config/describe/describe-config.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { INPUT_LIMITS } from '../../model/input-limits.ts';
import { memoize } from '../../model/memoize.ts';
import { serializeConfigForHash, serializeService } from '../host/desired/agent-config.ts';
import { AGENT_PATHS } from '../host/desired/agent-units.ts';
import type { Digest } from '../host/desired/managed-file.ts';
import { quote } from '../transport/shell/quote.ts';
import type { Step } from '../transport/shell/script-step-types.ts';
import type { Connection, RunOptions } from '../transport/ssh/connection.ts';

/** The content of the file, as far as it is JSON. Nothing in it is validated. */
export interface ConfigFile {
  readonly exists: boolean;
  readonly config?: Config;
  readonly hash?: string;
  readonly generation?: number;
}

const COMPRESS_FROM_BYTES = 262_144;
/** The base64 form of the first bytes of gzip data (RFC 1952). */
const GZIP_START = 'H4sI';
/** The running configuration, the new one, and one that an interrupted apply has left. */
const MAX_KEPT_CONFIGS = 3;

const lastReads = new WeakMap<Connection, { readonly stamp: string; readonly file: ConfigFile }>();
/** Parsed configurations by the SHA-256 of their text. Directors with the same configuration share one object. */
const configs = new Map<string, Config>();

/** The services of the topology, by their text. They are valid. */
let knownServices = new Map<string, ServiceConfig>();

/** Lets later reads use the topology's own objects for equal services, which then need no validation or comparison. */
export function expectConfig({ services }: Config): void {
  knownServices = new Map(services.map((service) => [serializeService(service), service]));
}

/** Returns the step that reads the file and the parser of its output, so that other steps can share the round trip. */
export function prepareConfigRead(connection: Connection): { step: Step; parse(printed: string): ConfigFile } {
  const last = lastReads.get(connection);
  const path = quote(AGENT_PATHS.config);
  const text = `if [ -e ${path} ]; then
  s=$(stat -c '%s %i %z' ${path}); echo "stamp $s"
  if [ "$s" = ${quote(last?.stamp || 'none')} ]; then :
  elif [ "\${s%% *}" -ge ${COMPRESS_FROM_BYTES} ] && command -v gzip >/dev/null; then gzip -1 <${path} | base64
  else cat ${path}; fi
fi 2>/dev/null
:`;
  return {
    step: { name: 'configuration', text },
    parse(printed) {
      const [head = '', stamp = ''] = /^stamp (.*)\n/.exec(printed) ?? [];
      if (stamp !== '' && stamp === last?.stamp) return last.file;
      const file = { exists: printed !== '', ...parseConfigFile(printed.slice(head.length)) };
      if (file.config !== undefined) lastReads.set(connection, { stamp, file });
      return file;
    },
  };
}

/** @throws if the connection fails */
export async function readConfigFile(connection: Connection, options?: RunOptions): Promise<ConfigFile> {
  const { step, parse } = prepareConfigRead(connection);
  return parse((await connection.runScript([step], options)).steps[0]?.stdout ?? '');
}

/** Returns the configuration, or null if there is none or it does not match the hash in the file. */
export function getIntactConfig({ config, hash }: Omit<ConfigFile, 'exists'>, digest: Digest): Config | null {
  try {
    return config !== undefined && digest(serializeConfigForHash(config)) === hash ? config : null;
  } catch {
    return null;
  }
}

/** Whether the configuration has the form that a plan can describe. */
export const isUsableConfig = memoize((whole: Config): boolean => {
  try {
    const known = new Set(knownServices.values());
    const config = { ...whole, services: whole.services.filter((service) => !known.has(service)) };
    // The schema leaves the fields unchecked that the agent does not use. Describing them fails if they are malformed.
    return configSchema.safeParse(config).success && describeConfig(config).size > 0;
  } catch {
    return false;
  }
});

function withKnownServices(config: Config): Config {
  if (!Array.isArray(config.services)) return config;
  return {
    ...config,
    services: config.services.map((service) => knownServices.get(JSON.stringify(service)) ?? service),
  };
}

/** @param content - the text of the file, or the base64 form of its gzip data */
export function parseConfigFile(content: string): Omit<ConfigFile, 'exists'> {
  try {
    const text = content.startsWith(GZIP_START)
      ? gunzipSync(Buffer.from(content, 'base64'), { maxOutputLength: INPUT_LIMITS.hostOutputBytes }).toString()
      : content;
    // lvsctl and the agent write the configuration first, and after it the fields that differ between directors.
    const [, configText, rest] =
      /^\{"config":(.*),("self":"[^"]*","generation":\d+,"hash":"[^"]*"\})\n?$/.exec(text) ?? [];
    if (configText === undefined) return { ...JSON.parse(text) };
    return { ...JSON.parse(`{${rest}`), config: parseSharedConfig(configText) };
  } catch {
    return {};
  }
}

function parseSharedConfig(text: string): Config {
  const key = createHash('sha256').update(text).digest('hex');
  const config = configs.get(key) ?? withKnownServices(JSON.parse(text));
  configs.set(key, config);
  for (const oldest of [...configs.keys()].slice(0, -MAX_KEPT_CONFIGS)) configs.delete(oldest);
  return config;
}
