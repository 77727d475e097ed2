/**
 * Finds the realservers that cannot work until a later stage of the apply, so that the verification can ignore the
 * findings about them. Does no I/O.
 */
import type { Config } from '../../../model/config/config.ts';
import { type Finding, hasCode } from '../../../model/finding.ts';
import { hostRouteOperation } from '../../host/operations/default-route.ts';
import { listOperationDiffs } from '../../host/operations/host-changes.ts';
import { addReturnRoute, removeReturnRoute } from '../../host/operations/nat-return-route.ts';
import { addVips } from '../../host/operations/realserver-vips.ts';
import { buildHostContext } from '../../judge/plan/plan.ts';
import type { Run } from '../../steps/run/run.ts';

const ROUTE_OPERATIONS = [addReturnRoute.name, removeReturnRoute.name, hostRouteOperation.name];

/**
 * Lists the hosts that a later stage makes ready for traffic. Routes change after the directors, and a director that is
 * also a realserver gets its VIPs with its own update.
 */
export function findUnpreparedHosts({ hosts, shared }: Run): Set<string> {
  const unprepared = hosts.filter(({ target: { wanted }, facts }) =>
    listOperationDiffs(wanted, facts, buildHostContext(facts, shared)).some(
      ({ name }) => ROUTE_OPERATIONS.includes(name) || (wanted.director !== null && name === addVips.name),
    ),
  );
  return new Set(unprepared.map(({ target }) => target.wanted.host));
}

/** Whether the finding is about a request that passes IPVS on its way to an unprepared host. */
export function dependsOnUnprepared(config: Config, finding: Finding, unprepared: ReadonlySet<string>): boolean {
  if (unprepared.size === 0 || finding.service === null) return false;
  const destinations = (config.services.find(({ name }) => name === finding.service)?.realservers ?? []).filter(
    ({ name }) => unprepared.has(name) && (finding.realserver ?? name) === name,
  );
  if (finding.code.startsWith('path.')) return destinations.length > 0;
  const isAboutChecks = hasCode(finding, 'state.realserver_down', 'state.no_healthy_realserver', 'state.check_pending');
  return isAboutChecks && destinations.some(({ checks }) => checks.some(({ target }) => target.via === 'vip'));
}
