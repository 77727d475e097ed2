/**
 * Compares two agent configurations and lists the differences, one setting per line. A plain diff of the configuration
 * file is not possible, because the file is a single line and contains secrets. Does no I/O.
 */
import { maskUrl } from '../../../model/config/webhook-url.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import type { FileChange } from '../../host/operations/managed-files.ts';
import { isSecret } from '../../reach/records/find-secrets.ts';

/**
 * Returns the differences between two agent configuration files, with secrets redacted.
 * @param before - the agent's current configuration file, or an empty string
 * @param after - the new file
 */
export function diffAgentConfig(before: string, after: string): FileChange[] {
  const [oldSettings, newSettings] = [parseSettings(before), parseSettings(after)];
  if (oldSettings.length === 0) return [];
  const [oldSet, newSet] = [new Set(oldSettings), new Set(newSettings)];
  const lines = {
    before: oldSettings.filter((line) => !newSet.has(line)),
    after: newSettings.filter((line) => !oldSet.has(line)),
  };
  return [{ path: AGENT_PATHS.config, before: joinLines(lines.before), after: joinLines(lines.after) }];
}

function joinLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

function parseSettings(file: string): string[] {
  try {
    const { config } = JSON.parse(file) as { config?: unknown };
    return config === undefined ? [] : flattenSettings(config, '');
  } catch {
    return [];
  }
}

/** Gives lines such as `services.http.scheduler: "wrr"`. A list entry has its name, or else its index. */
function flattenSettings(value: unknown, path: string): string[] {
  if (isSecret(value)) return [`${path}: ***`];
  if (path === 'alerts.webhook.url') return [`${path}: ${maskUrl(String(value))}`];
  if (typeof value !== 'object' || value === null) return [`${path}: ${JSON.stringify(value)}`];
  const entries = Object.entries(value);
  if (entries.length === 0) return [`${path}: ${JSON.stringify(value)}`];
  return entries.flatMap(([key, entry]) => {
    const name = Array.isArray(value) ? getEntryName(entry, key) : key;
    return flattenSettings(entry, path === '' ? name : `${path}.${name}`);
  });
}

function getEntryName(value: unknown, index: string): string {
  const { name, director } = (value ?? {}) as { name?: unknown; director?: unknown };
  return [name, director].find((candidate) => typeof candidate === 'string') ?? index;
}
