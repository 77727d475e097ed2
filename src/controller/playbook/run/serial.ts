/** Parses the `serial` setting and splits hosts into batches. */

import type { BatchSize, Play, Variables } from '../definition/playbook.ts';
import { toText } from '../jinja/python-values.ts';
import { expandTemplates } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';

export const BATCH_SIZE_SYNTAX = 'a number of hosts such as 2, a percentage such as 25%, or a list of these';

/** Parses a batch size such as `2` or `25%`. Returns null if the text is invalid. */
export function parseBatchSize(text: string): BatchSize | null {
  const [, number, percent] = /^([1-9]\d{0,6})(%?)$/.exec(text.trim()) ?? [];
  if (number === undefined || (percent === '%' && Number(number) > 100)) return null;
  return percent === '%' ? { share: Number(number) / 100 } : { hosts: Number(number) };
}

/**
 * Returns a play's batch sizes. Templates are expanded with the extra variables (-e) and the play's variables.
 * @throws TemplateError
 */
export function resolveBatchSizes({ serial, vars }: Pick<Play, 'serial' | 'vars'>, extraVars: Variables): BatchSize[] {
  const all: Variables = { ...vars, ...extraVars };
  return serial.flatMap((size): BatchSize[] => {
    if (typeof size !== 'string') return [size];
    const value = expandTemplates(size, (name) => (Object.hasOwn(all, name) ? all[name] : undefined));
    return [value].flat().map((item) => {
      const batch = parseBatchSize(toText(item));
      if (batch === null)
        throw new TemplateError(`invalid value ${toText(item)} for serial; expected ${BATCH_SIZE_SYNTAX}`);
      return batch;
    });
  });
}

/** For sizes such as `[1, 5, 50%]`, the last size is repeated until all hosts are in a batch. */
export function splitIntoBatches<Host>(sizes: readonly BatchSize[], hosts: readonly Host[]): Host[][] {
  if (sizes.length === 0 || hosts.length === 0) return [[...hosts]];
  const batches: Host[][] = [];
  for (let from = 0, round = 0; from < hosts.length; round += 1) {
    const size = sizes[Math.min(round, sizes.length - 1)];
    const count =
      size === undefined ? hosts.length : 'hosts' in size ? size.hosts : Math.floor(hosts.length * size.share);
    batches.push(hosts.slice(from, from + Math.max(1, count)));
    from += Math.max(1, count);
  }
  return batches;
}
