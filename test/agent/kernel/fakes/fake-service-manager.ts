/** A fake {@link ServiceManager} that records the systemd notifications. */
import type { ServiceManager } from '../../../../src/agent/kernel/systemd-notify.ts';

export class FakeServiceManager implements ServiceManager {
  readonly notifications: string[] = [];
  watchdogIntervalMs: number | null = null;

  ready(): void {
    this.notifications.push('READY=1');
  }

  watchdog(): void {
    this.notifications.push('WATCHDOG=1');
  }

  status(line: string): void {
    this.notifications.push(`STATUS=${line}`);
  }

  stopping(): void {
    this.notifications.push('STOPPING=1');
  }
}
