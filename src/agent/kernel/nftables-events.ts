/** Notices when something is deleted from the agent's nftables tables, as by `nft flush ruleset`. */
import type { NetlinkMessage } from '../wire/netlink.ts';
import { NFT_BLOCK_TABLE } from './block-scripts.ts';
import { KernelError } from './kernel-error.ts';
import { NFTABLES_EVENTS, watchNetlink } from './netlink-events.ts';
import { NFT_TABLE } from './nftables-rules.ts';
import { NFT_NOTRACK_TABLE } from './notrack-scripts.ts';
import type { Rawio } from './rawio.ts';
import { NFT_ECHO_TABLE } from './sync-echo-scripts.ts';

/**
 * Calls `onDeletion` after each deletion, including the agent's own, and `onOther` after each change to another table.
 * Returns a function that stops watching.
 */
export type WatchMarkRules = (onDeletion: () => void, onOther?: () => void) => () => void;

/** NFT_MSG_DELTABLE, NFT_MSG_DELCHAIN and NFT_MSG_DELRULE of NFNL_SUBSYS_NFTABLES (uapi/linux/netfilter/nf_tables.h). */
const DELETIONS: readonly number[] = [0x0a02, 0x0a05, 0x0a08];
/** NFT_MSG_NEWGEN ends every transaction. */
const NEW_GENERATION = 0x0a0f;

/** Each of these messages has the name of the table in an attribute. */
const TABLE_NAMES = [NFT_TABLE, NFT_BLOCK_TABLE, NFT_ECHO_TABLE, NFT_NOTRACK_TABLE].map(([, name]) => `${name}\0`);

export function createMarkRuleWatcher(rawio: Rawio): WatchMarkRules {
  return (onDeletion, onOther) => {
    const onMessage = ({ type, payload }: NetlinkMessage): void => {
      if (DELETIONS.includes(type) && TABLE_NAMES.some((name) => Buffer.from(payload).includes(name))) onDeletion();
      else if (type !== NEW_GENERATION && !Buffer.from(payload).includes(NFT_TABLE[1])) onOther?.();
    };
    const onLost = (): void => {
      onDeletion();
      onOther?.();
    };
    try {
      return watchNetlink(rawio, NFTABLES_EVENTS, { onMessage, onLost });
    } catch (error) {
      // A kernel without nfnetlink has no nftables either. The periodic reconciliation covers iptables-legacy.
      if (error instanceof KernelError) return () => {};
      throw error;
    }
  };
}
