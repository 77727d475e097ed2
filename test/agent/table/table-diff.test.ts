import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { TableOwnership } from '../../../src/agent/table/managed-services.ts';
import { isSameService, planTableChanges, type TablePlan } from '../../../src/agent/table/table-diff.ts';
import { type Address, parseAddress } from '../../../src/model/address.ts';
import type { DesiredService } from '../../../src/model/table/desired-table.ts';
import {
  destinationKey,
  type IpvsDestination,
  type IpvsService,
  isSameDestination,
  type ServiceEntry,
  serviceKey,
} from '../../../src/model/table/ipvs.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';

const address = (text: string): Address => parseAddress(text)!;
const copy = <T>(value: T): T => structuredClone(value);

const service = (port: number, more: Partial<IpvsService> = {}): IpvsService => ({
  id: { kind: 'address', protocol: 'tcp', address: address('10.0.0.1'), port },
  scheduler: 'rr',
  onePacket: false,
  schedulerFallback: false,
  schedulerPort: false,
  persistence: null,
  ...more,
});
const destination = (host: number, weight: number, more: Partial<IpvsDestination> = {}): IpvsDestination => ({
  address: address(`10.1.0.${host}`),
  port: 80,
  forward: 'dr',
  weight,
  upperThreshold: 0,
  lowerThreshold: 0,
  tunnel: null,
  ...more,
});
const desired = (
  port: number,
  destinations: IpvsDestination[],
  more: Partial<DesiredService> = {},
): DesiredService => ({
  name: `s${port}`,
  service: service(port),
  destinations,
  removed: [],
  drain: { timeoutMs: 1_000, waitForPersistent: false },
  ...more,
});

/** Returns a fake kernel whose table contains these services. */
async function kernelWith(...services: DesiredService[]): Promise<FakeIpvs> {
  const ipvs = new FakeIpvs();
  await ipvs.apply(planTableChanges(services, [], {}, 0).changes);
  ipvs.changes.length = 0;
  return ipvs;
}

async function step(
  ipvs: FakeIpvs,
  wanted: readonly DesiredService[],
  owned: TableOwnership,
  wallMs = 0,
): Promise<TablePlan> {
  const next = planTableChanges(wanted, await ipvs.read(), owned, wallMs);
  expect((await ipvs.apply(next.changes)).filter((error) => error !== undefined)).toEqual([]);
  return next;
}

const ownedBy = (...services: DesiredService[]): TableOwnership =>
  Object.fromEntries(services.map(({ service: { id }, drain }) => [serviceKey(id), { drain, leaving: {} }]));

describe('the table diff', () => {
  it('creates missing entries, each service before its destinations', () => {
    const { changes } = planTableChanges([desired(80, [destination(1, 1), destination(2, 0)])], [], {}, 0);
    expect(changes.map(({ op }) => op)).toEqual(['new-service', 'new-destination', 'new-destination']);
  });

  it('changes nothing if the tables are equal by value', async () => {
    const tunnel = { type: 'gue', port: 6080, checksum: 'full' } as const;
    const one = desired(80, [destination(1, 1, { forward: 'tun', tunnel })], {
      service: service(80, { persistence: { timeoutMs: 60_000, prefixLength: 24 } }),
    });
    const kernel = copy(await (await kernelWith(one)).read());
    expect(planTableChanges([copy(one)], kernel, ownedBy(one), 0).changes).toEqual([]);
  });

  it.each<[string, Partial<IpvsService>]>([
    ['scheduler', { scheduler: 'wlc' }],
    ['one-packet', { onePacket: true }],
    ['fallback', { schedulerFallback: true }],
    ['port flag', { schedulerPort: true }],
    ['persistence', { persistence: { timeoutMs: 1_000, prefixLength: 32 } }],
  ])('edits a service whose %s differs', async (_what, other) => {
    const ipvs = await kernelWith(desired(80, [destination(1, 1)]));
    const { changes } = planTableChanges(
      [desired(80, [destination(1, 1)], { service: service(80, other) })],
      await ipvs.read(),
      {},
      0,
    );
    expect(changes.map(({ op }) => op)).toEqual(['set-service']);
  });

  it.each<[string, Partial<IpvsDestination>]>([
    ['weight', { weight: 0 }],
    ['method', { forward: 'nat' }],
    ['upper threshold', { upperThreshold: 5 }],
    ['lower threshold', { lowerThreshold: 5 }],
    ['tunnel', { forward: 'tun', tunnel: { type: 'ipip', port: 0, checksum: 'none' } }],
  ])('edits a destination whose %s differs', async (_what, other) => {
    const ipvs = await kernelWith(desired(80, [destination(1, 1)]));
    const { changes } = planTableChanges([desired(80, [destination(1, 1, other)])], await ipvs.read(), {}, 0);
    expect(changes.map(({ op }) => op)).toEqual(['set-destination']);
  });

  it('never touches services that it does not own', async () => {
    const ipvs = await kernelWith(desired(80, [destination(1, 1)]), desired(81, [destination(2, 1)]));
    const { changes, owned } = await step(ipvs, [desired(80, [destination(1, 1)])], {});
    expect(changes).toEqual([]);
    expect(Object.keys(owned)).toEqual(['tcp 10.0.0.1:80']);
  });
});

describe('a destination removed from the configuration', () => {
  const before = desired(80, [destination(1, 1), destination(2, 1)]);
  const after = desired(80, [destination(1, 1)]);
  const key = '10.1.0.2:80';

  it('gets weight 0 and is deleted when its connections have ended', async () => {
    const ipvs = await kernelWith(before);
    ipvs.setCounters('tcp 10.0.0.1:80', key, { active: 1, inactive: 1 });
    const first = await step(ipvs, [after], ownedBy(before), 100);
    expect(first.leaving).toEqual([`${key} of tcp 10.0.0.1:80`]);
    expect(first.changes).toMatchObject([{ op: 'set-destination', destination: { weight: 0 } }]);
    ipvs.setCounters('tcp 10.0.0.1:80', key, { active: 0 });
    expect((await step(ipvs, [after], first.owned, 200)).changes).toEqual([]);
    ipvs.setCounters('tcp 10.0.0.1:80', key, { inactive: 0 });
    const last = await step(ipvs, [after], first.owned, 300);
    expect(last.changes).toMatchObject([{ op: 'delete-destination' }]);
    expect(last.leaving).toEqual([]);
  });

  it('is deleted when the drain timeout expires, counted from the start of the drain', async () => {
    const ipvs = await kernelWith(before);
    ipvs.setCounters('tcp 10.0.0.1:80', key, { active: 1 });
    let { owned } = await step(ipvs, [after], ownedBy(before), 100);
    ({ owned } = await step(ipvs, [after], owned, 1_099));
    expect((await ipvs.read())[0]?.destinations).toHaveLength(2);
    await step(ipvs, [after], owned, 1_100);
    expect((await ipvs.read())[0]?.destinations).toHaveLength(1);
  });

  it('waits for persistent clients only if configured to', async () => {
    for (const waitForPersistent of [true, false]) {
      const ipvs = await kernelWith(desired(80, [destination(1, 1), destination(2, 0)]));
      ipvs.setCounters('tcp 10.0.0.1:80', key, { persistent: 1 });
      const wanted = { ...after, drain: { timeoutMs: 1_000, waitForPersistent } };
      expect((await step(ipvs, [wanted], ownedBy(before))).leaving).toHaveLength(waitForPersistent ? 1 : 0);
    }
  });

  it('is deleted immediately if it has failed and on_fail is remove', async () => {
    const ipvs = await kernelWith(before);
    ipvs.setCounters('tcp 10.0.0.1:80', key, { active: 9 });
    const wanted = { ...after, removed: [destination(2, 0)] };
    expect((await step(ipvs, [wanted], ownedBy(before))).changes).toMatchObject([{ op: 'delete-destination' }]);
  });

  it('gets its weight back if it is configured again', async () => {
    const ipvs = await kernelWith(before);
    ipvs.setCounters('tcp 10.0.0.1:80', key, { active: 1 });
    const { owned } = await step(ipvs, [after], ownedBy(before));
    const back = await step(ipvs, [before], owned);
    expect(back.changes).toMatchObject([{ op: 'set-destination', destination: { weight: 1 } }]);
    expect(back.owned['tcp 10.0.0.1:80']?.leaving).toEqual({});
  });

  it('is deleted together with its service if that was removed too', async () => {
    const ipvs = await kernelWith(before);
    ipvs.setCounters('tcp 10.0.0.1:80', key, { active: 1 });
    let { owned } = await step(ipvs, [], ownedBy(before));
    expect(await ipvs.read()).toHaveLength(1);
    ({ owned } = await step(ipvs, [], owned));
    ipvs.setCounters('tcp 10.0.0.1:80', key, { active: 0 });
    ({ owned } = await step(ipvs, [], owned));
    expect(await ipvs.read()).toEqual([]);
    expect(owned).toEqual({});
  });
});

describe('for any two tables', () => {
  const destinations = fc.uniqueArray(
    fc.record({
      host: fc.integer({ min: 1, max: 6 }),
      weight: fc.integer({ min: 0, max: 3 }),
      forward: fc.constantFrom('dr', 'nat'),
    }),
    { selector: ({ host }) => host, maxLength: 6 },
  );
  const services = fc
    .uniqueArray(
      fc.record({ port: fc.integer({ min: 1, max: 5 }), scheduler: fc.constantFrom('rr', 'wlc'), destinations }),
      {
        selector: ({ port }) => port,
        maxLength: 5,
      },
    )
    .map((list) =>
      list.map((item) =>
        desired(
          item.port,
          item.destinations.map(({ host, weight, forward }) =>
            destination(host, weight, { forward: forward as 'dr' | 'nat' }),
          ),
          { service: service(item.port, { scheduler: item.scheduler }) },
        ),
      ),
    );

  const matchesKernel = (wanted: readonly DesiredService[], kernel: readonly ServiceEntry[]): boolean =>
    wanted.length === kernel.length &&
    wanted.every((item) => {
      const entry = kernel.find(({ service: { id } }) => serviceKey(id) === serviceKey(item.service.id));
      return (
        entry !== undefined &&
        isSameService(entry.service, item.service) &&
        entry.destinations.length === item.destinations.length &&
        item.destinations.every((expected) =>
          entry.destinations.some(
            ({ destination: found }) =>
              destinationKey(found) === destinationKey(expected) && isSameDestination(found, expected),
          ),
        )
      );
    });

  it('the diff converges in two steps and then plans no changes', async () => {
    await fc.assert(
      fc.property(services, services, async (before, after) => {
        const ipvs = await kernelWith(...before);
        const { owned } = await step(ipvs, after, ownedBy(...before));
        const second = await step(ipvs, after, owned);
        expect(matchesKernel(after, await ipvs.read())).toBe(true);
        const third = await step(ipvs, copy(after), copy(second.owned));
        expect(third.changes).toEqual([]);
        expect(third.leaving).toEqual([]);
      }),
    );
  });

  it('a destination that is in both tables is never missing between changes', async () => {
    await fc.assert(
      fc.property(services, services, async (before, after) => {
        const ipvs = await kernelWith(...before);
        for (const change of planTableChanges(after, await ipvs.read(), ownedBy(...before), 0).changes) {
          await ipvs.apply([change]);
          const kernel = await ipvs.read();
          for (const item of before) {
            const next = after.find(({ service: { id } }) => serviceKey(id) === serviceKey(item.service.id));
            const kept = item.destinations.filter((old) =>
              next?.destinations.some((expected) => destinationKey(expected) === destinationKey(old)),
            );
            const found = kernel.find(({ service: { id } }) => serviceKey(id) === serviceKey(item.service.id));
            for (const expected of kept) {
              expect(found?.destinations.map(({ destination: actual }) => destinationKey(actual))).toContain(
                destinationKey(expected),
              );
            }
          }
        }
      }),
    );
  });
});
