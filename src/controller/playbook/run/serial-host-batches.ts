/** Parses the `serial` setting and splits hosts into batches. */

import { type BatchSize, parseBatchSize } from '../../steps/run/batch-size.ts';
import type { Play, Variables } from '../definition/playbook.ts';
import { toText } from '../jinja/python-values.ts';
import { expandToData } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import { createPlayScope } from './play-scope.ts';

export const BATCH_SIZE_SYNTAX = 'a number of hosts such as 2, a percentage such as 25%, or a list of these';

/**
 * Returns a play's batch sizes. Templates are expanded with the extra variables (-e) and the play's variables.
 * @throws TemplateError
 */
export function resolveBatchSizes(play: Play, extraVars: Variables): BatchSize[] {
  return play.serial.flatMap((size): BatchSize[] => {
    if (typeof size !== 'string') return [size];
    const value = expandToData(size, createPlayScope(play, extraVars));
    return [value].flat().map((item) => {
      const batch = parseBatchSize(toText(item));
      if (batch === null)
        throw new TemplateError(`invalid value ${toText(item)} for serial; expected ${BATCH_SIZE_SYNTAX}`);
      return batch;
    });
  });
}

/**
 * Splits the hosts into batches. For sizes such as `[1, 5, 50%]`, the last size is repeated until every host is in a
 * batch.
 */
export function splitIntoBatches<Host>(sizes: readonly BatchSize[], hosts: readonly Host[]): Host[][] {
  if (sizes.length === 0 || hosts.length === 0) return [[...hosts]];
  const batches: Host[][] = [];
  for (let from = 0, round = 0; from < hosts.length; round += 1) {
    const count = countHosts(sizes[Math.min(round, sizes.length - 1)] ?? { percent: 100 }, hosts.length);
    batches.push(hosts.slice(from, from + count));
    from += count;
  }
  return batches;
}

/**
 * Returns the number of hosts in a batch. A percentage is rounded down with the same floating-point arithmetic as in
 * Ansible, so that both give the same batches. For example, 29% of 100 hosts is 28 hosts, because 100 * 0.29 is
 * slightly less than 29.
 */
function countHosts(size: BatchSize, total: number): number {
  return 'count' in size ? size.count : Math.max(1, Math.floor(total * (size.percent / 100)));
}
