/** Sends service notifications to systemd (sd_notify(3)). */
import { AF_UNIX, SOCK_DGRAM } from './linux-abi.ts';
import type { Rawio } from './rawio.ts';
import { encodeUnixSockaddr } from './socket-address.ts';

export interface ServiceManager {
  /** Tells systemd that start-up is complete (READY=1). */
  ready(): void;
  /** Tells systemd that the process is still alive (WATCHDOG=1). */
  watchdog(): void;
  /** Sets the line of text that `systemctl status` shows (STATUS=). */
  status(line: string): void;
  /** Tells systemd that the process is stopping (STOPPING=1). */
  stopping(): void;
  /** How often to call {@link watchdog}, in ms (half of $WATCHDOG_USEC), or null if the watchdog is disabled. */
  readonly watchdogIntervalMs: number | null;
}

/**
 * Returns the functions that send notifications to systemd. They do nothing if $NOTIFY_SOCKET is unset, which means
 * that systemd did not start this process. Send errors are ignored, because systemd's watchdog detects missing
 * notifications.
 */
export function openServiceManager(rawio: Rawio, environment: NodeJS.ProcessEnv): ServiceManager {
  const path = environment['NOTIFY_SOCKET'];
  const watchdogUs = Number(environment['WATCHDOG_USEC'] ?? 0);
  const notify = (text: string): void => {
    if (path === undefined || path === '') return;
    const fd = rawio.socket(AF_UNIX, SOCK_DGRAM, 0);
    if (fd < 0) return;
    rawio.sendmsg(fd, new TextEncoder().encode(text), encodeUnixSockaddr(path), null, 0);
    rawio.close(fd);
  };
  return {
    ready: () => notify('READY=1'),
    watchdog: () => notify('WATCHDOG=1'),
    status: (line) => notify(`STATUS=${line.replaceAll('\n', ' ')}`),
    stopping: () => notify('STOPPING=1'),
    watchdogIntervalMs: watchdogUs > 0 ? watchdogUs / 2000 : null,
  };
}
