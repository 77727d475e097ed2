/** What can be done from the screen, and what there is to know before it is. Pure. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { type Counts, countsOf } from '../../../model/status/drain.ts';
import { connectionText, type LiveCluster } from '../data/live-cluster.ts';

export type Order =
  | {
      readonly deed: 'drain' | 'undrain';
      readonly realservers: readonly string[];
      /** null: all that they serve. */
      readonly service: string | null;
    }
  | {
      readonly deed: 'weight';
      readonly realservers: readonly string[];
      readonly service: string;
      readonly weight: number;
    }
  | { readonly deed: 'failover'; readonly instance: string };

export interface Choice {
  readonly label: string;
  /** null: nothing is done. */
  readonly order: Order | null;
}

/** A question whose first answer is to do nothing. */
export interface Dialog {
  readonly title: string;
  /** What matters most comes first: a small screen has no room for the last. */
  readonly lines: readonly string[];
  readonly choices: readonly Choice[];
  readonly chosen: number;
}

const CANCEL: Choice = { label: 'Cancel', order: null };

export interface Meant {
  readonly realservers: readonly string[];
  /** In which they were pointed at; null: in several. */
  readonly service: string | null;
}

export function drainDialog(cluster: LiveCluster, deed: 'drain' | 'undrain', { realservers, service }: Meant): Dialog {
  const names = realservers.join(', ');
  const verb = deed === 'drain' ? 'Drain' : 'Undrain';
  const only = service === null ? [] : [{ label: `${verb} in ${service} only`, order: { deed, realservers, service } }];
  const about =
    deed === 'drain'
      ? 'Weight 0 at every director, until it is taken back. What is connected stays connected; nothing new arrives.'
      : 'They get their weight back at every director; checks decide whether they are served to.';
  const quorum = deed === 'drain' ? quorumLines(cluster, { realservers, service: null }, 0) : [];
  return {
    title: `${verb} ${names}?`,
    lines: [...quorum, ...connectionLines(cluster, realservers), '', about],
    choices: [CANCEL, { label: `${verb} in all services`, order: { deed, realservers, service: null } }, ...only],
    chosen: 0,
  };
}

/** Weight 0 is a drain, and is checked as one. */
export function weightDialog(cluster: LiveCluster, { realservers, service }: Meant, weight: number): Dialog | null {
  if (service === null || realservers.length === 0) return null;
  const names = realservers.join(', ');
  const order: Order =
    weight === 0 ? { deed: 'drain', realservers, service } : { deed: 'weight', realservers, service, weight };
  return {
    title: `Give ${names} weight ${weight} in ${service}?`,
    lines: [
      ...quorumLines(cluster, { realservers, service }, weight),
      ...connectionLines(cluster, realservers),
      '',
      'At every director, in the place of the configured weight, until undrain takes it back.',
    ],
    choices: [CANCEL, { label: `Set weight ${weight}`, order }],
    chosen: 0,
  };
}

export function failoverDialog({ directors }: LiveCluster, instance: string): Dialog {
  const told = directors.flatMap(({ name, state }) => {
    const one = state?.vrrp.instances.find((each) => each.name === instance);
    if (state === null || one === undefined) return [];
    const waits = one.waitingFor === null ? '' : `, waits for ${one.waitingFor}`;
    return [`${name}: ${one.state}, priority ${one.priority}${waits}${connectionsTo(state, one.vips)}`];
  });
  return {
    title: `Hand ${instance} over to another director?`,
    lines: [
      ...told,
      '',
      'The BACKUP with the highest priority takes the addresses, make before break: in DR and TUN no connection is lost; ' +
        'in NAT it is refused when some would be. Its sync group moves with it.',
    ],
    choices: [CANCEL, { label: 'Hand over', order: { deed: 'failover', instance } }],
    chosen: 0,
  };
}

/** Nothing where no service listens on them: the table does not tell which addresses a firewall mark stands for. */
function connectionsTo({ ipvs }: AgentState, vips: readonly string[]): string {
  const addresses = new Set(vips.map((vip) => vip.split('/')[0]));
  const rows = ipvs.services.flatMap(({ address, destinations }) => (addresses.has(address) ? destinations : []));
  if (rows.length === 0) return '';
  const sum = (count: keyof Counts): number => rows.reduce((all, one) => all + one[count], 0);
  return `; ${connectionText({ active: sum('active'), inactive: sum('inactive'), persistent: sum('persistent') })}`;
}

function connectionLines({ directors }: LiveCluster, realservers: readonly string[]): string[] {
  return realservers.slice(0, MOST_LINES).map((realserver) => {
    const at = directors.flatMap(({ name, state }) => {
      if (state === null) return [];
      const services = state.ipvs.services.flatMap((one) => one.name ?? []);
      return [`${name} ${connectionText(countsOf(state, realserver, services))}`];
    });
    return `${realserver}: ${at.join('; ') || 'nothing is known of it'}`;
  });
}

/** What is left of each service, by the weights that the kernel has now: those for which it is too little first. */
function quorumLines({ directors }: LiveCluster, { realservers, service }: Meant, wanted: number): string[] {
  const below = `BELOW its quorum: ${wanted === 0 ? 'it will be refused' : 'the service may stop serving'}`;
  const lines = directors.flatMap(({ state }) =>
    (state?.policies ?? []).flatMap(({ name, quorum }) => {
      if (service !== null && service !== name) return [];
      const rows = state?.ipvs.services.find((one) => one.name === name)?.destinations ?? [];
      const going = rows.filter((one) => one.weight > 0 && one.name !== null && realservers.includes(one.name));
      const lost = going.reduce((sum, { weight }) => sum + weight - wanted, 0);
      if (lost <= 0) return [];
      const left = quorum.alive - lost;
      const verdict = left < quorum.needed ? below : 'enough';
      return [`${name}: weight ${left} of ${quorum.alive} stays, ${quorum.needed} needed: ${verdict}`];
    }),
  );
  const [few, enough] = [true, false].map((isFew) => lines.filter((line) => line.includes(': BELOW') === isFew));
  const all = [...new Set([...(few ?? []), ...(enough ?? [])])];
  return all.length <= MOST_LINES
    ? all
    : [...all.slice(0, MOST_LINES - 1), `and ${all.length - MOST_LINES + 1} more services`];
}

/** The question and its answers have to be on the smallest screen, too. */
const MOST_LINES = 4;
