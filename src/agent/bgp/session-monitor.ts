/** Polls the managed BIRD for its sessions and the routes that it exports. It changes nothing in BIRD. */
import { parseAddress } from '../../model/address.ts';
import { BIRD_LEASE_PROTOCOL, toBirdProtocol } from '../../model/config/bgp.ts';
import type { BgpPeerConfig } from '../../model/config/schema/bgp.ts';
import type { BgpState, SessionState } from '../../model/status/bgp-state.ts';
import type { Journal } from '../runtime/journal.ts';
import { parseBfdNeighbours, parseBgpProtocols, parseHostRoutes } from '../wire/bird-replies.ts';
import type { BirdClient } from './bird-client.ts';

export type Bird = Pick<BirdClient, 'ask' | 'close'>;
type View = Pick<BgpState, 'sessions' | 'problem'>;

const UNKNOWN: View = { sessions: null, problem: null };

export class SessionMonitor {
  readonly #bird: Bird;
  readonly #journal: Journal;
  readonly #established = new Set<string>();
  #peers: readonly BgpPeerConfig[] = [];
  #view = UNKNOWN;
  #isPolling = false;

  constructor(bird: Bird, journal: Journal) {
    this.#bird = bird;
    this.#journal = journal;
  }

  get view(): View {
    return this.#view;
  }

  /** Forgets the last answer, which may be older than BIRD's new configuration. */
  configure(peers: readonly BgpPeerConfig[]): void {
    this.#peers = peers;
    this.#view = UNKNOWN;
    if (peers.length === 0) this.#bird.close();
  }

  async poll(): Promise<void> {
    const peers = this.#peers;
    if (this.#isPolling || peers.length === 0) return;
    this.#isPolling = true;
    const view = await readSessions(this.#bird, peers).then(
      (sessions): View => ({ sessions, problem: null }),
      ({ message }: Error): View => ({ sessions: null, problem: message }),
    );
    this.#isPolling = false;
    if (peers !== this.#peers) return;
    this.#view = view;
    for (const peer of peers) this.#logChange(peer, view);
  }

  #logChange({ name, address }: BgpPeerConfig, { sessions, problem }: View): void {
    const session = sessions?.find(({ peer }) => peer === name);
    const subject = `the BGP session with ${name} (${address})`;
    if (session?.isEstablished && !this.#established.has(name)) {
      this.#established.add(name);
      this.#journal.log('info', 'bgp.session_up', `${subject} is established`);
    } else if (!session?.isEstablished && this.#established.delete(name)) {
      const cause = session?.detail ?? `cannot read BIRD: ${problem}`;
      this.#journal.log('warning', 'bgp.session_down', `${subject} is down: ${cause}`);
    }
  }
}

async function readSessions(bird: Bird, peers: readonly BgpPeerConfig[]): Promise<SessionState[]> {
  const protocols = parseBgpProtocols(await bird.ask('show protocols'));
  const normalize = (address: string): string => parseAddress(address) ?? address;
  const hasBfd = peers.some(({ bfd }) => bfd !== null);
  const neighbours = hasBfd ? parseBfdNeighbours(await bird.ask('show bfd sessions')).map(normalize) : [];
  const sessions: SessionState[] = [];
  for (const { name, address, bfd } of peers) {
    const protocol = toBirdProtocol(name);
    const detail = protocols.get(protocol) ?? 'BIRD does not have this session';
    const isEstablished = detail.startsWith('Established');
    const routes = isEstablished ? await bird.ask(`show route export '${protocol}'`) : undefined;
    sessions.push({
      peer: name,
      address,
      isEstablished,
      detail,
      bfd: bfd === null ? 'off' : neighbours.includes(address) ? 'up' : 'down',
      exported: routes === undefined ? [] : parseHostRoutes(routes, BIRD_LEASE_PROTOCOL).map(normalize),
    });
  }
  return sessions;
}
