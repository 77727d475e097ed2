/** Assesses traffic on a host that has only one filter. */
import { assessFilter } from '../../../../../src/controller/host/operations/firewall/assess-traffic.ts';
import { buildAcceptCommands } from '../../../../../src/controller/host/operations/firewall/messages.ts';
import { freshFacts } from '../host-facts-fixture.ts';

export function findTraffic(verdict, filter, inbound) {
  return assessFilter(filter, inbound, freshFacts()).filter((assessment) => assessment.verdict === verdict);
}

export function listAcceptCommands(filter, inbound) {
  return buildAcceptCommands(filter, findTraffic('blocked', filter, inbound), freshFacts());
}
