/** Detects a second MASTER that is not in the topology, such as a director that was removed. Does no I/O. */

import { createFinding, type Finding } from '../../../model/finding.ts';
import type { Master } from '../../../model/status/split-brain.ts';

/** Finds routers that are not in the topology and that keep advertising our VIPs while this director is MASTER. */
export function findUnknownMasters(name: string, { director, at, instance }: Master): Finding[] {
  const { state, since, vips, advertIntervalMs, strangers = [] } = instance;
  if (state !== 'MASTER') return [];
  const masterDownMs = 4 * advertIntervalMs;
  const rivals = strangers.filter((router) => {
    const isAdvertising = router.priority > 0 && at - router.at <= masterDownMs + 1_000;
    const hasOurVip = router.addresses.some((address) => vips.includes(address));
    return !router.isKnown && hasOurVip && isAdvertising && router.at - since >= masterDownMs;
  });
  return rivals.map(({ source }) =>
    createFinding(
      'state.multiple_masters',
      { instance: name },
      `${name} has 2 MASTERs: ${director} and ${source}, which is not in the topology`,
      [`if ${source} is a director that was removed, run on it: systemctl disable --now lvs-agent`],
    ),
  );
}
