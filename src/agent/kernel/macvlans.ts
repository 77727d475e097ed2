/** The interface for managing the macvlan links that carry virtual MAC addresses. */
import type { Ipv4Settings } from '../wire/rtnetlink-link.ts';
import type { KernelError } from './kernel-error.ts';

export interface Macvlan {
  readonly name: string;
  /** The name of the parent interface. */
  readonly base: string;
  /** `00:00:5e:00:01:33`. */
  readonly mac: string;
  /** Stored on the link (IFLA_IFALIAS), so that the agent can recognize its own links. */
  readonly alias: string;
  readonly ipv4: Ipv4Settings;
}

export interface Macvlans {
  /**
   * Creates a macvlan that is down, in VEPA mode and without an automatic IPv6 address. Fails if the name exists, and
   * leaves that link untouched. A link that cannot be fully configured is deleted again.
   */
  add(macvlan: Macvlan): KernelError | undefined;
  setUp(name: string, up: boolean): KernelError | undefined;
  /** Removing a link that does not exist is not an error. */
  remove(index: number): KernelError | undefined;
  close(): void;
}
