/**
 * Tests that an IPv6 VIP stays local while it moves between its interface and the loopback, and is usable before it is
 * announced.
 */
import { expect, it, vi } from 'vitest';
import type { Announcer } from '../../../../src/agent/vrrp/process/garp-announcer.ts';
import { LameDuckAddresses } from '../../../../src/agent/vrrp/process/move-vips-to-loopback.ts';
import { VirtualAddresses } from '../../../../src/agent/vrrp/process/virtual-addresses.ts';
import type { VirtualAddress } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import { FakeAddresses } from '../../kernel/fakes/fake-addresses.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';

const VIPS = [{ address: '2001:db8::100', prefixLength: 128, interface: 'eth1' } as VirtualAddress];

function host(isUsable = true) {
  const steps: string[] = [];
  const kernel = new FakeAddresses(new FakeClock());
  vi.spyOn(kernel, 'add').mockImplementation((request) => void steps.push(`add ${request.interface}`));
  vi.spyOn(kernel, 'remove').mockImplementation((item) => void steps.push(`remove ${item.interface}`));
  vi.spyOn(kernel, 'awaitUsable').mockImplementation(() => {
    steps.push('wait');
    return isUsable;
  });
  const log = vi.fn();
  const announcer = { announce: () => steps.push('announce'), cancel: vi.fn() } as unknown as Announcer;
  const virtual = new VirtualAddresses(kernel, announcer, log);
  return { steps, log, virtual, silent: new LameDuckAddresses(kernel, virtual, vi.fn()) };
}

it('removes a VIP from its interface only after it is usable on the loopback', () => {
  const { steps, silent } = host();
  silent.moveToLoopback(VIPS, 60);
  expect(steps).toEqual(['add lo', 'wait', 'remove eth1']);
});

it('removes a VIP from the loopback only after it is usable on its interface', () => {
  const { steps, virtual, silent } = host();
  virtual.addOrRenew(VIPS, 4);
  silent.removeFromLoopback(VIPS);
  expect(steps).toEqual(['add eth1', 'wait', 'remove lo']);
});

it.each([true, false])('announces a VIP regardless of the wait result (%s) and logs only a timeout', (isUsable) => {
  const { steps, virtual, log } = host(isUsable);
  virtual.announce(VIPS, 1, 0);
  expect(steps).toEqual(['wait', 'announce']);
  expect(JSON.stringify(log.mock.calls)).toMatch(
    isUsable ? /^\[\]$/ : /timed out waiting for the local route for 2001:db8::100/,
  );
});

it('waits before announcing a VIP, but not before renewing it', () => {
  const { steps, virtual } = host();
  virtual.addOrRenew(VIPS, 4);
  virtual.announce(VIPS, 1, 0);
  virtual.addOrRenew(VIPS, 4);
  expect(steps).toEqual(['add eth1', 'wait', 'announce', 'add eth1']);
});
