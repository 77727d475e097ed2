/** Validation rules for the values that `per_director` gives one director. */
import type { Config } from '../config.ts';
import type { ProblemReporter } from '../problem-reporter.ts';
import type { VipConfig } from '../schema/vip.ts';

/** A director may put a VIP on another interface, but all directors must fail over the same addresses. */
export function checkSameVips(shared: Config, own: Config, report: ProblemReporter): void {
  const format = (vips: readonly VipConfig[]): string =>
    vips
      .map(({ address }) => address)
      .toSorted()
      .join(', ');
  for (const instance of own.instances) {
    const other = shared.instances.find(({ name }) => name === instance.name) ?? instance;
    for (const [key, field] of [
      ['vips', 'vips'],
      ['extra_vips', 'extraVips'],
    ] as const) {
      if (format(instance[field]) === format(other[field])) continue;
      report(['vrrp', instance.name, key], `the addresses differ from those of the other directors`, {
        expected: `the same addresses: [${format(other[field])}]`,
      });
    }
  }
}
