/**
 * Starts and stops a lab (`lvsctl lab up`, `lvsctl lab down`), including its image, namespaces, networks and machines.
 */

import { mkdir, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ROUTER_PACKAGES, startRouter } from './bgp-router.ts';
import { dropConnection } from './exec.ts';
import { writeSeed } from './first-boot-config-disk.ts';
import { listMachines, type Machine } from './hosts-and-addresses.ts';
import { ensureImage } from './image.ts';
import { LabError } from './lab-error.ts';
import { getMachineDir, type LabPaths } from './lab-paths.ts';
import { DEFAULT_SETTINGS, describeMismatch, type LabSettings, requireHost, validateSettings } from './lab-settings.ts';
import { buildWorkaround, listWorkaroundPackages } from './large-register-state-workaround.ts';
import { closeNamespace, findNamespace, openNamespace, runInLab } from './namespace.ts';
import { buildNetworkScript } from './network.ts';
import type { Lab } from './open-running-lab.ts';
import { ensurePrerequisites } from './prerequisites.ts';
import { type ProgressReporter, SILENT_PROGRESS } from './progress.ts';
import { type LabState, readLabState, writeLabState } from './running-lab-state-file.ts';
import { generateKeys, writeSshFiles } from './ssh.ts';
import { isPoweredOn, powerOn, waitUntilBooted } from './virtual-machine.ts';

export interface UpOptions extends Partial<LabSettings> {
  readonly progress?: ProgressReporter;
  /** The machines to power on. @default all */
  readonly machines?: readonly Machine[];
  /** Ends the start with the signal's reason. A package installation or image build runs until the process exits. */
  readonly signal?: AbortSignal;
}

/**
 * Boots a lab and waits until every machine is ready. If the lab is already running, boots only the machines that are
 * off.
 * @throws LabError if the start fails. A partly created lab is removed, also after an abort.
 */
export async function startLab(paths: LabPaths, options: UpOptions): Promise<void> {
  const { progress = SILENT_PROGRESS, machines: selected, signal, ...chosen } = options;
  const settings = { ...DEFAULT_SETTINGS, ...chosen };
  validateSettings(settings);
  const machines = selected ?? listMachines(settings);
  for (const machine of machines) requireHost(settings, machine);
  const running = await findRunning(paths, settings);
  if (running !== undefined) {
    await unlessAborted(bootMachines(running, machines, progress), signal);
    return;
  }
  const state = await unlessAborted(prepareHost(settings, machines, progress), signal);
  await createLabDir(paths);
  try {
    // The creation is not cut short, because it would go on to start processes and write files after the clean-up.
    const lab = await createLab(paths, state);
    signal?.throwIfAborted();
    await unlessAborted(bootMachines(lab, machines, progress), signal);
    await writeLabState(paths, state);
  } catch (error) {
    await stopLab(paths);
    // Ctrl-C in a terminal also ends the child processes, whose errors are then not the cause.
    signal?.throwIfAborted();
    throw error;
  }
}

/** Stops and removes a lab in any state. Returns false if there was no lab. */
export async function stopLab(paths: LabPaths): Promise<boolean> {
  const namespace = await findNamespace(paths);
  const record = await readLabState(paths);
  // The shared SSH connections run outside the lab's PID namespace, and would keep its network alive.
  if (record !== undefined) await Promise.all(listMachines(record).map((machine) => dropConnection(paths, machine)));
  if (namespace !== undefined) await closeNamespace(namespace);
  // After a failed start, the steps that ran beside the failed one may still create files.
  await rm(paths.folder, { recursive: true, force: true, maxRetries: 5 });
  return namespace !== undefined || record !== undefined;
}

function unlessAborted<Result>(work: Promise<Result>, signal: AbortSignal | undefined): Promise<Result> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) reject(signal.reason);
    signal?.addEventListener('abort', () => reject(signal.reason));
    work.then(resolve, reject);
  });
}

/** Installs the packages and builds the image that a lab needs. */
export async function prepareHost(
  settings: LabSettings,
  machines: readonly Machine[],
  progress: ProgressReporter,
): Promise<LabState> {
  const packages = {
    ...(settings.scaleOut && ROUTER_PACKAGES),
    ...(settings.backend === 'uml' && (await listWorkaroundPackages())),
  };
  await ensurePrerequisites(progress, packages, settings.backend, machines);
  return { ...settings, image: await ensureImage(progress, settings) };
}

async function findRunning(paths: LabPaths, settings: LabSettings): Promise<Lab | undefined> {
  const namespace = await findNamespace(paths);
  if (namespace === undefined) return undefined;
  const record = await readLabState(paths);
  const hints = [`to remove it, run: lvsctl lab down --name ${paths.name}`];
  if (record === undefined) {
    throw new LabError(`the lab ${paths.name} is still starting, or its start was interrupted`, { hints });
  }
  const mismatch = describeMismatch(record, settings);
  if (mismatch !== null) throw new LabError(`the lab ${paths.name} is up with ${mismatch}`, { hints });
  return { ...record, paths, namespace };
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

/** Creates the namespaces, the networks and the files of the machines. */
async function createLab(paths: LabPaths, state: LabState): Promise<Lab> {
  const { profile, backend } = state;
  const machines = listMachines(state);
  for (const machine of machines) await mkdir(getMachineDir(paths, machine));
  const [namespace, keys] = await Promise.all([openNamespace(paths), generateKeys(paths, machines)]);
  const seeds = machines.map((machine) =>
    writeSeed(
      { machine, profile, backend, hostKey: keys.hosts.get(machine) ?? '', loginKey: keys.login },
      getMachineDir(paths, machine),
    ),
  );
  await Promise.all([
    runInLab(namespace, ['sh'], { input: buildNetworkScript(backend, machines) }),
    writeSshFiles(paths, namespace, machines),
    backend === 'uml' && buildWorkaround(paths.folder),
    ...seeds,
  ]);
  const lab = { ...state, paths, namespace };
  if (state.scaleOut) await startRouter(lab);
  return lab;
}

async function bootMachines(lab: Lab, machines: readonly Machine[], progress: ProgressReporter): Promise<void> {
  const started = performance.now();
  const bootMachine = async (machine: Machine) => {
    if (await isPoweredOn(lab.namespace, machine)) return;
    progress.update(machine, 'booting');
    await powerOn(lab, machine);
    await waitUntilBooted(lab, machine);
    progress.done(machine, `up after ${((performance.now() - started) / 1000).toFixed(1)} s`);
  };
  await Promise.all(machines.map(bootMachine));
}
