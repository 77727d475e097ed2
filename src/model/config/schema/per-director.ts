/** Schema of `per_director`, which gives one director other values for some keys of an entry. */

import { defaulted, type Field, named, optional, record, type ValueParser } from '../parser/combinators.ts';
import { name } from '../parser/scalars.ts';
import type { Raw } from '../parser/yaml-node-tree.ts';

/** The YAML values of each director, by key. */
export type RawPerDirector = readonly (readonly [
  director: string,
  values: Readonly<Record<string, Raw | undefined>>,
])[];

/** Accepts any value. `loadTopology` parses the value later, in the place of the value that it replaces. */
const replacement: ValueParser<Raw> = { expected: 'a value', json: {}, children: [], parse: (raw) => raw };

/** The keys of each section's entries that may differ between the directors. */
export const PER_DIRECTOR_KEYS: Readonly<Record<PerDirectorSection, readonly string[]>> = {
  scripts: ['run', 'interval', 'timeout', 'weight', 'reverse', 'rise', 'fall', 'user', 'group', 'unconfined', 'start'],
  vrrp: [
    'interface',
    'vips',
    'extra_vips',
    'routes',
    'dont_track_primary',
    'garp',
    'answer_lower_priority',
    'preempt',
    'preempt_delay',
    'track',
    'start_after',
    'notify',
    'alert',
  ],
  sync_groups: ['track', 'notify', 'alert'],
  services: [
    'scheduler',
    'persistence',
    'realservers',
    'checks',
    'start',
    'on_fail',
    'quorum',
    'fail_open',
    'sorry',
    'notify',
  ],
};

export type PerDirectorSection = 'scripts' | 'vrrp' | 'sync_groups' | 'services';

export function perDirectorField(section: PerDirectorSection, example: string): Field<RawPerDirector> {
  const keys = PER_DIRECTOR_KEYS[section];
  const field = optional(replacement, 'the value for all directors', 'The value for this director.', '');
  const values = record('the keys that differ on this director', Object.fromEntries(keys.map((key) => [key, field])));
  return defaulted(
    named(name, { ...values, children: [] }),
    '{}',
    `Other values for single directors. Under a director's name, each key replaces the whole value of the same key. These keys can differ: ${keys.map((key) => `\`${key}\``).join(', ')}.`,
    'By default all directors have the same settings, so that a failover does not change the behaviour of the cluster.',
    example,
  );
}
