/** Prepares the start of a lab machine under QEMU. QEMU boots the image's own kernel directly, without a boot loader. */
import { existsSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { getMacAddress, getMtu, isDirector, type Machine, NETWORKS } from './hosts-and-addresses.ts';
import { getBridgePort } from './network.ts';
import type { LabState } from './running-lab-state-file.ts';

export function getQemuMemoryMib(machine: Machine): number {
  return isDirector(machine) ? 768 : 512;
}

/** The argument by which a machine's process is recognized. */
export function getQemuMarker(machine: Machine): string {
  return `guest=${machine}`;
}

/** Creates the machine's copy-on-write disk if it has none, and returns the command that runs the machine. */
export async function prepareQemu(
  folder: string,
  machine: Machine,
  { image, selinux, kvm }: LabState,
  commonKernelArgs: readonly string[],
): Promise<string[]> {
  const disk = join(folder, 'disk');
  if (!existsSync(disk)) await execa('qemu-img', ['create', '-q', '-f', 'qcow2', '-F', 'raw', '-b', image, disk]);
  const kernelArgs = [
    'root=/dev/vda',
    'console=ttyS0',
    'mitigations=off',
    // Debian's SELinux policy does not let a minimal system boot in enforcing mode. The machine therefore boots in
    // permissive mode, and lab-ready.service switches to enforcing mode.
    ...(selinux ? ['security=selinux', 'enforcing=0'] : ['selinux=0']),
    ...commonKernelArgs,
  ];
  const hasKvm = kvm && (await canUseKvm());
  const options = [
    ['-name', getQemuMarker(machine)],
    ['-accel', hasKvm ? 'kvm' : 'tcg'],
    // Under emulation, Westmere has all the CPU features that Node needs. Newer models are slower to emulate.
    ['-cpu', hasKvm ? 'host' : 'Westmere'],
    ['-m', String(getQemuMemoryMib(machine))],
    ['-display', 'none'],
    ['-serial', 'stdio'],
    ['-device', 'virtio-rng-pci'],
    ['-kernel', `${image}.vmlinuz`],
    ['-initrd', `${image}.initrd`],
    ['-append', kernelArgs.join(' ')],
    ['-drive', `file=${disk},format=qcow2,if=virtio,cache=unsafe`],
    ['-drive', `file=${join(folder, 'seed.tar')},format=raw,if=virtio,readonly=on`],
    ...NETWORKS.flatMap((network) => [
      ['-netdev', `tap,id=${network},ifname=${getBridgePort(machine, network)},script=no,downscript=no`],
      [
        '-device',
        `virtio-net-pci,netdev=${network},mac=${getMacAddress(machine, network)},host_mtu=${getMtu(network)},romfile=`,
      ],
    ]),
  ];
  return ['qemu-system-x86_64', '-nodefaults', ...options.flat()];
}

function canUseKvm(): Promise<boolean> {
  return access('/dev/kvm', constants.R_OK | constants.W_OK).then(
    () => true,
    () => false,
  );
}
