/**
 * Uploads the agent release to all directors in parallel. The release is activated later, when each director is
 * updated.
 */

import { createReadStream } from 'node:fs';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import { agentFact } from '../../host/facts/agent-status.ts';
import {
  buildInstallSteps,
  CLEAR_UPLOAD_COMMANDS,
  findMissingReleaseParts,
  START_TEST_STEP,
  UPLOAD_PATH,
} from '../../host/operations/agent-release.ts';
import { runCommand as command } from '../../host/operations/host-operation-interface.ts';
import { AGENT_QUERY } from '../../host/operations/required-host-facts.ts';
import { HostError, toHostFailure } from '../../reach/host-failure.ts';
import { type Archive, RELEASE_BUILDER, type Release, type ReleaseBuilder } from '../../release/build-agent-release.ts';
import { NodeBinaryError } from '../../release/node-binary.ts';
import { getSystem } from '../../system.ts';
import { extractErrorCause, suggestRemedy } from '../../transport/shell/error-cause.ts';
import type { StepResult } from '../../transport/shell/script-step-types.ts';
import { failHost, type HostRun, type Run, reportActivity } from '../run/run.ts';

/** The disk space needed for the unpacked release plus its archive, with and without the Node binary. */
const REQUIRED_SPACE_KIB = { all: 220_000, 'all but node': 20_000 };

/**
 * Uploads the release to the directors that need it. A failure on one director does not cancel the other uploads.
 * Returns false if any upload failed. The failure is recorded for that director.
 */
export async function stageReleases(run: Run, directors: readonly HostRun[]): Promise<boolean> {
  const builder = getSystem().releaseBuilder ?? RELEASE_BUILDER;
  const packing = new Map<string, Promise<Archive>>();
  const pack = (release: Release, withNode: boolean) => {
    const key = `${release.hash} ${withNode}`;
    const archive = packing.get(key) ?? builder.pack(release, withNode);
    packing.set(key, archive);
    return archive;
  };
  const results = await Promise.all(directors.map((host) => stageRelease(run, host, { ...builder, pack })));
  return results.every((done) => done);
}

async function stageRelease(run: Run, host: HostRun, { build, pack }: ReleaseBuilder): Promise<boolean> {
  const { agent, system } = host.facts;
  const { wanted } = host.target;
  if (agent === null || system.architecture === null) return true;
  try {
    const release = await build(system.architecture);
    const parts = findMissingReleaseParts(agent, release.hash, release.node);
    if (parts === 'nothing') return true;
    reportActivity(run, host, 'uploading the agent');
    const archive = await pack(release, parts === 'all');
    await prepareUploadFolder(host, REQUIRED_SPACE_KIB[parts], run.signal);
    await host.connection.upload(UPLOAD_PATH, createReadStream(archive.path), {
      size: archive.size,
      ...(run.signal ? { signal: run.signal } : {}),
    });
    const result = await host.connection.runScript(
      [...buildInstallSteps(agent, release), { name: agentFact.name, text: agentFact.script(AGENT_QUERY) }],
      run.signal ? { signal: run.signal } : {},
    );
    if (result.failed) throw createInstallError(wanted.host, result.failed);
    host.facts = { ...host.facts, agent: agentFact.parse(result.steps.at(-1)?.stdout ?? '') };
    host.ok += 1;
    host.changed += 1;
    return true;
  } catch (error) {
    await host.connection.runScript([{ name: 'clean up', commands: CLEAR_UPLOAD_COMMANDS }]).catch(() => undefined);
    const cause = error instanceof NodeBinaryError ? new HostError(wanted.host, error.message, error.hints) : error;
    return failHost(run, host, toHostFailure(wanted.host, cause));
  }
}

function createInstallError(host: string, { name, stderr }: StepResult): HostError {
  const cause = extractErrorCause(stderr);
  if (name === START_TEST_STEP) {
    return new HostError(host, `the new agent cannot run on this director, so it was not activated: ${cause}`, [
      suggestRemedy(cause) ??
        'Check the requirements for directors in docs/reference/platforms.md. If this host meets them, install lvsctl again.',
    ]);
  }
  return new HostError(host, `unpacking the agent failed: ${cause}`, [
    suggestRemedy(cause) ?? 'Run the command again.',
  ]);
}

/**
 * Checks the free disk space on a director before the agent release is uploaded. Also removes the files of an
 * interrupted upload, because a new upload cannot overwrite them.
 * @throws HostError if there is not enough space for the release
 */
async function prepareUploadFolder(
  { connection, target }: HostRun,
  neededKib: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { steps, failed } = await connection.runScript(
    [
      {
        name: 'folders',
        commands: [
          ...CLEAR_UPLOAD_COMMANDS,
          command('mkdir', '-p', AGENT_PATHS.releases),
          command('chmod', '0755', AGENT_PATHS.root, AGENT_PATHS.releases),
        ],
      },
      { name: 'disk space', text: `df -Pk ${AGENT_PATHS.root}` },
    ],
    signal ? { signal } : {},
  );
  const host = target.wanted.host;
  if (failed) {
    const cause = extractErrorCause(failed.stderr);
    throw new HostError(host, `cannot create ${AGENT_PATHS.root}: ${cause}`, [
      suggestRemedy(cause) ?? 'Fix this on the host, then try again.',
    ]);
  }
  const free = Number(steps.at(-1)?.stdout.trim().split('\n').at(-1)?.split(/\s+/)[3]);
  if (Number.isFinite(free) && free < neededKib) {
    const [freeMib, neededMib] = [Math.floor(free / 1024), Math.ceil(neededKib / 1024)];
    throw new HostError(
      host,
      `not enough disk space for the agent: ${AGENT_PATHS.root} has ${freeMib} MiB free, but ${neededMib} MiB are needed`,
      ['Free disk space on the host, then apply again.'],
    );
  }
}
