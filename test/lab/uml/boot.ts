/**
 * Boots User-Mode Linux to run one program. The root disk is the lab's image, this machine's files are under /host, and
 * there is no external network.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { ensureImage } from '../../../vm-lab/image.ts';
import { buildWorkaround, getWorkaroundPrefix } from '../../../vm-lab/large-register-state-workaround.ts';
import { chooseProcessor } from '../../../vm-lab/processor-affinity.ts';
import { SILENT_PROGRESS } from '../../../vm-lab/progress.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
/** The machine's memory is a file in $TMPDIR that must be executable. Docker mounts /dev/shm with noexec. */
const WITH_TMPFS = 'mkdir "$TMPDIR"; mount -t tmpfs uml "$TMPDIR"; exec "$@"';

/**
 * Runs a TypeScript program of this repository as root on a kernel with IPVS.
 * @param programArgs - its arguments; files of this machine are under /host
 * @returns the parsed JSON of the output line that starts with `RESULT `
 * @throws Error with the console output if there is no such line
 */
export async function runInUml(
  program: string,
  timeoutMs: number,
  programArgs: readonly string[] = [],
  env: Readonly<Record<string, string>> = {},
): Promise<unknown> {
  const disk = await ensureImage(SILENT_PROGRESS);
  const folder = await mkdtemp(join(tmpdir(), 'uml-'));
  const memory = join(folder, 'memory');
  const node = join('/host', ROOT, `node_modules/node-linux-${process.arch}/bin/node`);
  const steps = [
    'export PATH=/usr/sbin:/usr/bin:/sbin:/bin',
    ...Object.entries(env).map(([name, value]) => `export ${name}=${value}`),
    'mount -t proc proc /proc',
    'mount -t sysfs sys /sys',
    'mount -t tmpfs tmp /tmp',
    'mkdir -p /host',
    'mount -t hostfs host /host',
    'ip link set lo up',
    [node, join('/host', program), ...programArgs].join(' '),
    'poweroff -ff',
  ];
  const args = [
    `ubd0=${join(memory, 'cow')},${disk}`,
    'root=/dev/ubda',
    'rw',
    'mem=384M',
    `uml_dir=${folder}`,
    'con=null',
    'con0=null,fd:1',
    'ssl=null',
    'quiet',
    'init=/bin/sh',
    '--',
    '-c',
    `"${steps.join('; ')}"`,
  ];
  try {
    await buildWorkaround(folder);
    const pinning = ['--cpu-list', String(await chooseProcessor(folder, 'lb1'))];
    const machine = ['taskset', ...pinning, ...(await getWorkaroundPrefix(folder)), 'linux.uml', ...args];
    const { all } = await execa('unshare', ['--map-root-user', '--mount', 'sh', '-ec', WITH_TMPFS, 'sh', ...machine], {
      all: true,
      reject: false,
      stdin: 'ignore',
      timeout: timeoutMs,
      killSignal: 'SIGKILL',
      env: { TMPDIR: memory },
    });
    const result = /^RESULT (.*)$/m.exec(all.replaceAll('\r', ''))?.[1];
    if (result === undefined) throw new Error(`the virtual machine printed no RESULT line; console output:\n${all}`);
    return JSON.parse(result);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
