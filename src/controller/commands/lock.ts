/** `lvsctl lock`: shows who holds the cluster lock, and releases the lock of a stuck run. */

import { Command } from 'commander';
import { type ClusterOptions, openCluster } from '../load/load-cluster.ts';
import { EXIT, type Outcome, toExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput } from '../output/output.ts';
import { withDirectorPool } from '../reach/director-pool.ts';
import { type HostFailure, toHostFailure } from '../reach/host-failure.ts';
import { breakLock, inspectLock, type LockStatus } from '../reach/lock.ts';
import type { Connection } from '../transport/ssh/connection.ts';
import { createYesOption } from './context/yes-option.ts';

const HELP_TEXT = `
A run that changes hosts holds a lock on every director until it ends. The next run takes the lock over automatically
if the holder was killed, lost power, or has not responded for 30 s. You need to release the lock only if the holder
is still running but stuck.

Examples:
  lvsctl lock status topology.yaml
  lvsctl lock release topology.yaml --force    also terminate the run that holds the lock`;

interface ReleaseOptions extends ClusterOptions {
  readonly force?: boolean;
}

export function lockCommand(): Command {
  const lock = new Command('lock').description('Shows or releases the cluster lock.').addHelpText('after', HELP_TEXT);
  lock
    .command('status')
    .description(
      'Shows who holds the cluster lock, since when and why. Exits with code 0 whether or not the lock is held.',
    )
    .argument('[topology]', 'topology file (same as -t)')
    .action(async (topology: string | undefined, _options, actionCommand: Command) => {
      const options = actionCommand.optsWithGlobals<ClusterOptions>();
      process.exitCode = await status({ ...options, topology: topology ?? options.topology });
    });
  lock
    .command('release')
    .description(
      'Removes a cluster lock that was left behind by an earlier run. With --force, also removes the lock of an active run and terminates that run.',
    )
    .argument('[topology]', 'topology file (same as -t)')
    .option('--force', 'release the lock even if the run that holds it is still active, and terminate that run')
    .addOption(createYesOption())
    .action(async (topology: string | undefined, _options, actionCommand: Command) => {
      const options = actionCommand.optsWithGlobals<ReleaseOptions>();
      process.exitCode = await release({ ...options, topology: topology ?? options.topology });
    });
  return lock;
}

interface DirectorLock {
  readonly director: string;
  readonly connection?: Connection;
  readonly lock: LockStatus | null;
  readonly failure: HostFailure | null;
}

async function status(options: ClusterOptions): Promise<number> {
  return withLocks(options, async (locks) => locks);
}

async function release(options: ReleaseOptions): Promise<number> {
  return withLocks(
    options,
    async (locks) => {
      const active = locks.flatMap(({ director, lock }) => (lock?.shell === 'lives' ? [{ director, lock }] : []));
      const [first] = active;
      if (first !== undefined && !options.force)
        throw new Failure(
          EXIT.lockHeld,
          `${first.director}: the lock is held by ${formatLockHolder(first.lock)}; that run is still active`,
          ['wait for it to finish, or terminate it with: lvsctl lock release --force'],
        );
      return Promise.all(
        locks.map(async (entry) => {
          if (entry.lock === null || entry.connection === undefined) return entry;
          try {
            await breakLock(entry.connection);
            return entry;
          } catch (error) {
            return { ...entry, failure: toHostFailure(entry.director, error) };
          }
        }),
      );
    },
    'released',
  );
}

/** Reads the lock on every director, runs `work`, and prints the result. */
async function withLocks(
  options: ClusterOptions,
  work: (locks: readonly DirectorLock[]) => Promise<readonly DirectorLock[]>,
  resultField = 'held',
): Promise<number> {
  const output = createOutput(options);
  const { config, targets, connect } = await openCluster(options, {
    isReadOnly: resultField === 'held',
    needsSecrets: false,
  });
  return withDirectorPool({ targets, connect }, async (pool) => {
    const found = await pool.each(async (connection, director) => ({
      director,
      connection,
      lock: await inspectLock(connection),
      failure: null,
    }));
    const locks = found.map(
      (own): DirectorLock => ('kind' in own ? { director: own.host, lock: null, failure: own } : own),
    );
    const done = await work(locks);
    output.document({
      schema: 1,
      cluster: config.cluster,
      directors: done.map(({ director, lock, failure }) => ({
        director,
        [resultField]: lock === null ? null : { ...lock.holder, shell: lock.shell },
        unreadable: failure?.message ?? null,
      })),
    });
    for (const { director, lock, failure } of done) {
      if (failure !== null) output.error([failure.message, ...failure.hints].join('\n  '));
      else
        output.text(
          `${director}: ${lock === null ? 'free' : `${resultField === 'held' ? 'held by' : 'released, was held by'} ${formatLockHolder(lock)}`}`,
        );
    }
    return toExitCode(done.map(({ failure }): Outcome => failure?.kind ?? 'done'));
  });
}

const HOLDER_STATE_SUFFIXES = {
  lives: '',
  deaf: '; that run has stopped responding, so the next run will take over the lock',
  gone: '; that run has ended (stale lock)',
};

function formatLockHolder({ holder: { who, since, why }, shell }: LockStatus): string {
  return `${who ?? 'an unknown user'} since ${since ?? 'an unknown time'} (${why ?? 'no reason given'})${HOLDER_STATE_SUFFIXES[shell]}`;
}
