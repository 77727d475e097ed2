/**
 * Explains a split brain (several MASTERs of one VRRP instance). The explanation says which MASTERs receive each
 * other's advertisements, and what the operator should check.
 */
import type { InstanceState } from './agent-state.ts';

export interface Master {
  readonly director: string;
  /** When the director reported this state, according to its own clock. */
  readonly at: number;
  readonly instance: InstanceState;
}

/**
 * The period in which a takeover counts as recent. After a recent takeover, a reported split brain may not be real. The
 * directors do not answer a status request at the same moment, so the takeover may have happened between their
 * responses.
 */
const RECENT_TAKEOVER_MS = 3_000;

/**
 * Formats the alarm for a VRRP instance that has several MASTERs.
 * @param masters - the directors that are MASTER; at least two
 */
export function formatSplitBrainAlarm(name: string, masters: readonly Master[]): string {
  const names = masters.map(({ director }) => director).join(' and ');
  const pairs = masters.flatMap((master) =>
    masters.filter((other) => other !== master).map((other) => describeReception(master, other)),
  );
  const receptions = pairs.filter((pair) => pair !== undefined);
  const details = receptions.map(({ text }) => text).join(', ');
  const recent = masters.find(({ at, instance }) => at - instance.since < RECENT_TAKEOVER_MS);
  return [
    `${name} has ${masters.length} MASTERs: ${names}`,
    ...(details === '' ? [] : [details]),
    ...(recent === undefined
      ? []
      : [`${recent.director} has just become MASTER, so this may be temporary: check again`]),
    chooseAdvice(new Set(receptions.map(({ kind }) => kind))),
  ].join('; ');
}

function chooseAdvice(kinds: ReadonlySet<AdvertReception['kind']>): string {
  const network = 'check the network and the firewalls between them (IP protocol 112)';
  if (kinds.has('dropped')) {
    const configuration = 'compare their configurations with lvsctl plan';
    return kinds.has('silence') ? `${configuration}, then ${network}` : configuration;
  }
  return kinds.has('silence') || kinds.size === 0 ? network : 'this should resolve with the next advertisement';
}

interface AdvertReception {
  readonly kind: 'heard' | 'dropped' | 'silence';
  readonly text: string;
}

/**
 * Describes whether `receiver` accepts, rejects or does not receive the advertisements of `sender`. Returns undefined
 * if an agent is too old to report this information.
 */
function describeReception(receiver: Master, sender: Master): AdvertReception | undefined {
  const { lastAdvert, lastDropped = {}, advertIntervalMs } = receiver.instance;
  const { source } = sender.instance;
  if (source === undefined || lastAdvert === undefined) return undefined;
  // An advertisement counts as recent for the master-down interval, plus one second for clock differences.
  const isFresh = ({ at }: { readonly at: number }): boolean => receiver.at - at <= 4 * advertIntervalMs + 1_000;
  if (lastAdvert?.source === source && isFresh(lastAdvert)) {
    return {
      kind: 'heard',
      text: `${receiver.director} receives advertisements from ${sender.director} (priority ${lastAdvert.priority})`,
    };
  }
  const reasons = Object.entries(lastDropped).filter(([, packet]) => packet.source === source && isFresh(packet));
  if (reasons.length > 0) {
    const why = reasons.map(([reason]) => reason).join(', ');
    return { kind: 'dropped', text: `${receiver.director} drops advertisements from ${sender.director} (${why})` };
  }
  return { kind: 'silence', text: `${receiver.director} receives no advertisements from ${sender.director}` };
}
