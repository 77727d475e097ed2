/** Schema of `vrrp.*.garp`. */

import { defaulted, record } from '../parser/combinators.ts';
import { duration, integer } from '../parser/scalars.ts';

export const garp = record('gratuitous ARP settings', {
  count: defaulted(
    integer(1, 100),
    '5',
    'How many gratuitous ARP packets a director sends immediately when it becomes MASTER.',
    'The first packet may be lost, and five small packets cause no noticeable load.',
    '3',
  ),
  again_after: defaulted(
    duration({ min: '0s', max: '10m' }),
    '5s',
    'The delay between becoming MASTER and the second round of gratuitous ARP.',
    'Switch ports may not be forwarding yet when the first round is sent.',
    '2s',
  ),
  again: defaulted(
    integer(0, 100),
    '5',
    'How many gratuitous ARP packets are sent in the second round. 0 disables that round.',
    'The second round sends as many packets as the first round.',
    '3',
  ),
  refresh: defaulted(
    duration({ min: '0s', max: '1d' }),
    '60s',
    'How often the MASTER repeats gratuitous ARP. 0s disables the refresh.',
    'The refresh corrects ARP caches that are out of date after a split brain.',
    '120s',
  ),
  refresh_count: defaulted(
    integer(1, 100),
    '1',
    'How many gratuitous ARP packets are sent in each refresh round.',
    'One packet is enough: if it is lost, the next round sends another.',
    '2',
  ),
  lower_priority: defaulted(
    record('{ count, after }', {
      count: defaulted(
        integer(0, 100),
        '5',
        'How many gratuitous ARP packets the MASTER sends when it sees another MASTER with a lower priority. They are sent immediately, and again after the other MASTER has stopped advertising. 0 disables them.',
        'The other MASTER has sent its own gratuitous ARP, so the ARP caches of the neighbours must be corrected.',
        '1',
      ),
      after: defaulted(
        duration({ min: '0s', max: '10m' }),
        '5s',
        'The delay between the last advertisement of the lower-priority MASTER and the second round of gratuitous ARP.',
        'This is the same delay that a new MASTER uses before its second round.',
        '1s',
      ),
    }),
    '{}',
    'Gratuitous ARP that the MASTER sends when it sees another MASTER with a lower priority, which happens at the end of a split brain.',
    'After a split brain, ARP caches may point to the director that stepped down.',
    '{ count: 1, after: 1s }',
  ),
  interval: defaulted(
    duration({ min: '0s', max: '10s' }),
    '0s',
    'The minimum time between two gratuitous ARP packets on one interface, across all VIPs.',
    'A pause is needed only for switches that rate-limit ARP.',
    '5ms',
  ),
});
