/**
 * Signs and verifies the advertisements of instances with AH authentication. As in keepalived, all routers of an
 * instance share one sequence: each accepts only a number above the last one that it sent or accepted, and a new MASTER
 * continues from there.
 */
import { createHmac } from 'node:crypto';
import type { Clock } from '../../kernel/clock.ts';
import type { VrrpPacket } from '../../kernel/vrrp-socket.ts';
import { type AhSigner, hasValidIcv, splitAuthenticationHeader } from '../../wire/vrrp-ah.ts';
import type { InstanceSetup } from '../protocol/instance-setup.ts';
import type { DropReason } from '../protocol/packet-validation.ts';
import { type MasterRecordStore, toRouterKey } from './master-record-store.ts';

const MAX_SEQUENCE = 0xffff_ffff;
/**
 * A sequence number is at least the number of half seconds since this date. A director that boots without hearing a
 * MASTER would otherwise start at 1, and a peer that stayed up would take its advertisements for replays. Version 2
 * sends about one advertisement a second, so the clock stays ahead of the count.
 */
const SEQUENCE_EPOCH_MS = Date.UTC(2025, 0, 1);
/** Leaves numbers for 34 years, even if the clock is far in the future. */
const MAX_CLOCK_SEQUENCE = 0xc000_0000;

export class AhAuthenticator {
  readonly #clock: Pick<Clock, 'wall'>;
  readonly #store: MasterRecordStore;
  /** The last sequence number that this process sent or accepted, by virtual router. */
  readonly #sequences = new Map<string, number>();

  constructor(clock: Pick<Clock, 'wall'>, store: MasterRecordStore) {
    this.#clock = clock;
    this.#store = store;
  }

  /** Takes the next sequence number for one advertisement. Returns undefined if the instance does not use AH. */
  createSigner(setup: InstanceSetup): AhSigner | undefined {
    if (!setup.usesAh) return undefined;
    const key = toRouterKey(setup);
    // The saved number limits only what is sent. The peers may have started a new sequence while this process was down.
    const last = Math.max(this.#sequences.get(key) ?? 0, this.#store.get(setup).ahSequence ?? 0);
    const fromClock = Math.min(MAX_CLOCK_SEQUENCE, Math.floor((this.#clock.wall() - SEQUENCE_EPOCH_MS) / 500));
    const sequence = Math.min(MAX_SEQUENCE, Math.max(last + 1, fromClock));
    this.#sequences.set(key, sequence);
    this.#store.update(setup, { ahSequence: sequence });
    return { ...getKeySettings(setup), sequence };
  }

  /** Returns why an otherwise valid packet must be dropped, or undefined. Only an accepted packet advances the sequence. */
  verify({ ipHeader, payload }: VrrpPacket, setup: InstanceSetup): DropReason | undefined {
    if (!setup.usesAh) return undefined;
    const header = splitAuthenticationHeader(payload);
    if (ipHeader === undefined || header === undefined) return 'authentication-type';
    if (!hasValidIcv(ipHeader, payload, getKeySettings(setup))) return 'password';
    const key = toRouterKey(setup);
    if (header.sequence <= (this.#sequences.get(key) ?? 0)) return 'ah-replayed';
    this.#sequences.set(key, header.sequence);
    return undefined;
  }
}

function getKeySettings({ password, transport }: InstanceSetup): Omit<AhSigner, 'sequence'> {
  return {
    hmac: (bytes) =>
      createHmac('md5', password ?? '')
        .update(bytes)
        .digest(),
    isUnicast: transport === 'unicast',
  };
}
