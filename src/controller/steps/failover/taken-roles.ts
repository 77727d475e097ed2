/** Finds the roles that another director takes from the target of a failover. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import { type DirectorView, findReadState, listReadStates } from '../../../model/status/director-view.ts';
import type { FailoverMove } from './failover-move.ts';

function listMasters(views: readonly DirectorView[]): [instance: string, director: string][] {
  return listReadStates(views).flatMap(({ director, vrrp }) =>
    vrrp.instances.filter(({ state }) => state === 'MASTER').map(({ name }): [string, string] => [name, director]),
  );
}

/**
 * Lists the selected instances that lack the MASTER that the failover has given them or left them.
 * @param moves - the finished moves
 */
export function findTakenRoles(
  selected: readonly string[],
  moves: readonly FailoverMove[],
  before: readonly DirectorView[],
  after: readonly DirectorView[],
): string[] {
  const moved = moves.flatMap(({ instances, to }) => instances.map((name) => [name, to] as const));
  const [expected, wanted] = [new Map([...listMasters(before), ...moved]), new Set(selected)];
  const masters = Map.groupBy(listMasters(after), ([name]) => name);
  return [...expected].flatMap(([name, target]) => {
    if (!wanted.has(name) || findReadState(after, target) === null) return [];
    const directors = (masters.get(name) ?? []).map(([, director]) => director);
    const other = directors.find((director) => director !== target);
    if (other !== undefined) return `${other} has taken ${name} over from ${target} during the failover`;
    return directors.length === 0 ? `${target} has stopped being MASTER of ${name} during the failover` : [];
  });
}

/** Only the old MASTER stops preempting after a failover. */
export function listPreemptionWarnings(
  { instances }: Config,
  views: readonly DirectorView[],
  moves: readonly FailoverMove[],
): string[] {
  const getPriority = (director: string, instance: string): number =>
    findReadState(views, director)?.vrrp.instances.find(({ name }) => name === instance)?.priority ?? 0;
  const preempting = new Set(instances.flatMap(({ name, preempt }) => (preempt ? name : [])));
  return moves.flatMap(({ instances: names, to, others }) =>
    others.flatMap((other) => {
      const name = names.find((own) => preempting.has(own) && getPriority(other, own) > getPriority(to, own));
      return name === undefined
        ? []
        : `${other} can take ${name} from ${to} within seconds, because it preempts and has a higher priority; to keep the VIPs on ${to}, set preempt: false`;
    }),
  );
}
