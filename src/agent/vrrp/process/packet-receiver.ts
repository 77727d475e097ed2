/**
 * Validates incoming VRRP packets and turns them into events for the VRRP state machine. Dropped packets are counted
 * and logged.
 */

import type { Address } from '../../../model/address.ts';
import type { Renames } from '../../../model/config/renamed-instances.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { VrrpPacket } from '../../kernel/vrrp-socket.ts';
import { splitAuthenticationHeader } from '../../wire/vrrp-ah.ts';
import type { InstanceSetup } from '../protocol/instance-setup.ts';
import { type Acceptance, acceptPacket } from '../protocol/packet-validation.ts';
import { advertisesOwnVip } from '../protocol/peers.ts';
import type { RouterEvent } from '../protocol/router-state.ts';
import { detectUnknownRouter } from '../protocol/unknown-router.ts';
import type { AhAuthenticator } from './ah-authenticator.ts';
import type { HmacAuthenticator } from './hmac-authenticator.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import { LastPackets } from './last-packets.ts';
import { UnknownRouterTable } from './unexpected-vrrp-senders.ts';

type InstanceAcceptance = Exclude<Acceptance, { verdict: 'foreign' }>;

export class PacketReceiver {
  /** The last accepted and dropped packets of each instance. They are included in the instance's status report. */
  readonly lastPackets = new LastPackets();
  readonly unknownRouters = new UnknownRouterTable();
  readonly #clock: Clock;
  readonly #authenticator: HmacAuthenticator;
  readonly #ah: AhAuthenticator;
  readonly #logChange: ReturnType<typeof createChangeLogger>;

  constructor(clock: Clock, authenticator: HmacAuthenticator, ah: AhAuthenticator, log: Log) {
    this.#ah = ah;
    this.#clock = clock;
    this.#authenticator = authenticator;
    this.#logChange = createChangeLogger(log);
  }

  rename(renames: Renames): void {
    this.lastPackets.rename(renames);
    this.unknownRouters.rename(renames);
  }

  /** Removes the entries of every instance that is not in `instances`. */
  retainOnly(instances: ReadonlySet<string>): void {
    this.lastPackets.retainOnly(instances);
    this.unknownRouters.retainOnly(instances);
  }

  /**
   * Validates a packet and returns the resulting event for the VRRP state machine. Returns undefined if the packet is
   * not for a local instance.
   */
  receive(packet: VrrpPacket, setups: readonly InstanceSetup[]): RouterEvent | undefined {
    const accepted = this.#validate(packet, setups);
    if (accepted.verdict === 'foreign') return undefined;
    this.#authenticator.recordPacket(packet.source, accepted);
    const { instance } = accepted;
    const { source } = packet;
    const nowMs = this.#clock.now();
    this.#recordUnknownRouter(accepted, source, setups, nowMs);
    if (accepted.verdict === 'dropped') {
      const { reason } = accepted;
      this.lastPackets.dropped(instance, reason, source, nowMs);
      const text = `dropping VRRP packets: ${reason}`;
      this.#logChange(`dropped packets for ${instance} (${reason})`, 'warning', text, { instance, source });
      return {
        type: 'dropped',
        instance,
        reason,
        ...(accepted.isAlive ? { isAlive: true, source } : {}),
        ...(isFromSecondMaster(accepted, setups) ? { hasOwnVip: true } : {}),
      };
    }
    const notes = accepted.notes.length > 0 ? accepted.notes.join('; ') : undefined;
    this.#logChange(`mismatch between ${instance} and peer ${source}`, 'warning', notes, { instance, source });
    const { advertisement } = accepted;
    this.lastPackets.accepted(instance, source, advertisement.priority, nowMs);
    return { type: 'advertisement', instance, advertisement, source };
  }

  #validate(packet: VrrpPacket, setups: readonly InstanceSetup[]): Acceptance {
    const payload = packet.ipHeader === undefined ? packet.payload : splitAuthenticationHeader(packet.payload)?.message;
    if (payload === undefined) return { verdict: 'foreign', reason: 'type' };
    const isFormerSender = (name: string): boolean => this.lastPackets.get(name).accepted?.source === packet.source;
    const accepted = acceptPacket({ ...packet, payload }, setups, this.#authenticator.authenticate, isFormerSender);
    if (accepted.verdict !== 'accepted') return accepted;
    const { instance, advertisement } = accepted;
    const setup = setups.find(({ name }) => name === instance);
    const reason = setup && this.#ah.verify(packet, setup);
    return reason === undefined ? accepted : { verdict: 'dropped', instance, reason, advertisement };
  }

  #recordUnknownRouter(
    acceptance: InstanceAcceptance,
    source: Address,
    setups: readonly InstanceSetup[],
    nowMs: number,
  ): void {
    const { instance, advertisement } = acceptance;
    const setup = setups.find(({ name }) => name === instance);
    if (advertisement === undefined || setup === undefined) return;
    const reason = acceptance.verdict === 'dropped' ? acceptance.reason : null;
    const unknownRouter = detectUnknownRouter(source, advertisement, reason, setup);
    if (unknownRouter !== undefined) this.unknownRouters.record(instance, unknownRouter, nowMs);
  }
}

/** Whether a router that is not a unicast peer, such as a director that was removed, advertises one of our VIPs. */
function isFromSecondMaster(
  { instance, reason, advertisement }: Extract<Acceptance, { verdict: 'dropped' }>,
  setups: readonly InstanceSetup[],
): boolean {
  if (reason !== 'unknown-source' || advertisement === undefined) return false;
  return setups.some((setup) => setup.name === instance && advertisesOwnVip(setup, advertisement));
}
