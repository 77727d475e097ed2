/** `lvsctl replace-key`: gives the directors a new peer sync key. */
import { randomBytes } from 'node:crypto';
import { Command } from 'commander';
import { hasCapability } from '../../model/status/capabilities.ts';
import { type DirectorView, isRead } from '../../model/status/director-view.ts';
import { createKeyHolder, type KeyHolder } from '../jobs/replace-key/key-holder.ts';
import { awaitContact, replaceKey } from '../jobs/replace-key/replace-key.ts';
import { type ClusterOptions, openCluster, sha256Hex } from '../load/load-cluster.ts';
import { type CommandProblem, finishCommand } from '../output/command-result.ts';
import { createOutput, type Output } from '../output/output.ts';
import { createProgress } from '../output/progress.ts';
import { toUrgent } from '../reach/connect-deadline.ts';
import { type DirectorPool, withDirectorPool } from '../reach/director-pool.ts';
import { toHostFailure } from '../reach/host-failure.ts';
import { handleInterrupts } from './context/interrupt-handler.ts';
import { lockDirectors } from './context/lock-failure.ts';
import { createLockHolder, getOperatorId } from './context/operator-identity-and-prompt.ts';
import { createYesOption } from './context/yes-option.ts';

interface ReplaceKeyOptions extends ClusterOptions {
  readonly partial?: boolean;
}

interface Result {
  /** The fingerprint of the new key, or null if the replacement has not finished. */
  readonly key: string | null;
  readonly directors: readonly string[];
  readonly problems: readonly CommandProblem[];
}

const EXAMPLES = `
The key authenticates the messages between the agents. Replace it when a director is lost, stolen or given away.
No VIP moves and no agent restarts. Afterwards, the directors refuse the old key.

After an interruption, the directors stay in contact, but some may still accept the old key. Run the command again.

Examples:
  lvsctl replace-key
  lvsctl replace-key --partial      a director of the topology is gone

Exit codes:
  0    success
  2    a director failed, or the directors are not in contact afterwards
  3    refused because an agent is too old, or because no director has a key
  4    a director is unreachable
  5    invalid input
  6    another run holds the cluster lock
  7    host key or authentication refused
  130  interrupted`;

export function replaceKeyCommand(): Command {
  return new Command('replace-key')
    .description('Replaces the peer sync key on all directors, without a failover.')
    .option('--partial', 'continue without the directors that do not respond; lvsctl apply gives them the key later')
    .addOption(createYesOption())
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => {
      const options = command.optsWithGlobals<ReplaceKeyOptions>();
      const output = createOutput(options);
      const opened = await openCluster(options, { needsSecrets: false });
      const { cluster } = opened.config;
      const { key, directors, problems } = await withDirectorPool(toUrgent(opened), async (pool) => {
        const views = await pool.poll();
        const refusals = listRefusals(pool, views, options);
        if (refusals.length > 0) return { key: null, directors: [], problems: refusals };
        for (const { message } of pool.listFailures(views)) output.warn(message);
        return replaceUnderLock(cluster, pool, views, output);
      });
      const skipped = opened.config.directors.map(({ name }) => name).filter((name) => !directors.includes(name));
      if (key !== null) output.text(`replaced the peer sync key on ${directors.join(', ')}; the old key is refused`);
      if (key !== null && skipped.length > 0)
        output.warn(
          `the new key is missing on ${skipped.join(', ')}; run lvsctl apply before such a director serves again`,
        );
      process.exitCode = finishCommand(output, problems, { schema: 1, cluster, key, directors, skipped });
    });
}

function listRefusals(
  pool: DirectorPool,
  views: readonly DirectorView[],
  { partial }: ReplaceKeyOptions,
): CommandProblem[] {
  const hint = 'nothing was changed; if this director is lost, remove it from the topology, or add --partial';
  const failures = partial && views.some(isRead) ? [] : pool.listFailures(views);
  const old = views.filter((view) => isRead(view) && !hasCapability(view.state, 'key_replacement'));
  return [
    ...failures.map((failure) => ({ ...failure, hints: [...failure.hints, ...(partial ? [] : [hint])] })),
    ...old.map(
      ({ director }): CommandProblem => ({
        kind: 'policy',
        message: `${director}: the agent is too old to replace its key, so nothing was changed`,
        hints: ['run lvsctl apply to upgrade it'],
      }),
    ),
  ];
}

async function replaceUnderLock(
  cluster: string,
  pool: DirectorPool,
  views: readonly DirectorView[],
  output: Output,
): Promise<Result> {
  const progress = createProgress(output);
  const interrupt = handleInterrupts(() => progress.line('finishing the replacement; press Ctrl-C again to stop now'));
  try {
    await lockDirectors(pool, createLockHolder('lvsctl replace-key'), {
      signal: interrupt.first,
      onWait: progress.doing,
    });
    const shared = { signature: `${getOperatorId()}: replace-key of ${cluster}`, signal: interrupt.signal };
    const holders: KeyHolder[] = [];
    for (const [name, connection] of pool.connections) {
      const hasAgent = views.some((view) => view.director === name && isRead(view));
      const holder = createKeyHolder(name, connection, { ...shared, hasAgent });
      if ((await holder.readKeys()).current !== null) holders.push(holder);
    }
    return await replaceAndVerify(holders, progress.doing);
  } finally {
    progress.end();
    interrupt.end();
  }
}

async function replaceAndVerify(
  holders: readonly KeyHolder[],
  doing: (director: string, what: string) => void,
): Promise<Result> {
  const directors = holders.map(({ name }) => name);
  if (holders.length === 0) {
    const hints = ['lvsctl apply creates it if the topology has more than one director'];
    return { key: null, directors, problems: [{ kind: 'policy', message: 'no director has a peer sync key', hints }] };
  }
  const replacement = { holders, hex: randomBytes(32).toString('hex'), digest: sha256Hex, doing };
  let key: string | null = null;
  try {
    key = await replaceKey(replacement);
    await awaitContact(replacement);
    return { key, directors, problems: [] };
  } catch (error) {
    const { kind, message, hints } = toHostFailure(directors.join(', '), error);
    const unfinished = key === null ? ['the old key may still be accepted; run lvsctl replace-key again'] : [];
    return { key, directors, problems: [{ kind, message, hints: [...hints, ...unfinished] }] };
  }
}
