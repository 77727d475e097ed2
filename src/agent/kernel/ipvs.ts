/** The interface to the kernel's IPVS table, which is read as a whole and changed in batches. */
import type {
  DestinationEntry,
  IpvsChange,
  IpvsTimeouts,
  ServiceEntry,
  ServiceId,
  SyncDaemon,
} from '../../model/table/ipvs.ts';
import type { KernelError } from './kernel-error.ts';

export interface IpvsInfo {
  /** The IPVS version, for example `1.2.1`. */
  readonly version: string;
  /** The number of hash buckets in the connection table. */
  readonly connectionTableSize: number;
}

/**
 * Access to the kernel's IPVS table. A failed request rejects with IpvsNotLoadedError if the ip_vs module is missing,
 * and with KernelError for other kernel errors. A reply that cannot be decoded rejects with MalformedError.
 */
export interface Ipvs {
  info(): Promise<IpvsInfo>;
  /** Reads the whole IPVS table. Returns the same object as the previous call if the table is unchanged. */
  read(): Promise<readonly ServiceEntry[]>;
  /** Returns the destinations of one service, or an empty list if the service does not exist. */
  destinations(id: ServiceId): Promise<readonly DestinationEntry[]>;
  /**
   * Applies the changes in order. A failed change does not stop the rest.
   * @returns one item per change: its error, or undefined on success
   */
  apply(changes: readonly IpvsChange[]): Promise<readonly (KernelError | undefined)[]>;
  flush(): Promise<void>;
  timeouts(): Promise<IpvsTimeouts>;
  /** Sets the IPVS connection timeouts. A null value leaves that timeout unchanged. */
  setTimeouts(timeouts: { readonly [Key in keyof IpvsTimeouts]: number | null }): Promise<void>;
  daemons(): Promise<readonly SyncDaemon[]>;
  startDaemon(daemon: SyncDaemon): Promise<void>;
  /** Stops a connection sync daemon. It is not an error if the daemon is not running. */
  stopDaemon(role: SyncDaemon['role'], id: number): Promise<void>;
  close(): void;
}
