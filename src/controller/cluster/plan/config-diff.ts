/** What a director's agent would be told anew, one setting a line: the file itself is one long line, with secrets in it. Pure. */
import { AGENT } from '../../host/desired/agent-units.ts';
import type { FileChange } from '../../host/operations/managed-files.ts';
import { isSecret } from '../redact.ts';

/** @param before the agent's file as it is, or nothing; @param after the configuration that it gets */
export function configChange(before: string, after: string): FileChange[] {
  const [old, fresh] = [settingsIn(before), settingsIn(after)];
  if (old.length === 0) return [];
  const [had, has] = [new Set(old), new Set(fresh)];
  const lines = {
    before: old.filter((line) => !has.has(line)),
    after: fresh.filter((line) => !had.has(line)),
  };
  return [{ path: AGENT.config, before: textOf(lines.before), after: textOf(lines.after) }];
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

function settingsIn(file: string): string[] {
  try {
    const { config } = JSON.parse(file) as { config?: unknown };
    return config === undefined ? [] : settingsOf(config, '');
  } catch {
    return [];
  }
}

/** `services.http.scheduler: "wrr"`; entries of a list go by their names, where they have some. */
function settingsOf(value: unknown, path: string): string[] {
  if (isSecret(value)) return [`${path}: ***`];
  if (typeof value !== 'object' || value === null) return [`${path}: ${JSON.stringify(value)}`];
  const entries = Object.entries(value);
  if (entries.length === 0) return [`${path}: ${JSON.stringify(value)}`];
  return entries.flatMap(([key, one]) => {
    const name = Array.isArray(value) ? nameOf(one, key) : key;
    return settingsOf(one, path === '' ? name : `${path}.${name}`);
  });
}

function nameOf(value: unknown, index: string): string {
  const { name, director } = (value ?? {}) as { name?: unknown; director?: unknown };
  return [name, director].find((one) => typeof one === 'string') ?? index;
}
