/** `lvsctl lock`: shows who holds the cluster lock, and releases the lock of a stuck run. */
import { Command } from 'commander';
import { type HostFailure, toHostFailure } from '../cluster/failure.ts';
import { breakLock, inspectLock, type LockStatus } from '../cluster/lock.ts';
import { type Outcome, toExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/failure.ts';
import { createOutput } from '../output/output.ts';
import type { Connection } from '../transport/ssh/connection.ts';
import { type ClusterOptions, openCluster } from './context/cluster.ts';

const HELP_TEXT = `
A run that changes hosts holds a lock on every director. It ends with the run: when that has been killed, its host has lost
power, or nothing has been heard of it for 30 s, the next run takes over by itself. Only one that lives and hangs has to be
released.

Examples:
  lvsctl lock status topology.yaml
  lvsctl lock release topology.yaml --force    ends what holds it, too`;

interface ReleaseOptions extends ClusterOptions {
  readonly force?: boolean;
}

export function lockCommand(): Command {
  const lock = new Command('lock')
    .description('Tells who is changing the cluster, and ends that.')
    .addHelpText('after', HELP_TEXT);
  lock
    .command('status')
    .description('Who holds the cluster, since when and why; exit code 0 also when nobody does.')
    .argument('[topology]', 'short for -t')
    .action(async (topology: string | undefined, _options, actionCommand: Command) => {
      const options = actionCommand.optsWithGlobals<ClusterOptions>();
      process.exitCode = await status({ ...options, topology: topology ?? options.topology });
    });
  lock
    .command('release')
    .description('Removes the lock of a run that is gone; with --force also that of one that lives, and ends it.')
    .argument('[topology]', 'short for -t')
    .option('--force', 'although its run lives')
    .action(async (topology: string | undefined, _options, actionCommand: Command) => {
      const options = actionCommand.optsWithGlobals<ReleaseOptions>();
      process.exitCode = await release({ ...options, topology: topology ?? options.topology });
    });
  return lock;
}

interface DirectorLock {
  readonly director: string;
  readonly connection: Connection | null;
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
        throw new Failure(6, `${first.director}: held by ${formatLockHolder(first.lock)}; that run lives`, [
          'wait for it, or end it: lvsctl lock release --force',
        ]);
      return Promise.all(
        locks.map(async (seen) => {
          if (seen.lock === null || seen.connection === null) return seen;
          try {
            await breakLock(seen.connection);
            return seen;
          } catch (error) {
            return { ...seen, failure: toHostFailure(seen.director, error) };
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
  const { config, targets, connect } = await openCluster(options);
  const directors = targets.filter(({ wanted }) => wanted.director !== null);
  const locks = await Promise.all(
    directors.map(async ({ wanted: { host: director }, connection: host }): Promise<DirectorLock> => {
      let connection: Connection | null = null;
      try {
        connection = await connect(host);
        return { director, connection, lock: await inspectLock(connection), failure: null };
      } catch (error) {
        return { director, connection, lock: null, failure: toHostFailure(director, error) };
      }
    }),
  );
  try {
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
  } finally {
    await Promise.all(locks.map(({ connection }) => connection?.close().catch(() => undefined)));
  }
}

const HOLDER_STATE_SUFFIXES = {
  lives: '',
  deaf: '; nothing comes from it any more: the next run takes over',
  gone: '; that run is gone',
};

function formatLockHolder({ holder: { who, since, why }, shell }: LockStatus): string {
  return `${who ?? 'somebody'} since ${since ?? 'an unknown time'} (${why ?? 'no reason given'})${HOLDER_STATE_SUFFIXES[shell]}`;
}
