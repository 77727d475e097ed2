/** Prepares the start of a lab machine under User-Mode Linux, whose kernel runs as an ordinary process. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { encodeEchoFilter } from './echo-filter.ts';
import { getMacAddress, getMemoryMib, getMtu, type Machine, NETWORKS } from './hosts-and-addresses.ts';
import { getMachineDir, type LabPaths } from './lab-paths.ts';
import { getWorkaroundPrefix } from './large-register-state-workaround.ts';
import { getMachineVeth } from './network.ts';
import { chooseProcessor } from './processor-affinity.ts';
import type { LabState } from './running-lab-state-file.ts';

/** The argument by which a machine's processes are recognized. */
export function getUmlMarker(machine: Machine): string {
  return `umid=${machine}`;
}

/** Returns the command that runs the machine. The kernel creates the copy-on-write disk itself. */
export async function prepareUml(
  paths: LabPaths,
  machine: Machine,
  { image, ...settings }: LabState,
  commonKernelArgs: readonly string[],
): Promise<string[]> {
  const folder = getMachineDir(paths, machine);
  const echoFilter = join(folder, 'echo-filter');
  await writeFile(echoFilter, encodeEchoFilter());
  const kernelArgs = [
    getUmlMarker(machine),
    'uml_dir=/run/uml/',
    `mem=${getMemoryMib(machine, settings)}M`,
    `ubd0=${join(folder, 'disk')},${image}`,
    `ubd1r=${join(folder, 'seed.tar')}`,
    'root=/dev/ubda',
    ...NETWORKS.map(
      (network, index) =>
        `vec${index}:transport=raw,ifname=${getMachineVeth(machine, network)},depth=128,bpffile=${echoFilter},mtu=${getMtu(network)},mac=${getMacAddress(machine, network)}`,
    ),
    'con=null',
    'con0=null,fd:1',
    'ssl=null',
    ...commonKernelArgs,
  ];
  const processor = String(await chooseProcessor(paths.name, machine));
  return ['taskset', '--cpu-list', processor, ...(await getWorkaroundPrefix(paths.folder)), 'linux.uml', ...kernelArgs];
}
