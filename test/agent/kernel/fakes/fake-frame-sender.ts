/** A fake {@link FrameSender} that records the frames. */
import type { FrameSender } from '../../../../src/agent/kernel/frame-sender.ts';
import type { KernelError } from '../../../../src/agent/kernel/kernel-error.ts';

export class FakeFrameSender implements FrameSender {
  readonly frames: { readonly interface: string; readonly frame: Uint8Array }[] = [];
  /** MAC addresses by interface name. An interface that is not listed has none. */
  readonly macs = new Map<string, Uint8Array>();

  sendFrame(interfaceName: string, frame: Uint8Array): KernelError | undefined {
    this.frames.push({ interface: interfaceName, frame });
    return undefined;
  }

  getMac(interfaceName: string): Uint8Array | undefined {
    return this.macs.get(interfaceName);
  }

  close(): void {}
}
