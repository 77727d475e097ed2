/** What the measurement asks of each peer; everything else is the same for both. */
import type { Lab } from '../../../vm-lab/lab.ts';
import type { Director, PeerName, Setting } from './plan.ts';

export interface Testbed {
  readonly lab: Lab;
  readonly setting: Setting;
  /** The setting's topology, a file. */
  readonly topology: string;
}

export interface Peer {
  readonly name: PeerName;
  /** Makes it what works on both directors, also after a reboot; lb1 is MASTER first. Nothing of the other is left by then. */
  install(testbed: Testbed): Promise<void>;
  /** Takes it off both directors: no process, no address, no IPVS table. */
  remove(testbed: Testbed): Promise<void>;
  /** sh whose output `isReady` reads: whether this director is MASTER, or BACKUP and able to take over. */
  readonly stateScript: string;
  isReady(output: string): boolean;
  stop(testbed: Testbed, director: Director): Promise<void>;
  /** Starts what was stopped and undoes what a hand-over left; nothing to do is fine. */
  restore(testbed: Testbed, director: Director): Promise<void>;
  /** Returns when the peer says that it is done. @param andWaits until the old MASTER may be switched off, if the peer can tell. */
  handOver(testbed: Testbed, from: Director, to: Director, shouldWait: boolean): Promise<void>;
}
