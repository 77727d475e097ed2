/** Stops a run before it changes anything if the inventory cannot describe a host that the run needs. */
import { listFirst } from '../../model/repeated-lines.ts';
import type { Host } from '../inventory/host.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';

const MAX_LISTED_HOSTS = 5;

/** @throws Failure (bad input) that gives each cause once, with the hosts that it affects */
export function refuseUnusable(hosts: readonly Pick<Host, 'name' | 'unusable'>[]): void {
  const byCause = Map.groupBy(
    hosts.filter(({ unusable }) => unusable !== null),
    ({ unusable }) => unusable,
  );
  const lines = [...byCause].map(([cause, affected]) => {
    const names = affected.map(({ name }) => name);
    return `cannot use ${listFirst(names, MAX_LISTED_HOSTS)}: ${cause}`;
  });
  if (lines.length > 0) throw new Failure(EXIT.badInput, lines.join('\n  '));
}
