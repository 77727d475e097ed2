import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import type { HostPlan } from '../../../../src/controller/judge/plan/plan.ts';
import {
  describePlanDrift,
  isSavedPlan,
  parseSavedPlan,
  type SavedPlan,
  toSavedHosts,
} from '../../../../src/controller/judge/plan/saved-plan.ts';
import { digest } from '../../host/operations/host-facts-fixture.ts';

const CHANGE = { sign: '+', what: 'VIP 10.0.0.1/32 on lo', why: 'not there' } as const;

function plan(change: Partial<HostPlan> = {}): HostPlan {
  return {
    host: 'web1',
    role: 'realserver',
    reasons: {},
    problems: [],
    warnings: [],
    unmanaged: false,
    failure: null,
    changes: [CHANGE],
    files: [],
    steps: [{ name: 'agent', commands: [{ kind: 'write', path: '/a', mode: 0o600, content: { secret: 'hunter2' } }] }],
    ...change,
  };
}

const SAVED: SavedPlan = {
  lvsctl: 'plan',
  schema: 1,
  madeAt: '2026-12-01T10:00:00.000Z',
  madeBy: 'ops@desk',
  cluster: 'shop',
  topology: '/t.yaml',
  inventory: null,
  limit: null,
  service: null,
  nowSeconds: 1,
  seal: { salt: 'a'.repeat(32), hash: 'b'.repeat(64) },
  hosts: toSavedHosts([plan()], digest),
};
const TEXT = JSON.stringify(SAVED, null, 2);

describe('a saved plan', () => {
  it('round-trips and is distinguished from a topology', () => {
    expect(isSavedPlan(TEXT)).toBe(true);
    expect(isSavedPlan('cluster: shop\n')).toBe(false);
    expect(isSavedPlan('{ "cluster": "shop" }')).toBe(false);
    expect(parseSavedPlan(TEXT)).toEqual(SAVED);
  });

  it.each([['/hosts'], [['/hosts', 'web9,']]])('keeps the inventory %j', (inventory) => {
    expect(parseSavedPlan(JSON.stringify({ ...SAVED, inventory }))).toMatchObject({ inventory });
  });

  it('contains neither secrets nor hashes that depend on them', () => {
    const other = plan({
      steps: [{ name: 'agent', commands: [{ kind: 'write', path: '/a', mode: 0o600, content: { secret: 'x' } }] }],
    });
    expect(toSavedHosts([other], digest)).toEqual(SAVED.hosts);
    expect(TEXT).not.toContain('hunter2');
  });

  it('is current while the changes and commands are the same', () => {
    expect(describePlanDrift(SAVED.hosts, toSavedHosts([plan()], digest))).toEqual([]);
  });

  it.each([
    [plan({ changes: [] }), 'web1: no longer needed: + VIP 10.0.0.1/32 on lo'],
    [
      plan({ changes: [CHANGE, { sign: '~', what: 'sysctl a = 1', why: 'is 0' }] }),
      'web1: new change: ~ sysctl a = 1 (is 0)',
    ],
    [plan({ steps: [] }), 'web1: the planned commands are out of date, because lvsctl or the host has changed'],
  ])('describes how the plan has changed', (now, expected) => {
    expect(describePlanDrift(SAVED.hosts, toSavedHosts([now], digest))).toEqual([expected]);
  });

  it('reports added and removed hosts', () => {
    const now = toSavedHosts([plan({ host: 'web2' })], digest);
    expect(describePlanDrift(SAVED.hosts, now)).toEqual([
      'web1 was in the plan but is no longer part of the run',
      'web2 was not in the plan',
    ]);
  });

  it('parses to a plan or a one-line problem after any corruption', async () => {
    const edit = fc.record({
      at: fc.nat(TEXT.length),
      remove: fc.nat(40),
      insert: fc.constantFrom('', '"', '{', '}', 'null', '[]', '-1', '\u0000', '"__proto__": {},', '1e999', ','),
    });
    await fc.assert(
      fc.property(fc.array(edit, { minLength: 1, maxLength: 4 }), (edits) => {
        let text = TEXT;
        for (const { at, remove, insert } of edits) text = text.slice(0, at) + insert + text.slice(at + remove);
        const read = parseSavedPlan(text);
        if ('problem' in read) expect(read.problem).toMatch(/^[^\n]+$/);
        else expect(describePlanDrift(read.hosts, SAVED.hosts)).toBeInstanceOf(Array);
      }),
      { numRuns: inject('soak') ? 20_000 : 1_000 },
    );
  });
});
