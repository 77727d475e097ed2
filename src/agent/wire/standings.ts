/**
 * How well a director can serve each group of VIPs, as part of a peer message (peer-message.ts). Each standing is one
 * text of a packed list: `FAILING EMPTY FLAGS VIP`. A group that is not listed has a good standing.
 */
import { MalformedError } from './byte-cursor.ts';

export interface Standing {
  /** The first VIP of a VRRP instance or of an announcement. The members of a sync group have the same standing. */
  readonly vip: string;
  /** The number of services without quorum, plus one if a tracker is down that leaves the VIPs to a healthy peer. */
  readonly failing: number;
  /** The number of those that do not even keep realservers in fail-open. */
  readonly empty: number;
  /** Set if no peer should leave the VIPs to this director, for example because it is held or has no check results. */
  readonly isUnready: boolean;
  /** Set if the only reason for `isUnready` is the rest after an automatic failover. */
  readonly isResting: boolean;
  /** Set on a MASTER that has no clients, and that has a rival or hears no peer. */
  readonly isUnproven: boolean;
  /** Set on a MASTER that wants a better director to take over. */
  readonly isLeaving: boolean;
}

/** The value of `failing` if the director cannot serve any service. */
export const ALL_FAILING = 1_000_000;
export const GOOD_STANDING: Standing = {
  vip: '',
  failing: 0,
  empty: 0,
  isUnready: false,
  isResting: false,
  isUnproven: false,
  isLeaving: false,
};

const [UNREADY, UNPROVEN, LEAVING, RESTING] = [1, 2, 4, 8] as const;

export function formatStandings(standings: readonly Standing[]): string[] {
  return standings.flatMap(({ vip, failing, empty, isUnready, isUnproven, isLeaving, isResting }) => {
    const flags =
      (isUnready ? UNREADY : 0) | (isUnproven ? UNPROVEN : 0) | (isLeaving ? LEAVING : 0) | (isResting ? RESTING : 0);
    return failing + empty + flags === 0 ? [] : `${failing} ${empty} ${flags} ${vip}`;
  });
}

/** @throws MalformedError */
export function parseStanding(text: string): Standing {
  const [, failing, empty, flags, vip] = /^(\d+) (\d+) (\d+) (.+)$/.exec(text) ?? [];
  if (vip === undefined) throw new MalformedError('a standing is not three numbers and an address');
  const has = (flag: number): boolean => (Number(flags) & flag) !== 0;
  return {
    vip,
    failing: Number(failing),
    empty: Number(empty),
    isUnready: has(UNREADY),
    isResting: has(RESTING),
    isUnproven: has(UNPROVEN),
    isLeaving: has(LEAVING),
  };
}
