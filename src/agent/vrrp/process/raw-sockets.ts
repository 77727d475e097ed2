/**
 * Manages the raw VRRP sockets. Instances with the same interface, source address, transport, multicast group and
 * IP protocol share one socket. An instance that sends from a virtual MAC has an additional send-only socket.
 */

import type { Address } from '../../../model/address.ts';
import { type Renames, renameKeys } from '../../../model/config/renamed-instances.ts';
import type { VrrpNetwork, VrrpPacket, VrrpSocket, VrrpSocketOptions } from '../../kernel/vrrp-socket.ts';
import { type Advertisement, encodeAdvertisement } from '../../wire/vrrp.ts';
import { encodeAhPacket } from '../../wire/vrrp-ah.ts';
import type { InstanceSetup } from '../protocol/instance-setup.ts';
import type { AhAuthenticator } from './ah-authenticator.ts';
import { createChangeLogger, type Log } from './journal-log.ts';

interface OpenSocket {
  readonly socket: VrrpSocket;
  setups: readonly InstanceSetup[];
  /** Why the socket cannot be opened. */
  problem?: string | undefined;
}

export type OnPacket = (packet: VrrpPacket, setups: readonly InstanceSetup[]) => void;

/** Returns a function that builds the HMAC trailer of one advertisement, or undefined if the instance does not sign. */
export type Sign = (instance: string, source: Address) => ((message: Uint8Array) => Uint8Array) | undefined;

export class VrrpSockets {
  readonly #network: VrrpNetwork;
  readonly #onPacket: OnPacket;
  readonly #sign: Sign;
  readonly #ah: AhAuthenticator;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  readonly #open = new Map<string, OpenSocket>();
  readonly #onProblemChange: () => void;
  /** The number of advertisements that the kernel has accepted for sending, by instance name. */
  readonly #sentCounts = new Map<string, number>();

  /** @param onProblemChange - called when a socket has failed to open, or has been opened after such a failure */
  constructor(
    network: VrrpNetwork,
    onPacket: OnPacket,
    sign: Sign,
    ah: AhAuthenticator,
    log: Log,
    onProblemChange: () => void,
  ) {
    this.#ah = ah;
    this.#onProblemChange = onProblemChange;
    this.#network = network;
    this.#onPacket = onPacket;
    this.#sign = sign;
    this.#logChange = createChangeLogger(log);
  }

  /** Why the socket cannot be opened, keyed by the name of each instance that has no socket. */
  get problems(): Record<string, string> {
    return Object.fromEntries(
      [...this.#open.values()].flatMap(({ setups, problem }) =>
        problem === undefined ? [] : setups.map(({ name }) => [name, problem]),
      ),
    );
  }

  countSent(instance: string): number {
    return this.#sentCounts.get(instance) ?? 0;
  }

  rename(renames: Renames): void {
    renameKeys(this.#sentCounts, renames);
  }

  /** Opens the missing sockets and closes the unused ones. */
  update(setups: readonly InstanceSetup[]): void {
    const withSource = setups.filter(hasSource);
    const setupsBySocket = Map.groupBy(withSource, (setup) => toSocketKey(toSocketOptions(setup)));
    const virtual = new Map(
      withSource
        .flatMap(toVirtualMacSocketOptions)
        .map((options): [string, VrrpSocketOptions] => [toSocketKey(options), options]),
    );
    for (const [key, { socket }] of this.#open) {
      if (setupsBySocket.has(key) || virtual.has(key)) continue;
      socket.close();
      this.#open.delete(key);
    }
    const names = new Set(setups.map(({ name }) => name));
    for (const instance of this.#sentCounts.keys()) if (!names.has(instance)) this.#sentCounts.delete(instance);
    for (const [key, group] of setupsBySocket) this.#updateSocket(key, group);
    for (const [key, options] of virtual) if (!this.#open.has(key)) this.#openSocket(key, options, []);
  }

  /**
   * Sends an advertisement to the multicast group or to each unicast peer. A failure is logged once and not retried.
   * @param isVirtual - true to send from the virtual MAC if the instance has one. If that fails, the parent interface
   * is used.
   */
  send(setup: InstanceSetup, advertisement: Advertisement, isVirtual: boolean): void {
    if (!hasSource(setup)) return;
    const base = this.#open.get(toSocketKey(toSocketOptions(setup)));
    const [virtual] = isVirtual
      ? toVirtualMacSocketOptions(setup).map((options) => this.#open.get(toSocketKey(options)))
      : [];
    if (base === undefined) return;
    const sign = memoizeTrailer(this.#sign(setup.name, setup.source));
    const signer = this.#ah.createSigner(setup);
    const countBefore = this.countSent(setup.name);
    for (const destination of setup.transport === 'multicast' ? [setup.group] : setup.peers) {
      const endpoints = { source: setup.source, destination };
      const message = encodeAdvertisement(advertisement, setup.checksum, endpoints, sign);
      const bytes = signer === undefined ? message : encodeAhPacket(message, endpoints, signer);
      const failed = virtual?.socket.send(bytes, destination);
      const isSent = virtual !== undefined && failed === undefined;
      const baseError = isSent ? undefined : base.socket.send(bytes, destination);
      if (baseError === undefined) this.#sentCounts.set(setup.name, countBefore + 1);
      const error = baseError ?? failed;
      this.#logChange(`sending advertisements for ${setup.name} to ${destination}`, 'warning', error?.message, {
        instance: setup.name,
      });
    }
  }

  close(): void {
    this.update([]);
  }

  #updateSocket(key: string, setups: readonly SetupWithSource[]): void {
    const existing = this.#open.get(key);
    const first = setups[0];
    if (existing !== undefined) existing.setups = setups;
    if (existing !== undefined || first === undefined) return;
    this.#openSocket(key, toSocketOptions(first), setups);
  }

  #openSocket(key: string, options: VrrpSocketOptions, setups: readonly InstanceSetup[]): void {
    const { interface: interfaceName, sendsOnly } = options;
    const socket = this.#network.open(options, {
      onPacket: (packet) => {
        if (!sendsOnly) this.#onPacket(packet, this.#open.get(key)?.setups ?? []);
      },
      countExpected: () => countAdvertisementsPerRound(this.#open.get(key)?.setups ?? []),
      onError: ({ message }) =>
        this.#logChange(`VRRP socket on ${interfaceName}`, 'warning', message, { interface: interfaceName }),
      onOpenProblem: (problem) => this.#setProblem(key, problem?.message),
    });
    this.#open.set(key, { socket, setups });
  }

  #setProblem(key: string, problem: string | undefined): void {
    const open = this.#open.get(key);
    if (open === undefined || open.problem === problem) return;
    open.problem = problem;
    this.#onProblemChange();
  }
}

/** Returns how many advertisements arrive until the slowest instance has had one. */
function countAdvertisementsPerRound(setups: readonly InstanceSetup[]): number {
  const longestMs = Math.max(...setups.map(({ advertIntervalMs }) => advertIntervalMs));
  return setups.reduce((sum, { advertIntervalMs }) => sum + longestMs / advertIntervalMs, 0);
}

/**
 * Wraps a signing function so that an advertisement is signed only once for all destinations. This works because only
 * the checksum differs between destinations, and the HMAC excludes the checksum.
 */
function memoizeTrailer(sign: ReturnType<Sign>): ReturnType<Sign> {
  let trailer: Uint8Array | undefined;
  if (sign === undefined) return undefined;
  return (message) => {
    trailer ??= sign(message);
    return trailer;
  };
}

type SetupWithSource = InstanceSetup & { readonly source: Address };

/**
 * Returns whether an instance has a source address. An instance without one cannot send, and is in the FAULT state (see
 * evaluate-trackers.ts).
 */
function hasSource(setup: InstanceSetup): setup is SetupWithSource {
  return setup.source !== null;
}

function toSocketOptions({
  interface: interfaceName,
  family,
  source,
  transport,
  group,
  usesAh,
}: SetupWithSource): VrrpSocketOptions {
  return { interface: interfaceName, family, source, transport, group, ...(usesAh && { usesAh }) };
}

/**
 * Returns the options for the send-only socket on the virtual MAC interface. The list is empty if the instance has no
 * virtual MAC or sends from the parent interface.
 */
function toVirtualMacSocketOptions(setup: SetupWithSource): VrrpSocketOptions[] {
  const { virtualMac } = setup;
  if (virtualMac?.transmitFrom !== 'virtual') return [];
  return [{ ...toSocketOptions(setup), interface: virtualMac.interface, sendsOnly: true }];
}

function toSocketKey({
  interface: interfaceName,
  family,
  source,
  transport,
  group,
  usesAh,
}: VrrpSocketOptions): string {
  return [interfaceName, family, source, transport, transport === 'multicast' ? group : '', usesAh].join(' ');
}
