import { expect, it } from 'vitest';
import { decideReclaims } from '../../../src/agent/decisions/reclaims.ts';
import { createView } from '../view-fixture.ts';

it('lets a MASTER that was cut off announce when its checks pass, and not for the first client', () => {
  const instances = [{ name: 'public', state: 'MASTER', since: 0, vips: ['10.0.0.100'] }];
  const steps = [
    { failsAll: true, hasLostClients: true },
    { failsAll: true, hasLostClients: false },
    { failsAll: false, hasLostClients: false },
    { failsAll: false, hasLostClients: false },
  ];
  let before: ReturnType<typeof decideReclaims> | undefined;
  const announced = steps.map(({ failsAll, hasLostClients }) => {
    const doubts = new Map([['public', { hasLostClients }]]);
    before = decideReclaims(createView({ checks: { failsAll }, vrrp: { instances, doubts } }), before);
    return before.instances;
  });
  expect(announced).toEqual([[], [], ['public'], []]);
});
