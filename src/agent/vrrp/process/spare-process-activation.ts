/**
 * Lets a spare VRRP process wait until it is needed. The parent program (native/twin.c) runs one active process and one
 * spare, which is fully loaded and waits on standard input. If the active process crashes, the spare replaces it in
 * milliseconds, without Node's start-up time.
 */
import type { Duplex } from 'node:stream';

/**
 * Waits as a spare VRRP process. Tells the parent (native/twin.c) that loading is complete, and resolves when the
 * parent makes this process the active one. If the parent exits first, calls `onEnd` and never resolves.
 */
export function waitForActivation(twin: Duplex, onEnd: () => void): Promise<void> {
  return new Promise((resolve) => {
    twin.on('error', onEnd);
    twin.once('end', onEnd);
    twin.once('data', () => {
      twin.removeListener('end', onEnd);
      twin.removeListener('error', onEnd);
      // This process is now the active VRRP process. Discard further input and errors from the parent, so that this
      // stream cannot keep the process from exiting.
      twin.on('error', () => undefined);
      twin.resume();
      resolve();
    });
    twin.write('r');
  });
}
