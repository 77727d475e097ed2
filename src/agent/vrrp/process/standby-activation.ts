/**
 * Standby side of the protocol with native/twin.c, which runs two VRRP processes. One is active; the other is fully
 * loaded and waits on standard input. A crashed process is therefore replaced in milliseconds, without Node's start-up
 * time.
 */
import type { Duplex } from 'node:stream';

/**
 * Tells the parent process (native/twin.c) that this process has loaded, and resolves when the parent activates this
 * process. If the parent exits first, calls `onEnd` and never resolves.
 */
export function waitForActivation(twin: Duplex, onEnd: () => void): Promise<void> {
  return new Promise((resolve) => {
    twin.on('error', onEnd);
    twin.once('end', onEnd);
    twin.once('data', () => {
      twin.removeListener('end', onEnd);
      twin.removeListener('error', onEnd);
      // After activation, ignore errors and input on this stream, so that it cannot block the exit.
      twin.on('error', () => undefined);
      twin.resume();
      resolve();
    });
    twin.write('r');
  });
}
