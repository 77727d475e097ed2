/** Assertions on a router pair. The asynchronous ones wait for their condition. */
import { expect } from 'vitest';
import { waitUntil } from '../../wait.ts';
import type { PairMember, RouterPair } from './router-pair.ts';

/** Checks that every captured advertisement came from one of the two routers and matches its configuration. */
export function expectValidAdverts({ capture, first, second }: RouterPair): void {
  for (const member of [first, second])
    for (const advert of capture.adverts.filter(({ source }) => source === member.router.source))
      expect(advert).toMatchObject(buildExpectedAdvert(member));
  const unexpected = capture.adverts.filter(
    ({ source }) => ![first.router.source, second.router.source].includes(source),
  );
  expect(unexpected).toEqual([]);
}

function buildExpectedAdvert({ isUs, conf }: PairMember) {
  const { version, family, transport, intervalMs, vips, password, checksum, peer } = conf;
  const group = family === 4 ? '224.0.0.18' : 'ff02::12';
  return {
    version,
    vrid: 51,
    intervalMs,
    addresses: vips,
    password,
    destination: transport === 'multicast' ? group : peer,
    checksum: checksum ?? (version === 2 ? 'plain' : 'pseudo-header'),
    // keepalived sends IPv6 unicast with the kernel's default hop limit of 64, so receivers cannot require 255 there.
    ...(isUs || transport === 'multicast' ? { ttl: 255 } : {}),
  };
}

/** Waits until the router holds all or none of its VIPs. */
export async function expectHeldVips({ router, conf }: PairMember, which: 'all' | 'none'): Promise<void> {
  const isRight = (): boolean => conf.vips.every((vip) => router.holds(vip) === (which === 'all'));
  await waitUntil(`${router.source} holds ${which} of ${conf.vips.join()}`, isRight, 15_000, 200);
}

/** Waits until the router has announced each of its VIPs after `sinceMs`. */
export async function expectAnnounced(
  { capture }: RouterPair,
  { conf, router }: PairMember,
  sinceMs: number,
): Promise<void> {
  const mac = capture.last(router.source)?.mac;
  for (const vip of conf.vips)
    await waitUntil(`${vip} is announced at ${mac}`, () =>
      capture.announcements.find(
        (announcement) => announcement.address === vip && announcement.mac === mac && announcement.atMs >= sinceMs,
      ),
    );
}

/** Checks that `member` sends no advertisement while `other` sends three. */
export async function expectSilent(
  { capture }: RouterPair,
  member: PairMember,
  other: PairMember,
  sinceMs: number,
): Promise<void> {
  let atMs = sinceMs;
  for (let count = 0; count < 3; count++) atMs = (await capture.next(other.router.source, atMs)).atMs;
  const adverts = capture.adverts.filter((advert) => advert.source === member.router.source && advert.atMs > sinceMs);
  expect(adverts).toEqual([]);
}

/**
 * Waits for `times` advertisements from the router. If `times` is above 1, counting starts at the second router's first
 * advertisement.
 */
export async function expectAdverts(
  { capture, second }: RouterPair,
  { router }: PairMember,
  times: number,
): Promise<void> {
  let atMs = times > 1 ? (await capture.next(second.router.source, 0)).atMs - 1 : 0;
  for (let count = 0; count < times; count++) atMs = (await capture.next(router.source, atMs)).atMs;
}
