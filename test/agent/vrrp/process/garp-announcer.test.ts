import { describe, expect, it } from 'vitest';
import { AnnouncementQueue } from '../../../../src/agent/vrrp/process/announcement-queue.ts';
import { Announcer } from '../../../../src/agent/vrrp/process/garp-announcer.ts';
import type { VirtualAddress } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';
import { FakeFrameSender } from '../../kernel/fakes/fake-frame-sender.ts';
import { createRuntime } from '../../runtime-fixture.ts';
import { address } from '../protocol/config-fixtures.ts';

function vip(number: number, on = 'eth1'): VirtualAddress {
  const text = address(`10.${on === 'eth1' ? 9 : 8}.${number >> 8}.${number & 255}`);
  return { address: text, prefixLength: 32, interface: on, label: null, scope: 'global', broadcast: null };
}
const vips = (count: number, on?: string): VirtualAddress[] => Array.from({ length: count }, (_, n) => vip(n, on));

describe('AnnouncementQueue', () => {
  it('announces every address once before starting the second round', () => {
    const queue = new AnnouncementQueue();
    queue.add(vips(3), 2, 0);
    expect(queue.takeDue(0).map((item) => item.address)).toEqual([
      '10.9.0.0',
      '10.9.0.1',
      '10.9.0.2',
      '10.9.0.0',
      '10.9.0.1',
      '10.9.0.2',
    ]);
    expect(queue.nextAtMs()).toBeNull();
  });

  it('applies the minimum interval per interface, across instances', () => {
    const queue = new AnnouncementQueue();
    queue.add([vip(1)], 1, 0);
    queue.add([vip(2)], 2, 20);
    queue.add([vip(3)], 1, 5);
    queue.add([vip(4, 'eth2')], 2, 0);
    const taken: [number, string][] = [];
    for (let next = queue.nextAtMs(); next !== null; next = queue.nextAtMs()) {
      const nowMs = Math.max(1000, next);
      for (const item of queue.takeDue(nowMs)) taken.push([nowMs - 1000, `${item.address}`]);
    }
    expect(taken).toEqual([
      [0, '10.9.0.1'],
      [0, '10.8.0.4'],
      [0, '10.8.0.4'],
      [20, '10.9.0.2'],
      [40, '10.9.0.3'],
      [60, '10.9.0.2'],
    ]);
  });

  it('does not sum the rounds of repeated requests for one address', () => {
    const queue = new AnnouncementQueue();
    for (let count = 0; count < 1000; count++) queue.add([vip(1)], 3, 1000);
    let taken = 0;
    for (let nowMs = 0; nowMs < 100_000; nowMs += 1000) taken += queue.takeDue(nowMs).length;
    expect(taken).toBe(3);
  });

  it('drops the announcements of removed addresses', () => {
    const queue = new AnnouncementQueue();
    queue.add(vips(2), 5, 1000);
    queue.takeDue(0);
    queue.remove([vip(0), vip(1, 'eth2')]);
    expect(queue.takeDue(1000)).toEqual([vip(1)]);
    queue.remove(vips(2));
    expect([queue.takeDue(2000), queue.nextAtMs()]).toEqual([[], null]);
  });
});

describe('Announcer', () => {
  function createAnnouncer(beforeBatch: () => void = () => undefined) {
    const clock = new FakeClock(1000);
    const frames = new FakeFrameSender();
    frames.macs.set('eth1', Uint8Array.from([2, 0, 0, 0, 0, 1]));
    return {
      clock,
      frames,
      announcer: new Announcer(createRuntime({ frames, clock, log: () => undefined, beforeBatch })),
    };
  }

  it('sends the first batch immediately and splits large bursts so that timers can run', () => {
    const sent: number[] = [];
    const { clock, frames, announcer } = createAnnouncer(() => sent.push(frames.frames.length));
    announcer.announce(vips(1000), 5, 0);
    expect(frames.frames.length).toBe(64);
    clock.advance(0);
    expect(sent).toEqual(Array.from({ length: 78 }, (_, index) => 64 * (index + 1)));
    expect(frames.frames.length).toBe(5000);
  });

  it('calls beforeBatch before each later batch and skips addresses cancelled there', () => {
    const held = vips(3);
    const { clock, frames, announcer } = createAnnouncer(() => announcer.cancel(held));
    announcer.announce(held, 5, 100);
    clock.advance(10_000);
    expect(frames.frames.length).toBe(1);
  });

  it('sends nothing on an interface without a MAC or after stop', () => {
    const { clock, frames, announcer } = createAnnouncer();
    announcer.announce(vips(3, 'lo'), 5, 0);
    announcer.announce(vips(3), 5, 100);
    announcer.stop();
    clock.advance(10_000);
    expect(frames.frames.length).toBe(1);
  });
});
