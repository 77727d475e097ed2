/** Implements `--diff`: shows changes inside managed files and in the agents' configuration. */
import { structuredPatch } from 'diff';
import type { FileChange } from '../../host/operations/managed-files.ts';
import { diffAgentConfig } from '../../judge/plan/config-diff.ts';
import type { HostPlan } from '../../judge/plan/plan.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import type { Style } from '../../output/style.ts';
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import { readConfigFile } from '../../reach/running-config.ts';

export type FileChangesByHost = ReadonlyMap<string, readonly FileChange[]>;

export interface DiffOptions {
  readonly diff?: boolean | undefined;
  readonly verbose?: number | undefined;
}

/** Includes the changes to an agent's configuration. The map is empty without --diff or -v. */
export async function collectFileChanges(
  readings: readonly HostSnapshot[],
  plans: readonly HostPlan[],
  { diff = false, verbose = 0 }: DiffOptions,
): Promise<FileChangesByHost> {
  if (!diff && verbose === 0) return new Map();
  const changes = plans.map(async (plan) => {
    const reading = readings.find(({ target }) => target.wanted.host === plan.host);
    // host/operations/agent-service.ts marks a change of the agent's configuration with this code.
    const hasConfigChange = plan.changes.some(({ code }) => code === 'agent-config');
    const settings = hasConfigChange && reading !== undefined ? await fetchAgentConfigChanges(reading) : [];
    return [plan.host, [...plan.files, ...settings]] as const;
  });
  return new Map(await Promise.all(changes));
}

async function fetchAgentConfigChanges(reading: HostSnapshot): Promise<FileChange[]> {
  const { director } = reading.target.wanted;
  if (!('connection' in reading) || director === null) return [];
  return diffAgentConfig(JSON.stringify(await readConfigFile(reading.connection)), director.configText);
}

export function formatDiff(changes: readonly FileChange[], style: Style): string[] {
  return changes.flatMap(({ path, before, after }) => {
    const { hunks } = structuredPatch(path, path, before ?? '', after ?? '', '', '', { context: 1 });
    const lines = hunks.flatMap((hunk) => hunk.lines);
    return [style.bold(`    ${path}`), ...lines.map((line) => `    ${colorDiffLine(escapeControlChars(line), style)}`)];
  });
}

function colorDiffLine(line: string, style: Style): string {
  if (line.startsWith('+')) return style.added(line);
  return line.startsWith('-') ? style.removed(line) : style.dim(line);
}
