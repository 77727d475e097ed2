/**
 * Starts and stops a lab (`lvsctl lab up`, `lvsctl lab down`), including its image, namespaces, networks and machines.
 */
import { mkdir, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { writeSeed } from './first-boot-config-disk.ts';
import { ensureHostPackages } from './host-packages.ts';
import { MACHINES, type Machine, type Profile } from './hosts-and-addresses.ts';
import { ensureImage } from './image.ts';
import { LabError } from './lab-error.ts';
import { getMachineDir, type LabPaths } from './lab-paths.ts';
import { closeNamespace, findNamespace, type Namespace, openNamespace, runInLab } from './namespace.ts';
import { buildNetworkScript } from './network.ts';
import { checkPrerequisites } from './prerequisites.ts';
import { type ProgressReporter, SILENT_PROGRESS } from './progress.ts';
import { readLabState, writeLabState } from './running-lab-state-file.ts';
import { generateKeys, writeSshFiles } from './ssh.ts';
import { isPoweredOn, powerOn, waitUntilBooted } from './virtual-machine.ts';

export interface UpOptions {
  readonly profile: Profile;
  readonly progress?: ProgressReporter;
  /** The machines to power on. @default all */
  readonly machines?: readonly Machine[];
}

/**
 * Boots a lab and waits until every machine is ready. If the lab is already running, boots only the machines that are
 * off.
 * @throws LabError if the start fails; a partly created lab is removed
 */
export async function startLab(paths: LabPaths, options: UpOptions): Promise<void> {
  const { profile, progress = SILENT_PROGRESS, machines = MACHINES } = options;
  const running = await findRunning(paths, profile);
  if (running !== undefined) {
    await bootMachines(paths, running.namespace, { disk: running.image, progress, machines });
    return;
  }
  await ensureHostPackages(progress);
  await checkPrerequisites();
  const disk = await ensureImage(progress);
  await createLabDir(paths);
  try {
    await boot(paths, profile, { disk, progress, machines });
  } catch (error) {
    await stopLab(paths);
    throw error;
  }
}

/** Stops and removes a lab in any state. Returns false if there was no lab. */
export async function stopLab(paths: LabPaths): Promise<boolean> {
  const namespace = await findNamespace(paths);
  if (namespace !== undefined) await closeNamespace(namespace);
  const record = await readLabState(paths);
  await rm(paths.folder, { recursive: true, force: true });
  return namespace !== undefined || record !== undefined;
}

async function findRunning(
  paths: LabPaths,
  profile: Profile,
): Promise<{ readonly namespace: Namespace; readonly image: string } | undefined> {
  const namespace = await findNamespace(paths);
  if (namespace === undefined) return undefined;
  const record = await readLabState(paths);
  const hints = [`to remove it, run: lvsctl lab down --name ${paths.name}`];
  if (record === undefined) {
    throw new LabError(`the lab ${paths.name} is still starting, or its start was interrupted`, { hints });
  }
  if (record.profile !== profile) {
    throw new LabError(`the lab ${paths.name} is up with the profile ${record.profile}, not ${profile}`, { hints });
  }
  return { namespace, image: record.image };
}

/**
 * Creates the lab's directory, after removing any files that an earlier lab with this name left behind. The `mkdir`
 * fails if another process that starts the same lab has just created the directory.
 */
async function createLabDir(paths: LabPaths): Promise<void> {
  await rm(paths.folder, { recursive: true, force: true });
  await mkdir(dirname(paths.folder), { recursive: true });
  await mkdir(paths.folder, { mode: 0o700 });
}

async function boot(paths: LabPaths, profile: Profile, bootOptions: BootOptions): Promise<void> {
  for (const machine of MACHINES) await mkdir(getMachineDir(paths, machine));
  const [namespace, keys] = await Promise.all([openNamespace(paths), generateKeys(paths)]);
  const seeds = MACHINES.map((machine) =>
    writeSeed(
      { machine, profile, hostKey: keys.hosts.get(machine) ?? '', loginKey: keys.login },
      getMachineDir(paths, machine),
    ),
  );
  await Promise.all([
    runInLab(namespace, ['sh'], { input: buildNetworkScript() }),
    writeSshFiles(paths, namespace),
    ...seeds,
  ]);
  await bootMachines(paths, namespace, bootOptions);
  await writeLabState(paths, { profile, image: bootOptions.disk });
}

interface BootOptions {
  readonly disk: string;
  readonly progress: ProgressReporter;
  readonly machines: readonly Machine[];
}

async function bootMachines(
  paths: LabPaths,
  namespace: Namespace,
  { disk, progress, machines }: BootOptions,
): Promise<void> {
  const started = performance.now();
  const bootMachine = async (machine: Machine) => {
    if (await isPoweredOn(namespace, machine)) return;
    progress.update(machine, 'booting');
    await powerOn(paths, namespace, machine, disk);
    await waitUntilBooted(paths, namespace, machine);
    progress.done(machine, `up after ${((performance.now() - started) / 1000).toFixed(1)} s`);
  };
  await Promise.all(machines.map(bootMachine));
}
