import { applyEvent } from '../../../../src/agent/vrrp/protocol/router.ts';
import { RouterTable } from '../../../../src/agent/vrrp/protocol/router-table.ts';

/** Applies one event to the router. Never throws. An event for an unknown instance is ignored. */
export function stepRouter(router, event, nowMs) {
  const table = new RouterTable(router);
  const draft = applyEvent(table, event, nowMs);
  table.update(draft, event.scope);
  return { router: table.toRouter(), effects: draft.effects };
}
