/**
 * The TypeScript interface for VRRP raw sockets (IP protocol 112, or 51 with AH). Each VRRP instance uses a socket that
 * is bound to the instance's network interface and sends with TTL 255 and TOS 0xC0.
 */
import type { Address, Family } from '../../model/address.ts';
import type { KernelError } from './kernel-error.ts';

export interface VrrpPacket {
  /** The VRRP message without the IP header. It is a copy that the handler may keep. */
  readonly payload: Uint8Array;
  /** Present on a socket with `usesAh`. `payload` then starts with the Authentication Header. */
  readonly ipHeader?: Uint8Array;
  readonly source: Address;
  readonly destination: Address;
  /** TTL or hop limit as received. */
  readonly ttl: number;
  readonly ifindex: number;
  /** The value of {@link Clock.now} when the packet was read. */
  readonly receivedAtMs: number;
}

export interface VrrpSocketOptions {
  readonly interface: string;
  readonly family: Family;
  readonly source: Address;
  readonly transport: 'unicast' | 'multicast';
  /** The multicast group that the socket joins if the transport is multicast. */
  readonly group: Address;
  /** If true, the socket does not join the group, and may use a source address from another interface. */
  readonly sendsOnly?: true;
  /** If true, the socket uses IP protocol 51, and `send` takes a whole IPv4 packet. */
  readonly usesAh?: true;
}

export interface VrrpHandlers {
  /** Called for each received VRRP packet. It is never called for packets that this host sent on the same interface. */
  onPacket(packet: VrrpPacket): void;
  /** Called when the socket cannot be opened, reopened or read. */
  onError(error: KernelError): void;
  /**
   * Called with the error when the socket cannot be opened although its interface exists, and with undefined when that
   * problem has ended. Opening is retried every second.
   */
  onOpenProblem?(problem: KernelError | undefined): void;
  /**
   * Returns how many queued packets must be read before a timer runs. After a stall, an instance whose advertisement is
   * still in the queue would take over.
   */
  countExpected?(): number;
}

export interface VrrpSocket {
  /**
   * Sends a VRRP message.
   * @returns the error (for example ENETDOWN, or ENODEV while the interface is missing), or undefined if the packet was
   * sent
   */
  send(payload: Uint8Array, destination: Address): KernelError | undefined;
  close(): void;
}

export interface VrrpNetwork {
  /**
   * Opens a VRRP socket. This method never throws. If the interface does not exist yet, the socket is opened when the
   * interface appears.
   */
  open(options: VrrpSocketOptions, handlers: VrrpHandlers): VrrpSocket;
}
