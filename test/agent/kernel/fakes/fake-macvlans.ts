/**
 * Fake macvlans on the interfaces of a {@link FakeAddresses}. They are deleted together with their parent interface.
 */
import type { Link } from '../../../../src/agent/kernel/addresses.ts';
import { KernelError } from '../../../../src/agent/kernel/kernel-error.ts';
import { EEXIST, ENODEV, EOPNOTSUPP } from '../../../../src/agent/kernel/linux-abi.ts';
import type { Macvlan, Macvlans } from '../../../../src/agent/kernel/macvlans.ts';
import type { FakeAddresses } from './fake-addresses.ts';

export class FakeMacvlans implements Macvlans {
  /** Whether the simulated kernel supports macvlan. */
  isSupported = true;
  readonly #kernel: FakeAddresses;
  #lastIndex = 100;

  constructor(kernel: FakeAddresses) {
    this.#kernel = kernel;
  }

  add({ name, base, mac, alias }: Macvlan): KernelError | undefined {
    const fail = (errno: number, detail?: string): KernelError =>
      new KernelError({ operation: 'create interface', target: `${name} on ${base}`, errno, detail });
    if (!this.isSupported) return fail(EOPNOTSUPP, 'the kernel does not support macvlan');
    const baseLink = this.#findLink(base);
    if (baseLink === undefined) return fail(ENODEV);
    if (this.#findLink(name) !== undefined) return fail(EEXIST);
    this.#lastIndex += 1;
    const macvlan = { baseIndex: baseLink.index, isVepa: true };
    this.#kernel.setLink({ index: this.#lastIndex, name, mac, alias, macvlan, up: false, running: false });
    return undefined;
  }

  setUp(name: string, up: boolean): KernelError | undefined {
    const link = this.#findLink(name);
    if (link === undefined) return new KernelError({ operation: 'bring up interface', target: name, errno: ENODEV });
    this.#kernel.setLink({ ...link, up, running: up });
    return undefined;
  }

  remove(index: number): KernelError | undefined {
    const link = this.#kernel.links().find((linkMessage) => linkMessage.index === index);
    if (link !== undefined) this.#kernel.deleteLink(link.name);
    return undefined;
  }

  close(): void {}

  #findLink(name: string): Link | undefined {
    return this.#kernel.links().find((link) => link.name === name);
  }
}
