/** The interface for managing the macvlan links that carry virtual MAC addresses. */
import type { Ipv4Settings } from '../wire/rtnetlink-link.ts';
import type { KernelError } from './kernel-error.ts';

export interface Macvlan {
  readonly name: string;
  /** The name of the parent interface. */
  readonly base: string;
  /** The virtual MAC address, such as `00:00:5e:00:01:33`. */
  readonly mac: string;
  /** A label that is stored on the link (IFLA_IFALIAS), so that the agent can recognize its own links. */
  readonly alias: string;
  readonly ipv4: Ipv4Settings;
}

export interface Macvlans {
  /**
   * Creates a macvlan that is down, in VEPA mode and without an automatic IPv6 address. If a link with that name
   * exists, the call fails and leaves that link unchanged. A new link that cannot be fully configured is deleted again.
   */
  add(macvlan: Macvlan): KernelError | undefined;
  setUp(name: string, up: boolean): KernelError | undefined;
  /** Removes the link with this interface index. It is not an error if the link does not exist. */
  remove(index: number): KernelError | undefined;
  close(): void;
}
