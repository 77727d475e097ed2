/**
 * The protocol with which a director asks a realserver whether it drains itself. The realserver listens only during a
 * drain, so a refused connection means "no". Each side sends one line.
 */
import { type Address, getFamily } from '../address.ts';
import type { Config, RealserverConfig } from './config.ts';

/** It is below 1024, so that only root can drain a host. IANA has not assigned it. */
export const SELF_DRAIN_PORT = 302;
export const SELF_DRAIN_PROTOCOL = 'lvs-drain/1';

/**
 * What a director has decided about a realserver, with the number of its open connections.
 * - `undecided`: it does not know of a drain yet.
 * - `needed`: it still sends clients there.
 * - `released`: it sends no more.
 */
export interface DrainQuestion {
  readonly decision: 'undecided' | 'needed' | 'released';
  readonly connections: number;
}

export interface DrainAnswer {
  readonly reason: 'shutdown' | 'command';
  /** Whether the realserver has stopped waiting, so that its application can stop at any moment. */
  readonly hasLeft: boolean;
  /** When it stops waiting, in epoch ms on its own clock. All directors get the same value. */
  readonly until: number;
}

export function formatDrainQuestion({ decision, connections }: DrainQuestion): string {
  return `${SELF_DRAIN_PROTOCOL} ${decision} ${connections}\n`;
}

const ANSWER = new RegExp(`^${SELF_DRAIN_PROTOCOL} (waiting|left) (shutdown|command) (\\d{1,12})[ \\n]`);

export function parseDrainAnswer(line: string): DrainAnswer | undefined {
  const [, phase, reason, seconds] = ANSWER.exec(line) ?? [];
  if (reason !== 'shutdown' && reason !== 'command') return undefined;
  return { reason, hasLeft: phase === 'left', until: 1_000 * Number(seconds) };
}

export function drainsItself(config: Config, { unmanaged, selfDrain }: RealserverConfig): boolean {
  return config.selfDrain !== undefined && !unmanaged && selfDrain !== false;
}

/** Returns the RIP at which the directors ask: the first one in a family that they all have. */
export function selectDrainAddress({ directors }: Config, { rips }: RealserverConfig): Address | undefined {
  const isShared = (rip: Address): boolean =>
    directors.every(({ dips }) => dips.some(({ address }) => getFamily(address) === getFamily(rip)));
  return rips.find(isShared) ?? rips[0];
}
