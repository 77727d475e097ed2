/** A simulated network segment whose hosts run the real event loop on a fake kernel and share one fake clock. */

import { type LoopDependencies, VrrpLoop } from '../../../../src/agent/vrrp/process/event-loop.ts';
import type { SupervisorNotification } from '../../../../src/agent/vrrp/process/execute-state-machine-actions.ts';
import type { FromVrrp, InstanceReport } from '../../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import type { Address } from '../../../../src/model/address.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import { FakeClaims } from '../../kernel/fakes/fake-address-claims.ts';
import { FakeAddresses } from '../../kernel/fakes/fake-addresses.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';
import { FakeFrameSender } from '../../kernel/fakes/fake-frame-sender.ts';
import { FakeMacvlans } from '../../kernel/fakes/fake-macvlans.ts';
import { FakeLan } from '../../kernel/fakes/fake-vrrp-socket.ts';

export interface Host {
  readonly loop: VrrpLoop;
  readonly kernel: FakeAddresses;
  readonly frames: FakeFrameSender;
  readonly claims: FakeClaims;
  readonly lines: string[];
  readonly transitions: Extract<FromVrrp, { type: 'transition' }>[];
  /** All notifications sent to the supervisor, whether or not one is connected. */
  readonly notifications: SupervisorNotification[];
  isSupervised: boolean;
  /** Whether the address is on an interface other than the loopback. */
  has(address: string): boolean;
  /** Returns the announcement frames sent, excluding probes. */
  announced(): readonly Uint8Array[];
  /** Returns the remaining lifetime of the address on the loopback, in seconds. */
  getLoopbackLifetime(address: string): number | undefined;
  getReport(instance?: string): InstanceReport;
}

/** A probe has no sender address: 0.0.0.0 in ARP, :: in IPv6. */
function isProbe(frame: Uint8Array): boolean {
  const sender = frame[12] === 0x08 ? frame.subarray(28, 32) : frame.subarray(22, 38);
  return sender.every((byte) => byte === 0);
}

export class Segment {
  readonly clock = new FakeClock(1_000_000);
  readonly lan = new FakeLan(this.clock);

  /**
   * @param own - the /24 address of eth1; its last number is also used for the IPv6 addresses (fd09::1 and fe80::1)
   * @param wrapDependencies - lets a test replace or wrap the loop's dependencies
   */
  host(
    name: string,
    own: string,
    config: Config,
    kernel = this.kernel(own),
    wrapDependencies = (dependencies: LoopDependencies): LoopDependencies => dependencies,
  ): Host {
    const lines: string[] = [];
    const transitions: Host['transitions'] = [];
    const dependencies = this.createDependencies(name, kernel, lines);
    const { frames, claims } = dependencies;
    const notifications: SupervisorNotification[] = [];
    const loop = new VrrpLoop(wrapDependencies(dependencies), (news) => {
      notifications.push(news);
      if (news.type === 'transition') transitions.push(news);
      return host.isSupervised;
    });
    const host: Host = {
      loop,
      notifications,
      isSupervised: false,
      kernel,
      frames,
      claims,
      lines,
      transitions,
      announced: () => frames.frames.map(({ frame }) => frame).filter((frame) => !isProbe(frame)),
      has: (address) =>
        kernel.addresses().some((candidate) => candidate.address === address && candidate.ifindex !== 1),
      getLoopbackLifetime: (address) =>
        kernel.addresses().find((candidate) => candidate.address === address && candidate.ifindex === 1)
          ?.validSeconds ?? undefined,
      getReport: (instance = 'public') => {
        const report = loop.report().instances.find((candidate) => candidate.name === instance);
        if (report === undefined) throw new Error(`${name} has no instance ${instance}`);
        return report;
      },
    };
    loop.configure(config, name);
    return host;
  }

  createDependencies(name: string, kernel: FakeAddresses, lines: string[]) {
    const frames = new FakeFrameSender();
    for (const link of ['eth1', 'eth2']) frames.macs.set(link, Uint8Array.from([2, 0, 0, 0, 0, 1]));
    return {
      clock: this.clock,
      addresses: kernel,
      macvlans: new FakeMacvlans(kernel),
      routes: { add: () => 'present' as const, removeOthers: () => [] },
      network: this.lan.host(name),
      frames,
      claims: new FakeClaims(),
      log: (level: string, message: string, fields?: object) =>
        lines.push(`${level} ${message} ${JSON.stringify(fields)}`),
      afterInput: (fn: () => void) => fn(),
      release: 'aa',
    };
  }

  /** Whether the addresses on eth2 are in the opposite order of those on eth1. */
  isReversed = false;

  kernel(own: string): FakeAddresses {
    const kernel = new FakeAddresses(this.clock);
    kernel.setLink({ index: 1, name: 'lo' });
    kernel.setLink({ index: 2, name: 'eth1' });
    kernel.setLink({ index: 3, name: 'eth2' });
    const number = own.split('.').at(-1);
    for (const [on, address, prefixLength] of [
      ['eth1', own, 24],
      ['eth2', `10.9.1.${this.isReversed ? 9 - Number(number) : number}`, 24],
      ['eth1', `fd09::${number}`, 64],
      ['eth1', `fe80::${number}`, 64],
      ['eth2', `fd19::${number}`, 64],
    ] as const)
      this.addAddress(kernel, on, address, prefixLength);
    return kernel;
  }

  addAddress(kernel: FakeAddresses, on: string, address: string, prefixLength: number): void {
    kernel.add({ interface: on, address: address as Address, prefixLength, scope: 'global', label: null, broadcast: null, validSeconds: null }); // biome-ignore format: short
  }
}
