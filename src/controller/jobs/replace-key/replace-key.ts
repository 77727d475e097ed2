/**
 * Replaces the peer sync key. All directors first get the new key beside the old one, and then drop the old one. Any two
 * directors therefore share a key at every moment, however long an interruption lasts.
 */
import { computeFingerprint, formatKeyFile, PEER_SYNC_PORT } from '../../../model/config/peer-sync-settings.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { HostError } from '../../reach/host-failure.ts';
import { type PollClock, pollUntil } from '../../reach/poll-clock.ts';
import type { KeyHolder } from './key-holder.ts';

/** An agent sends a message every second. */
const CONTACT_TIMEOUT_MS = 15_000;
const POLL_MS = 300;

export interface Replacement {
  readonly holders: readonly KeyHolder[];
  readonly hex: string;
  readonly digest: (text: string) => string;
  readonly doing: (director: string, what: string) => void;
  readonly time?: PollClock;
}

/**
 * @returns the fingerprint of the new key
 * @throws HostError or an SSH error
 */
export async function replaceKey({ holders, hex, digest, doing }: Replacement): Promise<string> {
  const found = await Promise.all(holders.map(async (holder) => ({ holder, ...(await holder.readKeys()) })));
  const activate = async (holder: KeyHolder): Promise<void> => {
    doing(holder.name, 'removing the old key');
    await holder.activateNext();
  };
  // If a director has activated the key of an interrupted run, it is the only one that all share. It is then replaced
  // too, because a director that has it may have been lost since.
  for (const { holder, current, next } of found) {
    const isPending = next !== null && next.replacements > (current?.replacements ?? 0);
    if (isPending && found.some((other) => other.current?.id === next.id)) await activate(holder);
  }

  const counts = found.flatMap(({ current, next }) => [current?.replacements ?? 0, next?.replacements ?? 0]);
  const [file, id] = [formatKeyFile(hex, digest, Math.max(...counts) + 1), computeFingerprint(hex, digest)];
  for (const holder of holders) {
    doing(holder.name, 'adding the new key');
    await holder.addNext(file);
    await requireKey(holder, 'nextKey', id);
  }
  for (const holder of holders) {
    await activate(holder);
    await requireKey(holder, 'key', id);
  }
  return id;
}

/** The agent reads its key files for each state request. */
async function requireKey({ name, readState }: KeyHolder, field: 'key' | 'nextKey', id: string): Promise<void> {
  if (readState !== null && (await readState()).exchange?.[field] !== id)
    throw new HostError(name, 'the agent has not read the new key', [
      'for details, run on the director: journalctl -u lvs-agent',
    ]);
}

/**
 * Waits until each agent has received a further message from each other one.
 * @throws HostError if one does not, or an SSH error
 */
export async function awaitContact({ holders, doing, time }: Replacement): Promise<void> {
  const senders = holders.filter(({ readState }) => readState !== null).map(({ name }) => name);
  for (const { name, readState } of holders) {
    if (readState === null) continue;
    doing(name, 'waiting for the messages of the other directors');
    const { at: since } = await readState();
    const listSilent = ({ exchange }: AgentState): string[] =>
      (exchange?.peers ?? []).flatMap(({ director, heardAt }) =>
        senders.includes(director) && (heardAt ?? 0) <= since ? director : [],
      );
    const silent = await pollUntil({
      time,
      intervalMs: POLL_MS,
      timeoutMs: CONTACT_TIMEOUT_MS,
      read: async () => listSilent(await readState()),
      isDone: ({ length }) => length === 0,
    });
    if (silent.length > 0)
      throw new HostError(name, `it has the new key, but receives no peer sync messages from ${silent.join(', ')}`, [
        `allow UDP port ${PEER_SYNC_PORT} between the directors, and check that their clocks agree`,
      ]);
  }
}
