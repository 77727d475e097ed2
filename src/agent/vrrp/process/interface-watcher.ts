/** Reads interfaces and addresses whenever the kernel says that they changed: many events, one reading. */
import type { Addresses } from '../../kernel/addresses.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import type { NetworkSnapshot } from './network-snapshot.ts';

export interface InterfaceWatcherOptions {
  readonly addresses: Addresses;
  readonly log: Log;
  readonly afterInput: (fn: () => void) => void;
  /** An address that comes and is one of these needs no reading: we put it there, or renewed it. */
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

  /** A reading that fails is told, and made up for at the next event; what is held stays held. */
  #readAndNotify(): void {
    try {
      this.#options.onChange(this.read());
      this.#logChange('reading of interfaces', 'error', undefined);
    } catch (error) {
      this.#logChange('reading of interfaces', 'error', (error as Error).message);
    }
  }
}
