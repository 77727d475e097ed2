/** Schema of `vrrp.*.track`. */

import { alternatives, defaulted, list, mapped, optional, record, required } from '../parser/combinators.ts';
import { interfaceName } from '../parser/network-values.ts';
import { absolutePath, name } from '../parser/scalars.ts';
import { trackerWeight } from './track-script.ts';

const tracked = (what: string, item: typeof interfaceName) =>
  alternatives(`${what}, or { name, weight }`, {
    scalar: mapped(item, (entry) => ({ name: entry, weight: undefined as number | undefined })),
    map: record('{ name, weight }', {
      name: required(
        item,
        'The name of the interface, script or service to track. In a sync group, its weight applies to all members.',
        'nginx',
      ),
      weight: optional(
        trackerWeight,
        "the script's own `weight`; 0 for interfaces and services",
        'How the tracker affects the instance. With 0, the instance goes to FAULT while the tracker is down. A positive weight raises the priority while the tracker is up. A negative weight lowers the priority while the tracker is down.',
        '-30',
      ),
    }),
  });

const trackedFile = alternatives('an absolute path, or { path, weight }', {
  scalar: mapped(absolutePath, (path) => ({ path, weight: 0 })),
  map: record('{ path, weight }', {
    path: required(
      absolutePath,
      'The file to watch. The tracker is down while the file exists, regardless of its content.',
      '/run/lvs-hold',
    ),
    weight: defaulted(
      trackerWeight,
      '0',
      'How the file affects the instance. With 0, the instance goes to FAULT while the file exists. A negative weight lowers the priority while the file exists. A positive weight raises the priority while the file does not exist.',
      'An operator usually creates a tracked file to take the director out of service.',
      '-60',
    ),
  }),
});

export const track = record('tracking settings', {
  interfaces: defaulted(
    list(tracked('an interface', interfaceName)),
    '[]',
    'Additional interfaces whose link must be up. A missing interface counts as down.',
    "The instance's own interface and the interfaces of its VIPs are always tracked.",
    '[{ name: eth0, weight: -20 }]',
  ),
  scripts: defaulted(
    list(tracked('the name of a script', name)),
    '[]',
    'The scripts to track, by their names in the top-level `scripts` section.',
    'Scripts are tracked only if you list them.',
    '[{ name: nginx, weight: -30 }]',
  ),
  services: defaulted(
    list(tracked('the name of a service', name)),
    '[]',
    'The services to track. A service counts as down when the total weight of its healthy realservers is below its `quorum` (1 by default).',
    'If all realservers have failed, a failover to another director rarely helps.',
    '[{ name: http, weight: -50 }]',
  ),
  files: defaulted(
    list(trackedFile),
    '[]',
    'The files to track. Creating a tracked file lowers the priority of the director or puts the instance into FAULT.',
    'Files are tracked only if you list them.',
    '[{ path: /run/lvs-hold, weight: -60 }]',
  ),
});
