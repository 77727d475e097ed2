/** Schema of the topology key `self_drain`. */

import { alternatives, mapped, type Parsed } from '../parser/combinators.ts';
import { defaulted } from '../parser/keys.ts';
import { record, withDefaults } from '../parser/record.ts';
import { duration, flag } from '../parser/scalars.ts';

export const selfDrainSettings = record('{ timeout, return_within }', {
  timeout: defaulted(
    // systemd forces a shutdown after 30 minutes (JobTimeoutSec in reboot.target).
    duration({ min: '10s', max: '25m' }),
    '2m',
    'The longest time for which a realserver that drains itself waits for its clients, and for other realservers to take its place in the quorum.',
    'The default of 2m lets most downloads finish and a virtual machine reboot, but delays a shutdown only briefly.',
    '5m',
  ).storedAs('timeoutMs'),
  return_within: defaulted(
    duration({ min: '10s', max: '1d' }),
    '10m',
    'How long a realserver may fail its checks after it has drained itself. After this time it counts as down, with the usual alerts and commands.',
    'The default of 10m is enough for a physical server to reboot.',
    '20m',
  ).storedAs('returnWithinMs'),
});

const DEFAULTS = withDefaults(selfDrainSettings.keys, {});
export const DEFAULT_SELF_DRAIN = selfDrainSettings.store(DEFAULTS);

export const selfDrain = alternatives<Parsed<typeof selfDrainSettings> | false>(
  'true, false or { timeout, return_within }',
  { scalar: mapped(flag, (isEnabled) => isEnabled && DEFAULTS), map: selfDrainSettings },
);
