/** Rereads interfaces and addresses when the kernel reports a change. A burst of events causes one read. */
import type { Addresses } from '../../kernel/addresses.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import type { NetworkSnapshot } from './network-snapshot.ts';

export interface InterfaceWatcherOptions {
  readonly addresses: Addresses;
  readonly log: Log;
  readonly afterInput: (fn: () => void) => void;
  /**
   * Returns whether an address is a VIP. When the kernel reports a new VIP, the interfaces are not read again, because
   * this process added or renewed that address itself.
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

  /**
   * Reads the host's current interfaces and addresses from the kernel.
   * @throws KernelError
   */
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

  /**
   * Reads the interfaces and addresses and passes them to `onChange`. A failed read is logged and retried at the next
   * kernel event, and it does not remove any VIP.
   */
  #readAndNotify(): void {
    try {
      this.#options.onChange(this.read());
      this.#logChange('reading network interfaces', 'error', undefined);
    } catch (error) {
      this.#logChange('reading network interfaces', 'error', (error as Error).message);
    }
  }
}
