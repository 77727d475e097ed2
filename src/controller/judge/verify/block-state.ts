/**
 * Verifies the blocks. The probes of the path verification come from the directors, which are never blocked, so they
 * cannot show that a block shuts out more clients than intended. Does no I/O.
 */
import { findBlockObjections } from '../../../model/config/block-policy.ts';
import { parseClientNetwork } from '../../../model/config/client-network.ts';
import type { Config } from '../../../model/config/config.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import { collectBlocks } from '../../../model/status/blocks.ts';
import { type DirectorView, isRead, listReadStates } from '../../../model/status/director-view.ts';

export function verifyBlocks(config: Config, views: readonly DirectorView[]): Finding[] {
  const all = collectBlocks(listReadStates(views));
  const networks = all.flatMap(({ network }) => parseClientNetwork(network) ?? []);
  const wide = (networks.length === 0 ? [] : findBlockObjections(config, networks)).map(({ message }) =>
    createFinding('state.block_too_wide', {}, `a block may shut out legitimate clients: ${message}`, [
      'see lvsctl block --list, and remove the block with lvsctl unblock if it is not needed',
    ]),
  );
  return [...wide, ...views.flatMap((view) => verifyDirector(view, all.length > 0))];
}

function verifyDirector(view: DirectorView, hasBlocks: boolean): Finding[] {
  const { director } = view;
  const [state, foreign] = isRead(view) ? [view.state, undefined] : [null, view.foreign];
  const error = state?.blocks?.error;
  if (error != null) {
    const message = `the firewall rules on ${director} do not match the blocks: ${error}`;
    return [
      createFinding('state.block_rules_failed', { director }, message, [`on ${director}: journalctl -u lvs-agent`]),
    ];
  }
  const program = state === null ? foreign?.program : `lvs-agent ${state.version}`;
  if (!hasBlocks || program === undefined || state?.blocks !== undefined) return [];
  const message = `blocked clients are served when ${director} is MASTER, because ${program} cannot block clients`;
  return [
    createFinding('state.blocks_unsupported', { director }, message, [
      state === null ? `run lvsctl migrate ${director}` : 'run lvsctl apply',
    ]),
  ];
}
