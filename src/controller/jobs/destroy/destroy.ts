/**
 * Removes everything that `lvsctl apply` installed, and nothing else, in this order:
 * 1. NAT realservers, because SSH to them may depend on a director as their gateway.
 * 2. Directors. The MASTER is the last one, so that no failover occurs.
 * 3. The other realservers, once they get no more traffic.
 *
 * An interrupted `lvsctl destroy` can be run again, because the original settings of each host are saved on that host,
 * in the files that lvsctl manages.
 */
import type { Config } from '../../../model/config/config.ts';
import { destroyDirector, destroyHost, type HostWithFacts } from '../../steps/clean-host/destroy-host.ts';
import type { HostRun, Run, RunOutcome } from '../../steps/run/run.ts';
import { sortDirectorsForApply } from '../../steps/update-directors/update-directors.ts';

/** They stay loaded until the next boot, because other software may use them now. */
export function listRemainingModules({ target, facts }: HostWithFacts): string[] {
  return target.wanted.modules.map(({ name }) => name).filter((name) => facts.modules[name] === 'loaded');
}

/**
 * Removes from the hosts everything that `lvsctl apply` installed.
 * @param only - the hosts to remove while the rest of the cluster keeps running, or null for all hosts
 */
export async function destroyHosts(
  run: Run,
  config: Config,
  only: readonly string[] | null = null,
): Promise<RunOutcome> {
  const selected = run.hosts.filter(({ target }) => only?.includes(target.wanted.host) ?? true);
  const directors = selected.filter(({ target: { wanted } }) => wanted.director !== null || wanted.wasDirector);
  const realservers = selected.filter((host) => !directors.includes(host));
  const behindGateway = realservers.filter((host) => usesGateway(host, config));
  const others = realservers.filter((host) => !behindGateway.includes(host));
  const stages = [
    () => destroyRealservers(run, behindGateway),
    ...sortDirectorsForApply(directors).map(
      (host) => () => destroyDirector(run, host, host.target.wanted.director === null ? undefined : config),
    ),
    () => destroyRealservers(run, others),
  ];
  for (const stage of stages) {
    if (run.stopping()) return 'stopped';
    if (!(await stage())) return 'failed';
  }
  return 'done';
}

/** Whether a route of the realserver leads through a director. With NAT, the operator may have set that route. */
function usesGateway({ target, facts }: HostRun, { services }: Config): boolean {
  const isMember = ({ name }: { readonly name: string }): boolean => name === target.wanted.host;
  return (
    facts.placed.returnRoute !== null ||
    services.some(({ mode, realservers }) => mode === 'nat' && realservers.some(isMember))
  );
}

async function destroyRealservers(run: Run, hosts: readonly HostRun[]): Promise<boolean> {
  const results = await Promise.all(hosts.map((host) => destroyHost(run, host)));
  return results.every((done) => done);
}
