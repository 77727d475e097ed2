/** Rereads interfaces and addresses when the kernel reports a change. A burst of events causes one read. */
import type { Addresses } from '../../kernel/addresses.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import type { NetworkSnapshot } from './network-snapshot.ts';

export interface InterfaceWatcherOptions {
  readonly addresses: Addresses;
  readonly log: Log;
  readonly afterInput: (fn: () => void) => void;
  /**
   * Whether the address is a VIP. A new-address event for a VIP does not trigger a read, because this process added or
   * renewed the address.
   */
  readonly isVip: (address: string) => boolean;
  readonly onChange: (host: NetworkSnapshot) => void;
}

export class InterfaceWatcher {
  readonly #options: InterfaceWatcherOptions;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  readonly #unwatch: () => void;
  #isScheduled = false;
  #isStopped = false;

  constructor(options: InterfaceWatcherOptions) {
    this.#options = options;
    this.#logChange = createChangeLogger(options.log);
    this.#unwatch = options.addresses.watch({
      onLink: () => this.#scheduleRead(),
      onAddress: ({ address }, change) => {
        if (change === 'deleted' || !options.isVip(address)) this.#scheduleRead();
      },
      onLost: () => this.#scheduleRead(),
    });
  }

  /** @throws KernelError */
  read(): NetworkSnapshot {
    const { addresses } = this.#options;
    return { links: addresses.links(), addresses: addresses.addresses() };
  }

  stop(): void {
    this.#isStopped = true;
    this.#unwatch();
  }

  #scheduleRead(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.afterInput(() => {
      this.#isScheduled = false;
      if (!this.#isStopped) this.#readAndNotify();
    });
  }

  /** A failed read is logged and retried at the next kernel event. The VIPs stay in place. */
  #readAndNotify(): void {
    try {
      this.#options.onChange(this.read());
      this.#logChange('reading network interfaces', 'error', undefined);
    } catch (error) {
      this.#logChange('reading network interfaces', 'error', (error as Error).message);
    }
  }
}
