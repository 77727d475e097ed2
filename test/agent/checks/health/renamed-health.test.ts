import { expect, it } from 'vitest';
import { renameRealservers } from '../../../../src/agent/checks/health/renamed-health.ts';

it('keeps the slow start of each port of a renamed realserver', () => {
  const health = {
    servingSince: new Map([
      ['web1:8081', 5],
      ['web2', 7],
    ]),
    waiting: new Set(['web1:8082']),
    suspects: new Set(['web1:8081']),
    failOpen: { up: new Set(['web1:8081']), failedAtMs: new Map(), open: null },
  };
  const renamed = renameRealservers(health, new Map([['web1', 'app1']]));
  expect(Object.fromEntries(renamed.servingSince)).toEqual({ 'app1:8081': 5, web2: 7 });
  expect([...renamed.failOpen.up]).toEqual(['app1:8081']);
  expect([...renamed.suspects]).toEqual(['app1:8081']);
  expect([...renamed.waiting]).toEqual(['app1:8082']);
});
