/** Schema of the trackers of a VRRP instance (`vrrp.*.track`) and of a sync group. */

import { matching } from '../field-schemas.ts';
import { list } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { interfaceName } from '../parser/network-values.ts';
import { asStored, record, withShortForm } from '../parser/record.ts';
import { absolutePath, name } from '../parser/scalars.ts';
import { createNodeError, describeNode } from '../parser/yaml-node-tree.ts';
import { onFailField, roleField, trackerWeight } from './track-script.ts';
import { trackedProcess } from './vrrp-tracked-process.ts';

const tracked = (what: string, item: typeof interfaceName) =>
  withShortForm(
    `${what}, or { name, weight, on_fail, role }`,
    record('{ name, weight, on_fail, role }', {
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
      on_fail: onFailField,
      role: roleField,
    }),
  );

export const trackedInterface = tracked('an interface', interfaceName);
const scriptName = tracked('the name of a script', name);

export const trackedScript: typeof scriptName = {
  ...scriptName,
  parse(raw, findings) {
    const isCommand =
      raw.kind === 'scalar'
        ? /[\s/]/.test(raw.source)
        : raw.kind === 'list' || raw.entries.has('run') || raw.entries.has('script');
    if (!isCommand) return scriptName.parse(raw, findings);
    const quoted = describeNode(raw);
    const run = raw.kind === 'scalar' && quoted === `'${raw.source}'` ? JSON.stringify(raw.source) : 'COMMAND';
    const expected = `the name of a script, as in \`track: { scripts: [app] }\`, with the block \`scripts: { app: { run: ${run} } }\` at the top level`;
    findings.push(createNodeError(raw, 'a tracker cannot contain its command', expected));
    return undefined;
  },
};

export const trackedFile = record('{ path, weight, on_fail, role }', {
  path: required(
    absolutePath,
    'The path of the file to track. While the file exists, it counts as a failure (the tracker is down). The content of the file is ignored.',
    '/run/lvs-hold',
  ).storedAs('path', { schema: matching((value) => /^\/[^\0]*$/.test(value), 'an absolute path') }),
  weight: defaulted(
    trackerWeight,
    '0',
    'How the tracked file affects the VRRP instance. If the weight is 0, the instance goes to FAULT while the file exists. A negative weight lowers the priority while the file exists. A positive weight raises the priority while the file does not exist.',
    'The default weight 0 puts the instance into FAULT, because an operator usually creates a tracked file to take the director out of service.',
    '-60',
  ).storedAs('weight'),
  on_fail: onFailField,
  role: roleField,
});

export const track = record('tracking settings', {
  interfaces: defaulted(
    list(trackedInterface),
    '[]',
    'Additional network interfaces to track. An interface counts as down if its link is down or if the interface does not exist.',
    'The list is empty by default, because the instance always tracks its own interface and the interfaces of its VIPs.',
    '[{ name: eth0, weight: -20 }]',
  ),
  scripts: defaulted(
    list(trackedScript),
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
    list(asStored(withShortForm('an absolute path, or { path, weight, on_fail, role }', trackedFile))),
    '[]',
    'The files to track. Creating a tracked file lowers the priority of the director or puts the instance into FAULT.',
    'By default the instance tracks no files, because there is no standard path for such a file.',
    '[{ path: /run/lvs-hold, weight: -60 }]',
  ).storedAs('files'),
  processes: defaulted(
    list(trackedProcess),
    '[]',
    'The processes to track. The agent reads /proc and runs no program. By default, a tracker is down while no process of that name runs.',
    'By default the instance tracks no processes, because IPVS forwards packets without one.',
    '[{ name: nginx, delay: 2s }]',
  ).storedIfSet('processes'),
});
