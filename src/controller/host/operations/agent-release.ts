/** Installs, activates and cleans up agent releases on a director. */
import type { Command } from '../../transport/shell/command.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import { AGENT_PATHS } from '../desired/agent-units.ts';
import type { AgentFacts } from '../facts/agent-status.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';
import { UNPACK_SCRIPT } from './release-archive.ts';

/** On the file system of the releases, so that an atomic rename can install the unpacked upload. */
export const UPLOAD_PATH = `${AGENT_PATHS.root}/incoming.gz`;
export const STAGING_FOLDER = `${AGENT_PATHS.root}/incoming`;

/** The Node.js binary is skipped if an installed release has the same one. */
export function findMissingReleaseParts(
  agent: AgentFacts,
  release: string,
  node: string,
): 'all' | 'all but node' | 'nothing' {
  if (agent.releases.includes(release)) return 'nothing';
  return Object.hasOwn(agent.nodes, node) ? 'all but node' : 'all';
}

/** These are the three lines of the file `stamp` in a release folder. */
export interface ReleaseHashes {
  readonly hash: string;
  readonly node: string;
  readonly vrrpParts: string;
}

/** The step that fails if a program of the release cannot run on the director. */
export const START_TEST_STEP = 'start test';

/**
 * Returns the steps that turn an upload into a complete release. The programs are tested at their final path, because
 * fapolicyd and SELinux decide by path. The stamp comes last: a folder without it is never activated.
 */
export function buildInstallSteps(agent: AgentFacts, { hash, node, vrrpParts }: ReleaseHashes): Step[] {
  const folder = `${AGENT_PATHS.releases}/${hash}`;
  const content = `${hash}\n${node}\n${vrrpParts}\n`;
  return [
    { name: 'agent release', commands: buildUnpackCommands(agent, folder, node) },
    { name: START_TEST_STEP, commands: [buildStartTest(folder)] },
    {
      name: 'release stamp',
      commands: [{ kind: 'write', path: `${folder}/stamp`, mode: 0o644, content }, runCommand('sync', '-f', folder)],
    },
  ];
}

/**
 * Starts every program once. An upgrade does not restart them all, so a broken one could otherwise go unnoticed until
 * the next boot. Without arguments, a C program exits with its code for wrong usage. LD_BIND_NOW makes the loader look
 * up every symbol at once, and SELinux may forbid Node's JIT compiler.
 */
const START_TEST = `cd "$0" || exit
export LD_BIND_NOW=1
try() {
  name=$1 wanted=$2; shift 2
  said=$("$@" 2>&1 </dev/null); code=$?
  [ $code != $wanted ] || return 0
  echo "$name exited with code $code: $(echo "$said" | grep -m 1 '^[A-Za-z]*Error' || echo "$said" | head -n 1)" >&2
  rm -rf "$0"; exit 1
}
try twin 5 ./twin
try stdio 5 ./stdio
try lvs-run 125 ./lvs-run
for f in vrrp.mjs agent.mjs; do try "node $f" 0 ./node --jitless $f --start-test; done`;

/** Generous, for a director under emulation. */
const START_TEST_SECONDS = 180;

/** The command removes the folder of a release that fails. */
export function buildStartTest(folder: string): Command {
  const limit = { seconds: START_TEST_SECONDS, message: `its programs did not start within ${START_TEST_SECONDS} s` };
  return { kind: 'run', argv: ['sh', '-c', START_TEST, folder], limit, extraTimeMs: START_TEST_SECONDS * 1000 };
}

/**
 * Returns commands that unpack an upload, verify every hash, flush it to disk and rename it into place. Without the
 * flush, a power failure could leave a release that looks complete but has empty files (ext4 delays allocation).
 */
function buildUnpackCommands(agent: AgentFacts, final: string, node: string): Command[] {
  const releaseWithSameNode = agent.nodes[node];
  return [
    runCommand('rm', '-rf', STAGING_FOLDER, final),
    runCommand('mkdir', '-p', STAGING_FOLDER, AGENT_PATHS.releases),
    runCommand('chmod', '0755', AGENT_PATHS.root, AGENT_PATHS.releases, STAGING_FOLDER),
    runCommand('sh', '-c', UNPACK_SCRIPT, UPLOAD_PATH, STAGING_FOLDER),
    // Remove the archive first, so that it is not flushed too.
    runCommand('rm', '-f', UPLOAD_PATH),
    ...(releaseWithSameNode === undefined
      ? []
      : [runCommand('ln', '-f', `${AGENT_PATHS.releases}/${releaseWithSameNode}/node`, `${STAGING_FOLDER}/node`)]),
    runCommand('sh', '-c', releaseWithSameNode === undefined ? VERIFY : VERIFY_WITHOUT_NODE, STAGING_FOLDER),
    runCommand('sync', '-f', STAGING_FOLDER),
    runCommand('mv', '-T', STAGING_FOLDER, final),
  ];
}

const VERIFY = 'cd "$0" && sha256sum -c --quiet manifest';

/** Skips a Node.js binary that is a hard link to a verified one, because hashing it takes seconds on a slow host. */
const VERIFY_WITHOUT_NODE = 'cd "$0" && grep -vx ".*  node" manifest | sha256sum -c --quiet';

/** Removes the remains of a failed upload. */
export const CLEAR_UPLOAD_COMMANDS: readonly Command[] = [runCommand('rm', '-rf', UPLOAD_PATH, STAGING_FOLDER)];

/** Points `current` at the release, which is uploaded earlier, and deletes all older ones but one. */
export const agentReleaseOperation: Operation = {
  name: 'agent release',
  done: 'selected the agent release',
  decide({ director }, { agent }, context) {
    const desired = context.release;
    if (director === null || agent === null || desired === null) return { nothing: 'not a director' };
    const changes: Change[] = [];
    const commands: Command[] = [];
    if (!agent.releases.includes(desired)) {
      changes.push({
        sign: '+',
        what: `release ${desired.slice(0, 12)}`,
        why: 'not uploaded yet',
        code: 'release-upload',
      });
    }
    if (agent.current !== desired) {
      const why = agent.current === null ? 'no release was active' : `was ${agent.current.slice(0, 12)}`;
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
      const names = older.map((release) => release.slice(0, 12)).join(', ');
      changes.push({ sign: '-', what: `release ${names}`, why: 'only two agent releases are kept on a director' });
    }
    const partialUploads = agent.leftovers.filter((path) => path !== `${AGENT_PATHS.releases}/${desired}`);
    changes.push(...partialUploads.map((what) => ({ sign: '-', what, why: 'left by an interrupted upload' }) as const));
    const obsolete = [...older.map((release) => `${AGENT_PATHS.releases}/${release}`), ...partialUploads];
    if (obsolete.length > 0) commands.push(runCommand('rm', '-rf', ...obsolete));
    return toOperationResult(changes, commands, 'the release is up to date');
  },
};

/** The previous release is kept for a manual rollback. */
function listObsoleteReleases({ releases, current, state }: AgentFacts, desired: string): string[] {
  const others = releases.filter((release) => release !== desired);
  const kept = [current, state?.release].find((candidate) => candidate && others.includes(candidate)) ?? others.at(-1);
  return others.filter((candidate) => candidate !== kept);
}
