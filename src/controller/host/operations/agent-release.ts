import type { Command } from '../../transport/shell/command.ts';
import { AGENT_PATHS } from '../desired/agent-units.ts';
import type { AgentFacts } from '../facts/agent-status.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './operation.ts';

/** Where an upload goes, and where it is unpacked: beside the releases, so that the last step is a rename. */
export const UPLOAD_PATH = `${AGENT_PATHS.root}/incoming.tar.gz`;
export const STAGING_FOLDER = `${AGENT_PATHS.root}/incoming`;

/** How much of a release has to be sent: all of it, all but Node (another release has the same), or nothing. */
export function findMissingReleaseParts(
  agent: AgentFacts,
  release: string,
  node: string,
): 'all' | 'all but node' | 'nothing' {
  if (agent.releases.includes(release)) return 'nothing';
  return Object.hasOwn(agent.nodes, node) ? 'all but node' : 'all';
}

/** By what a release and its parts are known; the three lines of its stamp. */
export interface ReleaseHashes {
  readonly hash: string;
  readonly node: string;
  readonly vrrpParts: string;
}

/**
 * Commands that make a release of what has been uploaded: unpacked, every hash verified, on the disk, then named by one rename.
 * Without the flush a power cut soon after leaves a complete name with empty files behind it (ext4 allocates late).
 */
export function buildUnpackCommands(agent: AgentFacts, { hash: release, node, vrrpParts }: ReleaseHashes): Command[] {
  const final = `${AGENT_PATHS.releases}/${release}`;
  const releaseWithSameNode = agent.nodes[node];
  return [
    runCommand('rm', '-rf', STAGING_FOLDER, final),
    runCommand('mkdir', '-p', STAGING_FOLDER, AGENT_PATHS.releases),
    runCommand('chmod', '0755', AGENT_PATHS.root, AGENT_PATHS.releases, STAGING_FOLDER),
    runCommand('tar', '-xzf', UPLOAD_PATH, '-C', STAGING_FOLDER, '--no-same-owner'),
    ...(releaseWithSameNode === undefined
      ? []
      : [runCommand('ln', '-f', `${AGENT_PATHS.releases}/${releaseWithSameNode}/node`, `${STAGING_FOLDER}/node`)]),
    runCommand('sh', '-c', releaseWithSameNode === undefined ? VERIFY : VERIFY_WITHOUT_NODE, STAGING_FOLDER),
    { kind: 'write', path: `${STAGING_FOLDER}/stamp`, mode: 0o644, content: `${release}\n${node}\n${vrrpParts}\n` },
    runCommand('sh', '-c', FLUSH, STAGING_FOLDER),
    runCommand('mv', '-T', STAGING_FOLDER, final),
    runCommand('sync', AGENT_PATHS.releases),
    runCommand('rm', '-f', UPLOAD_PATH),
  ];
}

const VERIFY = 'cd "$0" && sha256sum -c --quiet manifest';

const FLUSH = 'sync "$0"/* "$0"';

/** A linked Node was verified when it came; hashing its 127 MB again takes a small machine seconds. */
const VERIFY_WITHOUT_NODE = 'cd "$0" && grep -vx ".*  node" manifest | sha256sum -c --quiet';

/** After a failure: nothing of an upload stays behind. */
export const CLEAR_UPLOAD_COMMANDS: readonly Command[] = [runCommand('rm', '-rf', UPLOAD_PATH, STAGING_FOLDER)];

/** Points `current` at the wanted release and keeps one older one. The upload itself comes before, if anything is missing. */
export const agentReleaseOperation: Operation = {
  name: 'agent release',
  decide({ director }, { agent }, context) {
    const desired = context.release;
    if (director === null || agent === null || desired === null) return { nothing: 'no director' };
    const changes: Change[] = [];
    const commands: Command[] = [];
    if (!agent.releases.includes(desired)) {
      changes.push({ sign: '+', what: `release ${desired.slice(0, 12)}`, why: 'not uploaded yet' });
    }
    if (agent.current !== desired) {
      const why = agent.current === null ? 'none was in use' : `was ${agent.current.slice(0, 12)}`;
      changes.push({
        sign: agent.current === null ? '+' : '~',
        what: `${AGENT_PATHS.current} → ${desired.slice(0, 12)}`,
        why,
      });
      commands.push({ kind: 'link', path: AGENT_PATHS.current, target: `${AGENT_PATHS.releases}/${desired}` });
    }
    if (!agent.command || agent.current !== desired) {
      commands.push({ kind: 'link', path: AGENT_PATHS.command, target: `${AGENT_PATHS.current}/lvs-agent` });
      if (agent.current === desired) changes.push({ sign: '+', what: AGENT_PATHS.command, why: 'missing' });
    }
    const older = listObsoleteReleases(agent, desired);
    if (older.length > 0) {
      const names = older.map((item) => item.slice(0, 12)).join(', ');
      changes.push({ sign: '-', what: `release ${names}`, why: 'older than the last two' });
    }
    const partialUploads = agent.leftovers.filter((path) => path !== `${AGENT_PATHS.releases}/${desired}`);
    changes.push(
      ...partialUploads.map((what) => ({ sign: '-', what, why: 'left by an upload that was cut off' }) as const),
    );
    const obsolete = [...older.map((item) => `${AGENT_PATHS.releases}/${item}`), ...partialUploads];
    if (obsolete.length > 0) commands.push(runCommand('rm', '-rf', ...obsolete));
    return toOperationResult(changes, commands, 'the release is in use');
  },
};

/** All but the wanted one and one other: the one in use so far, to go back to by hand. */
function listObsoleteReleases({ releases, current, state }: AgentFacts, desired: string): string[] {
  const others = releases.filter((release) => release !== desired);
  const kept = [current, state?.release].find((candidate) => candidate && others.includes(candidate)) ?? others.at(-1);
  return others.filter((candidate) => candidate !== kept);
}
