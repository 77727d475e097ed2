/** Reads the receive counter of an interface. */
import { readFileSync } from 'node:fs';

/** Returns how many frames an interface has received, before any firewall, or null if that cannot be read. */
export function countReceivedFrames(device: string): number | null {
  try {
    return Number(readFileSync(`/sys/class/net/${device}/statistics/rx_packets`, 'latin1'));
  } catch {
    return null;
  }
}
