/** Checks before the first task that a playbook does not work on the directors of another cluster. */

import type { Playbook, Variables } from '../../playbook/definition/playbook.ts';
import { getExpectedOwner, rethrowOwnerConflict, withOwnerCheck } from '../../reach/cluster-ownership.ts';
import { withConnectDeadline } from '../../reach/connect-deadline.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import type { Connect } from '../../transport/ssh/connection.ts';
import { type PlaybookHosts, usesCluster } from './load-hosts.ts';
import { matchPlayHosts } from './validate-hosts.ts';

/**
 * Checks the directors that the plays name, or all directors if a task acts on the cluster. An unreachable director is
 * not an error here, because the task that needs it reports that.
 * @throws FatalHostError (policy)
 */
export async function checkDirectorOwners(
  playbook: Playbook,
  playHosts: PlaybookHosts,
  vars: Variables,
  connect: Connect,
): Promise<void> {
  if (playHosts.config === null) return;
  const expected = getExpectedOwner(playHosts.config);
  const named = playbook.plays.flatMap((play) => matchPlayHosts(play, playHosts, vars));
  const used = expected.directors.filter((name) => usesCluster(playbook) || named.includes(name));
  const checkedConnect = withConnectDeadline(withOwnerCheck(connect, expected));
  const failures = playHosts.hosts
    .filter(({ name }) => used.includes(name))
    .map(async ({ name, connection }) => {
      try {
        await (await checkedConnect(connection)).close();
        return null;
      } catch (error) {
        return toHostFailure(name, error);
      }
    });
  for (const failure of await Promise.all(failures)) rethrowOwnerConflict(failure);
}
