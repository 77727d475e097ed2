/** Schema of the gratuitous ARP settings of a VRRP instance (`vrrp.*.garp`). */

import { countSchema, type Infer } from '../field-schemas.ts';
import { type ValueParser, withSchema } from '../parser/combinators.ts';
import { defaulted } from '../parser/keys.ts';
import { asStored, record } from '../parser/record.ts';
import { duration, integer } from '../parser/scalars.ts';

const count = (min: number): ValueParser<number> => withSchema(integer(min, 100), countSchema);

export const lowerPriority = record('{ count, after }', {
  count: defaulted(
    count(0),
    '5',
    'How many gratuitous ARP packets the MASTER sends when it sees another MASTER with a lower priority. The packets are sent immediately, and again after the other MASTER has stopped advertising. The value 0 disables these packets.',
    'These packets are sent by default, because the lower-priority MASTER has sent its own gratuitous ARP. The ARP caches of the neighbours must therefore be corrected.',
    '1',
  ).storedAs('count'),
  after: defaulted(
    duration({ min: '0s', max: '10m' }),
    '5s',
    'The delay between the last advertisement of the lower-priority MASTER and the second round of gratuitous ARP.',
    'The default is the same as for `again_after`, because both keys set the delay before a second round of gratuitous ARP.',
    '1s',
  ).storedAs('afterMs'),
});

const fields = record('gratuitous ARP settings', {
  count: defaulted(
    count(1),
    '5',
    'How many gratuitous ARP packets a director sends when it becomes MASTER.',
    'By default five gratuitous ARP packets are sent, because a single packet may be lost. Five small packets cause no noticeable load.',
    '3',
  ).storedAs('count'),
  again_after: defaulted(
    duration({ min: '0s', max: '10m' }),
    '5s',
    'The delay between becoming MASTER and the second round of gratuitous ARP.',
    'By default the second round of gratuitous ARP follows after 5s, because switch ports may not be forwarding yet during the first round.',
    '2s',
  ).storedAs('againAfterMs'),
  again: defaulted(
    count(0),
    '5',
    'How many gratuitous ARP packets a new MASTER sends in its second round, after the delay set in `again_after`. The value 0 disables that round, and the later repetitions of a MASTER that no client has reached.',
    'By default the second round of gratuitous ARP has as many packets as the first round.',
    '3',
  ).storedAs('again'),
  refresh: defaulted(
    duration({ min: '0s', max: '1d' }),
    '60s',
    'The interval at which the MASTER repeats gratuitous ARP to refresh the ARP caches of its neighbours. The value 0s disables this refresh.',
    'By default gratuitous ARP is repeated, because this corrects ARP caches that are out of date after a split brain.',
    '120s',
  ).storedAs('refreshMs'),
  refresh_count: defaulted(
    count(1),
    '1',
    'How many gratuitous ARP packets the MASTER sends each time the interval set in `refresh` has passed.',
    'One gratuitous ARP packet per refresh is enough: if the packet is lost, the next refresh sends another.',
    '2',
  ).storedAs('refreshCount'),
  lower_priority: defaulted(
    asStored(lowerPriority),
    '{}',
    'Settings for the gratuitous ARP that the MASTER sends when it sees another MASTER with a lower priority. This happens at the end of a split brain.',
    'By default the remaining MASTER sends gratuitous ARP after a split brain, because ARP caches may still point to the director that became BACKUP.',
    '{ count: 1, after: 1s }',
  ).storedAs('lowerPriority'),
  interval: defaulted(
    duration({ min: '0s', max: '10s' }),
    '0s',
    'The minimum time between two gratuitous ARP packets on one interface, across all VIPs.',
    'By default there is no pause between gratuitous ARP packets, because only switches that rate-limit ARP need one.',
    '5ms',
  ).storedAs('intervalMs'),
});

export const garp = asStored(fields);
export type GarpConfig = Infer<typeof garp.schema>;
