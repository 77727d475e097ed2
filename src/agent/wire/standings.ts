/**
 * How well a director can serve each group of VIPs, as part of a peer message (peer-message.ts). Each standing is one
 * text of a packed list: `FAILING EMPTY FLAGS VIP`. A group that is not listed has a good standing.
 */
import type { Rank } from '../../model/rank.ts';
import { MalformedError } from './byte-cursor.ts';

export interface Standing extends Pick<Rank, 'failing' | 'empty' | 'isUnproven'> {
  /** The first VIP of a VRRP instance or of an announcement. The members of a sync group have the same standing. */
  readonly vip: string;
  /** Set if no peer should leave the VIPs to this director, for example because it is held or has no check results. */
  readonly isUnready: boolean;
  /** Set if the only reason for `isUnready` is the rest after an automatic failover. */
  readonly isResting: boolean;
  /** Set on a MASTER that wants a better director to take over. */
  readonly isLeaving: boolean;
}

export const GOOD_STANDING: Standing = {
  vip: '',
  failing: 0,
  empty: 0,
  isUnready: false,
  isResting: false,
  isUnproven: false,
  isLeaving: false,
};

/** In the order of their bits, from the lowest. Older releases ignore those that they do not know. */
const FLAGS = ['isUnready', 'isUnproven', 'isLeaving', 'isResting'] as const;

export function formatStandings(standings: readonly Standing[]): string[] {
  return standings.flatMap((own) => {
    const flags = FLAGS.reduce((sum, flag, bit) => sum + (own[flag] ? 2 ** bit : 0), 0);
    return own.failing + own.empty + flags === 0 ? [] : `${own.failing} ${own.empty} ${flags} ${own.vip}`;
  });
}

/** @throws MalformedError */
export function parseStanding(text: string): Standing {
  const [, failing, empty, flags, vip] = /^(\d+) (\d+) (\d+) (.+)$/.exec(text) ?? [];
  if (vip === undefined) throw new MalformedError('a standing is not three numbers and an address');
  const set = Object.fromEntries(FLAGS.map((flag, bit) => [flag, (Number(flags) & (2 ** bit)) !== 0]));
  return { ...GOOD_STANDING, ...set, vip, failing: Number(failing), empty: Number(empty) };
}
