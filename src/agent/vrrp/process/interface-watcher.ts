/** Rereads interfaces and addresses when the kernel reports a change. A burst of events causes one read. */
import type { Addresses } from '../../kernel/addresses.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import type { NetworkSnapshot } from './network-snapshot.ts';
import { PacedTask, type TaskTiming } from './paced-task.ts';

const MAX_CPU_SHARE = 0.25;

export interface InterfaceWatcherOptions extends TaskTiming {
  readonly addresses: Addresses;
  readonly log: Log;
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
  readonly #reading: PacedTask;
  #ownMacs: ReadonlySet<string | null> = new Set();

  constructor(options: InterfaceWatcherOptions) {
    this.#options = options;
    this.#logChange = createChangeLogger(options.log);
    this.#reading = new PacedTask(options, MAX_CPU_SHARE, () => this.#readAndNotify());
    this.#unwatch = options.addresses.watch({
      onLink: () => this.#reading.request(),
      onAddress: ({ address }, change) => {
        if (change === 'deleted' || !options.isVip(address)) this.#reading.request();
      },
      onLost: () => this.#reading.request(),
    });
  }

  /**
   * Reads the host's current interfaces and addresses from the kernel.
   * @throws KernelError
   */
  read(): NetworkSnapshot {
    const { addresses } = this.#options;
    const links = addresses.links();
    this.#ownMacs = new Set(links.map(({ mac }) => mac));
    return { links, addresses: addresses.addresses() };
  }

  isOwnMac(mac: string | null): boolean {
    return this.#ownMacs.has(mac);
  }

  stop(): void {
    this.#reading.cancel();
    this.#unwatch();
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
