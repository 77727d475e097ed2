/** The interface for sending raw Ethernet frames: gratuitous ARP and unsolicited neighbour advertisements. */
import type { KernelError } from './kernel-error.ts';

export interface FrameSender {
  /**
   * Sends a raw Ethernet frame on an interface.
   * @param frame - a complete frame, including the Ethernet header
   * @returns the error, or undefined if the frame was sent
   */
  sendFrame(interfaceName: string, frame: Uint8Array): KernelError | undefined;
  /** Returns the interface's MAC address (6 bytes), or undefined if the interface does not exist or has none. */
  getMac(interfaceName: string): Uint8Array | undefined;
  close(): void;
}
