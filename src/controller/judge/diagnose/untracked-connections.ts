/** Finds out whether conntrackd has copied the routed connections of a MASTER to its BACKUP. */
import type { Config } from '../../../model/config/config.ts';
import { CONNTRACKD_PORT, runsConntrackd } from '../../../model/config/connection-sync.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import { type DirectorView, isRead } from '../../../model/status/director-view.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { describeError } from '../verify/path-finding.ts';

export const UNTRACKED_HINT = `allow UDP port ${CONNTRACKD_PORT} between the directors, and see whether lvsctl status has an alarm about conntrackd`;

/**
 * Counts the established TCP connections that the BACKUP lacks. Of a large table, a sample is compared.
 * @throws HostError, ConnectionFailure
 */
export async function countUntracked(
  master: DirectorAgent,
  backup: DirectorAgent,
): Promise<{ readonly count: number; readonly isEstimate: boolean }> {
  const { total, keys } = await master.tracked();
  const known = new Set(keys.length === 0 ? [] : (await backup.tracked(keys)).keys);
  const missing = keys.filter((key) => !known.has(key));
  // A connection that has closed meanwhile is not missing.
  const open = missing.length === 0 ? 0 : (await master.tracked(missing)).keys.length;
  return { count: open && Math.round((open * total) / keys.length), isEstimate: total > keys.length };
}

export async function diagnoseUntracked(
  config: Config,
  views: readonly DirectorView[],
  getAgent: (director: string) => DirectorAgent | undefined,
): Promise<Finding[]> {
  const [master, backup] = [true, false].map((isMaster) => {
    const view = views
      .filter(isRead)
      .find(({ state }) => state.vrrp.instances.some((own) => own.state === 'MASTER') === isMaster);
    return view && getAgent(view.director);
  });
  if (!runsConntrackd(config) || master === undefined || backup === undefined) return [];
  const subject = { director: backup.name };
  try {
    const { count, isEstimate } = await countUntracked(master, backup);
    const message = `${backup.name} lacks ${isEstimate ? 'about ' : ''}${count} of the connections that ${master.name} routes, so a failover would cut them`;
    return count === 0 ? [] : [createFinding('state.untracked', subject, message, [UNTRACKED_HINT])];
  } catch (error) {
    const message = `the conntrack tables of ${master.name} and ${backup.name} were not compared: ${describeError(error)}`;
    return [createFinding('host.diagnostics_not_read', subject, message)];
  }
}
