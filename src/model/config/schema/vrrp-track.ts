/** Schema of the trackers of a VRRP instance (`vrrp.*.track`) and of a sync group. */

import { alternatives, defaulted, list, mapped, optional, record, required } from '../parser/combinators.ts';
import { interfaceName } from '../parser/network-values.ts';
import { absolutePath, name } from '../parser/scalars.ts';
import { trackerWeight } from './track-script.ts';
import { trackedProcess } from './vrrp-tracked-process.ts';

const tracked = (what: string, item: typeof interfaceName) =>
  alternatives(`${what}, or { name, weight }`, {
    scalar: mapped(item, (entry) => ({ name: entry, weight: undefined as number | undefined })),
    map: record('{ name, weight }', {
      name: required(
        item,
        'The name of the interface, script or service to track. If the instance is in a sync group, the `weight` of this entry applies to all instances in the group.',
        'nginx',
      ),
      weight: optional(
        trackerWeight,
        'for a script, the `weight` set in the top-level `scripts` section; for an interface or a service, 0',
        "How the tracked interface, script or service affects the VRRP instance. If the weight is 0, the instance goes to FAULT while the tracked object is down. A positive weight raises the instance's priority while the object is up. A negative weight lowers the priority while the object is down.",
        '-30',
      ),
    }),
  });

const trackedFile = alternatives('an absolute path, or { path, weight }', {
  scalar: mapped(absolutePath, (path) => ({ path, weight: 0 })),
  map: record('{ path, weight }', {
    path: required(
      absolutePath,
      'The path of the file to track. While the file exists, it counts as a failure (the tracker is down). The content of the file is ignored.',
      '/run/lvs-hold',
    ),
    weight: defaulted(
      trackerWeight,
      '0',
      'How the tracked file affects the VRRP instance. If the weight is 0, the instance goes to FAULT while the file exists. A negative weight lowers the priority while the file exists. A positive weight raises the priority while the file does not exist.',
      'The default weight 0 puts the instance into FAULT, because an operator usually creates a tracked file to take the director out of service.',
      '-60',
    ),
  }),
});

export const track = record('tracking settings', {
  interfaces: defaulted(
    list(tracked('an interface', interfaceName)),
    '[]',
    'Additional network interfaces to track. An interface counts as down if its link is down or if the interface does not exist.',
    'The list is empty by default, because the instance always tracks its own interface and the interfaces of its VIPs.',
    '[{ name: eth0, weight: -20 }]',
  ),
  scripts: defaulted(
    list(tracked('the name of a script', name)),
    '[]',
    'The scripts to track, by their names in the top-level `scripts` section.',
    'By default the instance tracks no scripts, even if the top-level `scripts` section defines some.',
    '[{ name: nginx, weight: -30 }]',
  ),
  services: defaulted(
    list(tracked('the name of a service', name)),
    '[]',
    'The services to track. A service counts as down when the total weight of its healthy realservers is below its `quorum` (1 by default).',
    'No services are tracked by default, because a failover to another director rarely helps when the realservers have failed.',
    '[{ name: http, weight: -50 }]',
  ),
  files: defaulted(
    list(trackedFile),
    '[]',
    'The files to track. Creating a tracked file lowers the priority of the director or puts the instance into FAULT.',
    'By default the instance tracks no files, because there is no standard path for such a file.',
    '[{ path: /run/lvs-hold, weight: -60 }]',
  ),
  processes: defaulted(
    list(trackedProcess),
    '[]',
    'The processes to track. The agent reads /proc and runs no program. By default, a tracker is down while no process of that name runs.',
    'By default the instance tracks no processes, because IPVS forwards packets without one.',
    '[{ name: nginx, delay: 2s }]',
  ),
});
