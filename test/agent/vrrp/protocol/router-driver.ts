/**
 * Drives a router as the event loop does, starting at time 0 with a `time` event at every deadline. Checks the
 * invariants after each event.
 */

import { expect } from 'vitest';
import type { Effect } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import { newRouter } from '../../../../src/agent/vrrp/protocol/router.ts';
import type { Router, RouterEvent } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import { findBrokenInvariant } from './invariants.ts';
import { nextDeadlineMs } from './router-queries.ts';
import { stepRouter } from './step-router.ts';

export class RouterDriver {
  nowMs = 0;
  router: Router = newRouter(0);
  readonly effects: (Effect & { readonly atMs: number })[] = [];

  dispatch(event: RouterEvent): this {
    const { router, effects } = stepRouter(this.router, event, this.nowMs);
    this.router = router;
    this.effects.push(...effects.map((effect) => ({ ...effect, atMs: this.nowMs })));
    expect(findBrokenInvariant(router)).toBeUndefined();
    return this;
  }

  until(atMs: number): this {
    for (;;) {
      const dueMs = nextDeadlineMs(this.router, this.nowMs);
      if (dueMs === null || dueMs > atMs) break;
      this.nowMs = Math.max(this.nowMs, dueMs);
      this.dispatch({ type: 'time' });
    }
    this.nowMs = atMs;
    return this;
  }
}
