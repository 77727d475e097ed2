/** What a director's agent would be told anew, one setting a line: the file itself is one long line, with secrets in it. Pure. */
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import type { FileChange } from '../../host/operations/managed-files.ts';
import { isSecret } from '../redact.ts';

/** @param before the agent's file as it is, or nothing; @param after the configuration that it gets */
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

/** `services.http.scheduler: "wrr"`; entries of a list go by their names, where they have some. */
function flattenSettings(value: unknown, path: string): string[] {
  if (isSecret(value)) return [`${path}: ***`];
  if (typeof value !== 'object' || value === null) return [`${path}: ${JSON.stringify(value)}`];
  const entries = Object.entries(value);
  if (entries.length === 0) return [`${path}: ${JSON.stringify(value)}`];
  return entries.flatMap(([key, one]) => {
    const name = Array.isArray(value) ? getEntryName(one, key) : key;
    return flattenSettings(one, path === '' ? name : `${path}.${name}`);
  });
}

function getEntryName(value: unknown, index: string): string {
  const { name, director } = (value ?? {}) as { name?: unknown; director?: unknown };
  return [name, director].find((candidate) => typeof candidate === 'string') ?? index;
}
