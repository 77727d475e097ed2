/** Assesses traffic on a host that has only one filter. */

import { adviseAllowing } from '../../../../../src/controller/host/operations/firewall/advice.ts';
import { assessFilter } from '../../../../../src/model/firewall/assess-traffic.ts';
import { freshFacts } from '../host-facts-fixture.ts';

export function findTraffic(verdict, filter, inbound) {
  return assessFilter(filter, inbound, freshFacts()).filter((assessment) => assessment.verdict === verdict);
}

export function listAcceptCommands(filter, inbound) {
  return adviseAllowing(filter, findTraffic('blocked', filter, inbound), freshFacts()).commands;
}
