/** How many hosts of a play at a time. */

import type { Batch, Play, Variables } from '../definition/playbook.ts';
import { textOf } from '../jinja/python-values.ts';
import { templated } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';

export const BATCH = 'a number of hosts such as 2, a share such as 25%, or a list of them';

/** `2`, `25%`; null: it is neither. */
export function batchIn(text: string): Batch | null {
  const [, number, percent] = /^([1-9]\d{0,6})(%?)$/.exec(text.trim()) ?? [];
  if (number === undefined || (percent === '%' && Number(number) > 100)) return null;
  return percent === '%' ? { share: Number(number) / 100 } : { hosts: Number(number) };
}

/**
 * What has no templates, and templates with what -e and the play itself say.
 * @throws TemplateError
 */
export function sizesOf({ serial, vars }: Pick<Play, 'serial' | 'vars'>, extraVars: Variables): Batch[] {
  const all: Variables = { ...vars, ...extraVars };
  return serial.flatMap((size): Batch[] => {
    if (typeof size !== 'string') return [size];
    const value = templated(size, (name) => (Object.hasOwn(all, name) ? all[name] : undefined));
    return [value].flat().map((one) => {
      const batch = batchIn(textOf(one));
      if (batch === null) throw new TemplateError(`serial is ${textOf(one)}, and should be ${BATCH}`);
      return batch;
    });
  });
}

/** `[1, 5, 50%]`: the last size goes on until all are done. */
export function batchesOf<Host>(sizes: readonly Batch[], hosts: readonly Host[]): Host[][] {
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
