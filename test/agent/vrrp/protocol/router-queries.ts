/** Asks a whole router what the scheduler keeps for each instance. */
import { listProbedLinks } from '../../../../src/agent/vrrp/protocol/duplicate-address-detection.ts';
import { getDeadlineMs } from '../../../../src/agent/vrrp/protocol/router.ts';
import type { Router } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import { RouterTable } from '../../../../src/agent/vrrp/protocol/router-table.ts';
import { listStaleMasterLinks } from '../../../../src/agent/vrrp/protocol/stale-master.ts';

export function nextDeadlineMs(router: Router, nowMs: number) {
  const table = new RouterTable(router);
  const times = [...table.instances.values()].flatMap((instance) => getDeadlineMs(table, instance, nowMs) ?? []);
  return times.length === 0 ? null : Math.min(...times);
}

export function listAllProbedLinks(router: Router) {
  const links = Object.keys(router.instances).flatMap((name) => listProbedLinks(new RouterTable(router), name));
  return [...new Map(links.map((link) => [JSON.stringify(link), link])).values()];
}

export function listAllStaleMasterLinks(router: Router) {
  return Object.keys(router.instances).flatMap((name) => listStaleMasterLinks(new RouterTable(router), name));
}
