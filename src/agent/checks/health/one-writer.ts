/**
 * Chooses the only realserver of a service with `one_writer` that gets connections. Does no I/O.
 *
 * The directors tell each other a choice with a term, and all follow the highest term. Only a director that has clients
 * raises the term. One without clients may use a stand-in, which becomes its choice when the clients arrive.
 * Services that share a writer agree in the same way: each counts as a peer of the others, also on one director.
 */
import type { ServiceMember } from './service-member.ts';

export interface WriterChoice {
  readonly term: number;
  /** The `id` of a member, which is the same on all directors. */
  readonly writer: string | null;
}

export const NO_CHOICE: WriterChoice = { term: 0, writer: null };

/** All directors learn of a drain within this time. */
const NEWS_MS = 2_000;

/** What a director tells its peers. It does so only after its table has no other writer. */
export interface WriterNote extends WriterChoice {
  readonly hasClients: boolean;
  /** Whether it uses the writer, which has passed its latest probes there. */
  readonly vouches: boolean;
}

export interface WriterPeer extends WriterNote {
  /** A peer that does not hear this director cannot follow it. */
  readonly hears: boolean;
  /** Set for another service that shares the writer. It cannot take over the clients of this one. */
  readonly isOtherService: boolean;
}

export interface WriterFacts {
  readonly hasClients: boolean;
  /** The peers that are in contact. */
  readonly peers: readonly WriterPeer[];
  /** What decides between two writers of the same term, if that is not their `id`. It is the same for all peers. */
  readonly tieBreakers: ReadonlyMap<string | null, string>;
  /** The members whose checks are on trial, so that a failure may be a mistake in the topology. */
  readonly onTrial: readonly string[];
}

export interface WriterState {
  readonly choice: WriterChoice;
  /** The member that this director has selected: the writer of `choice`, a stand-in, or none. */
  readonly selected: string | null;
  /** Why the selected member, or any member, gets no connections yet. */
  readonly awaits?: 'results' | 'peers' | undefined;
  /** Since when the writer of `choice` fails here. */
  readonly failingSinceMs?: number | undefined;
  readonly vouches: boolean;
}

export interface WriterInputs extends WriterFacts {
  readonly members: readonly ServiceMember[];
  /** The undrained members that are up, and then those that fail-open keeps, each in the order of the topology. */
  readonly usable: readonly ServiceMember[];
  /** How long a director keeps its clients waiting for a writer that only its peers reach. */
  readonly patienceMs: number;
}

export function updateWriter(before: WriterState, inputs: WriterInputs, nowMs: number): WriterState {
  const followed = followPeers(before, inputs);
  const earlierMs = followed.writer === before.choice.writer ? before.failingSinceMs : undefined;
  const { selected = null, ...found } = select(followed, before.selected, earlierMs, inputs, nowMs);
  const isNew = inputs.hasClients && selected !== null && (selected !== followed.writer || followed.term === 0);
  const choice = isNew ? { term: followed.term + 1, writer: selected } : followed;
  if (selected === null) return { choice, selected, ...found, vouches: false };
  if (selected !== choice.writer) {
    // A stand-in lets the director take the clients. They must not reach it while another service uses the writer.
    const isContested = inputs.peers.some((peer) => peer.isOtherService && peer.vouches && peer.writer !== selected);
    return { choice, selected, ...found, awaits: isContested ? 'peers' : undefined, vouches: false };
  }
  // The old writer must have left the table of each director with clients before the new one enters this table.
  const isInUse = before.selected === selected && before.awaits === undefined;
  const mustWait = !isInUse && inputs.peers.some((peer) => peer.hasClients && peer.hears && peer.writer !== selected);
  return { choice, selected, awaits: mustWait ? 'peers' : undefined, vouches: isSteady(selected, inputs) };
}

/** Clients leave a writer that works only for one that works for other clients. */
function followPeers({ choice, selected }: WriterState, inputs: WriterInputs): WriterChoice {
  const { term, writer } = inputs.peers.reduce<WriterChoice>(
    (best, peer) => (beats(peer, best, inputs) ? peer : best),
    choice,
  );
  const isNeeded = inputs.peers.some((peer) => peer.writer === writer && peer.hasClients && peer.vouches);
  const stays = writer !== choice.writer && selected === choice.writer && inputs.hasClients && !isNeeded;
  return stays && isSteady(selected, inputs) ? { term: term + 1, writer: selected } : { term, writer };
}

function beats(one: WriterChoice, other: WriterChoice, { tieBreakers }: WriterFacts): boolean {
  const rank = ({ writer }: WriterChoice): string => tieBreakers.get(writer) ?? writer ?? '';
  return one.term === other.term ? rank(one) > rank(other) : one.term > other.term;
}

function isSteady(id: string | null | undefined, { usable }: WriterInputs): boolean {
  return usable.some((member) => member.id === id && member.verdict !== 'down' && !member.isWavering);
}

type Selection = Pick<WriterState, 'awaits' | 'failingSinceMs'> & { readonly selected?: string | null | undefined };

function select(
  { writer }: WriterChoice,
  previous: string | null,
  earlierMs: number | undefined,
  inputs: WriterInputs,
  nowMs: number,
): Selection {
  const { members, usable, peers, hasClients, onTrial } = inputs;
  const current = members.find(({ id, weight }) => id === writer && weight > 0);
  const isVouched = peers.some((peer) => peer.writer === writer && peer.vouches);
  const others = members.filter((member) => member !== current && member.weight > 0);
  const isUsable = current !== undefined && usable.includes(current);
  if (isUsable && (isVouched || !isDeposed(current, others, earlierMs !== undefined, inputs)))
    return { selected: writer };
  if (current !== undefined && isUndecided(current, inputs)) return { awaits: 'results', failingSinceMs: earlierMs };
  const failingSinceMs = earlierMs ?? nowMs;
  // A drain or a new topology is no fault of this director, whatever the peers still say.
  const hasLeft = current === undefined && (previous === writer || !hasClients);
  const wait = isVouched && !hasLeft ? waitForPeers(current, nowMs - failingSinceMs, inputs) : undefined;
  if (wait !== undefined || onTrial.includes(current?.name ?? '')) return { ...wait, failingSinceMs };
  return { ...findSuccessor(others, previous, inputs), failingSinceMs };
}

/** A director that alone cannot use the writer should leave the clients to a peer, and not end their sessions. */
function waitForPeers(
  current: ServiceMember | undefined,
  waitedMs: number,
  inputs: WriterInputs,
): Selection | undefined {
  // The peers are about to learn of the drain too.
  if (current === undefined && waitedMs < NEWS_MS) return { awaits: 'peers' };
  const isLeftToPeer = inputs.peers.some((peer) => !peer.isOtherService && (peer.hasClients || peer.vouches));
  return (inputs.hasClients || !isLeftToPeer) && waitedMs >= inputs.patienceMs ? undefined : {};
}

/** A primary that returns from a crash can still claim the role that another has got meanwhile. */
function isDeposed(
  current: ServiceMember,
  others: readonly ServiceMember[],
  hasFailed: boolean,
  inputs: WriterInputs,
): boolean {
  if (hasFailed && others.some(claimsRole)) return true;
  return current.isLosingRole === true && others.some(({ id, hasShownRole }) => hasShownRole && isSteady(id, inputs));
}

/** A member whose latest probe has failed may be failing for the same reason as the writer. */
function findSuccessor(others: readonly ServiceMember[], previous: string | null, inputs: WriterInputs): Selection {
  const usable = inputs.usable.filter((member) => others.includes(member));
  if (usable.some(({ id }) => id === previous)) return { selected: previous };
  const next = usable.find(({ isWavering }) => !isWavering);
  const ahead = next === undefined ? others : others.slice(0, others.indexOf(next));
  return ahead.some((member) => isUndecided(member, inputs)) ? { awaits: 'results' } : { selected: next?.id };
}

function claimsRole({ hasShownRole, isGainingRole }: ServiceMember): boolean {
  return hasShownRole === true || isGainingRole === true;
}

/** Whether it is not usable only because a probe has no result yet. */
function isUndecided(member: ServiceMember, { usable }: WriterInputs): boolean {
  return !usable.includes(member) && member.error === null && member.roleError === undefined;
}

/** Returns the member that may have sessions. The sessions of all others must end. */
export function getSessionHolder({ selected, choice }: WriterState): string | null {
  return selected ?? choice.writer;
}

/** Lists the other realservers that have the role while the selected one has it too. */
export function listSecondWriters({ selected }: WriterState, members: readonly ServiceMember[]): string[] {
  const claimants = members.filter(({ hasShownRole, isWavering }) => hasShownRole && !isWavering);
  const others = claimants.filter(({ id }) => id !== selected);
  return others.length < claimants.length ? others.map(({ name }) => name) : [];
}
