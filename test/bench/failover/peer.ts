/**
 * The interface of a "peer": one of the programs being compared (lvsctl or keepalived). All other benchmark code is
 * shared.
 */
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import type { Director, PeerName, Setting } from './plan.ts';

export interface Testbed {
  readonly lab: Lab;
  readonly setting: Setting;
  /** Path of the topology file for this setting. */
  readonly topology: string;
}

export interface Peer {
  readonly name: PeerName;
  /**
   * Installs, enables and starts the program on both directors, with lb1 as MASTER. The other program must have been
   * removed.
   */
  install(testbed: Testbed): Promise<void>;
  /** Stops the program on both directors and clears its addresses and IPVS table. */
  remove(testbed: Testbed): Promise<void>;
  /** An sh script whose output tells `isReady` whether the director is MASTER, or a BACKUP that can take over. */
  readonly stateScript: string;
  isReady(output: string): boolean;
  stop(testbed: Testbed, director: Director): Promise<void>;
  /** Restarts the program if it was stopped, and undoes the effects of a hand-over. Idempotent. */
  restore(testbed: Testbed, director: Director): Promise<void>;
  /**
   * Moves the VIP to another director.
   * @param shouldWait - also wait until the old MASTER can be powered off, if the program supports that
   */
  handOver(testbed: Testbed, from: Director, to: Director, shouldWait: boolean): Promise<void>;
}
