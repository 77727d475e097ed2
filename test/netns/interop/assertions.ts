/** What is asserted of a stage, each waited for where it takes its time. */
import { expect } from 'vitest';
import { waitUntil } from '../vrrp/wait-until.ts';
import type { PairMember, RouterPair } from './router-pair.ts';

/** Every advertisement of both was what its sender was configured for, as the other's side received it. */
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
    // keepalived leaves IPv6 unicast at the kernel's 64: there no receiver may ask for 255
    ...(isUs || transport === 'multicast' ? { ttl: 255 } : {}),
  };
}

/** Who answers for which addresses in the end. */
export async function expectHeldVips({ router, conf }: PairMember, which: 'all' | 'none'): Promise<void> {
  const isRight = (): boolean => conf.vips.every((vip) => router.holds(vip) === (which === 'all'));
  await waitUntil(`${router.source} holds ${which} of ${conf.vips.join()}`, isRight, 15_000, 200);
}

/** The second tells every neighbour that it has the addresses. */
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

/** Nothing is heard of it any more, while the other speaks three times. */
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

/** It speaks so often, and more than once means: after the second has begun to. */
export async function expectAdverts(
  { capture, second }: RouterPair,
  { router }: PairMember,
  times: number,
): Promise<void> {
  let atMs = times > 1 ? (await capture.next(second.router.source, 0)).atMs - 1 : 0;
  for (let count = 0; count < times; count++) atMs = (await capture.next(router.source, atMs)).atMs;
}
