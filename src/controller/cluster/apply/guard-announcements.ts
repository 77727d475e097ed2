/** Keeps an apply from withdrawing a director whose announcements the other directors cannot carry. */
import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import { createHostFailure } from '../host-failure.ts';
import { findWithdrawalObjections } from '../maintenance/announcing-directors.ts';
import { type ClusterAccess, readDirectors } from '../verify/verify-cluster.ts';
import { failHost, type HostRun, type Run } from './execute-host-commands.ts';

/** Call this before a director gets the new configuration. Returns false if the apply must stop. */
export async function guardAnnouncements(run: Run, host: HostRun, access: ClusterAccess): Promise<boolean> {
  const [{ config }, name] = [access, host.target.wanted.host];
  if (listAnnouncementsOf(config, name).length === (config.bgp?.announcements.length ?? 0)) return true;
  // The facts of the other directors can be older than their update.
  const views = await readDirectors(access);
  const own = views.find(({ director }) => director === name)?.state ?? host.facts.agent?.state;
  const [objection] = own ? findWithdrawalObjections(config, { ...own, director: name }, views) : [];
  if (objection === undefined) return true;
  return failHost(run, host, {
    ...createHostFailure(name, `cannot withdraw this director: ${objection}`),
    kind: 'policy',
  });
}
