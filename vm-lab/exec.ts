/**
 * Runs commands as root inside the lab. Commands for the lab's client run directly in its network namespace, and
 * commands for a virtual machine run over SSH. Each SSH connection is reused for a minute, so that a test can run
 * hundreds of commands quickly.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { SEARCH_PATH } from './host-packages.ts';
import type { Host, Machine } from './hosts-and-addresses.ts';
import type { LabPaths } from './lab-paths.ts';
import { buildClientPrefix } from './namespace.ts';
import type { Lab } from './open-running-lab.ts';

/** Returns the local command line that runs `command` on a lab host. `options` are extra ssh options. */
export function buildHostCommand(
  lab: Lab,
  host: Host,
  command: readonly string[],
  options: readonly string[] = [],
): string[] {
  if (host === 'client') return [...buildClientPrefix(lab.namespace), 'env', `PATH=${SEARCH_PATH}`, ...command];
  const multiplexing = ['ControlMaster=auto', 'ControlPersist=60', `ControlPath=${getControlPath(lab.paths, host)}`];
  // An emulated machine can be busy for a long time.
  const [aliveSeconds, connectSeconds] = lab.backend === 'qemu' ? [20, 60] : [2, 10];
  const timeouts = [
    `ServerAliveInterval=${aliveSeconds}`,
    'ServerAliveCountMax=3',
    `ConnectTimeout=${connectSeconds}`,
    'LogLevel=ERROR',
  ];
  const settings = [...multiplexing, ...timeouts].flatMap((setting) => ['-o', setting]);
  const line = command.map(shellQuote).join(' ');
  return ['ssh', '-F', lab.paths.sshConfig, ...settings, ...options, '-l', 'root', host, '--', line];
}

/**
 * Runs a command on a lab host and returns its standard output.
 * @throws ExecaError if the command fails; the error contains the command and its stderr
 */
export async function run(lab: Lab, host: Host, command: readonly string[], input = ''): Promise<string> {
  const [file = '', ...args] = buildHostCommand(lab, host, command);
  return (await execa(file, args, { input })).stdout;
}

/** Runs an sh script and returns its standard output. */
export async function runScript(lab: Lab, host: Host, text: string): Promise<string> {
  return run(lab, host, ['sh', '-euc', text]);
}

export interface CommandResult {
  /** The command's exit code. It is 255 if the machine was unreachable or the command was killed by a signal. */
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a command and returns its result, even if the exit code is not 0. */
export async function tryRun(lab: Lab, host: Host, command: readonly string[]): Promise<CommandResult> {
  const [file = '', ...args] = buildHostCommand(lab, host, command);
  const { exitCode, stdout, stderr } = await execa(file, args, { reject: false, input: '' });
  return { exitCode: exitCode ?? 255, stdout, stderr };
}

/**
 * Closes the shared SSH connection to a machine that was powered off. Otherwise later commands would try to use the
 * dead connection and hang.
 */
export async function dropConnection(paths: LabPaths, machine: Machine): Promise<void> {
  const path = getControlPath(paths, machine);
  await execa('ssh', ['-F', paths.sshConfig, '-o', `ControlPath=${path}`, '-O', 'exit', machine], {
    reject: false,
    timeout: 10_000,
  });
  await rm(path, { force: true });
}

function getControlPath(paths: LabPaths, machine: Machine): string {
  return join(paths.folder, `ssh-${machine}`);
}

/** Quotes one argument for the remote shell. */
function shellQuote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
