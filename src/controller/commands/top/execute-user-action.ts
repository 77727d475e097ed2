/**
 * Executes the actions that the user starts in `lvsctl top`, such as a drain or failover. Every action runs the normal
 * lvsctl command, with all its safety checks.
 */

import { execFile } from 'node:child_process';
import { formatInventoryArguments } from '../../load/inventory-options.ts';
import type { ClusterOptions } from '../../load/load-cluster.ts';
import { getTopologyPath } from '../../load/load-topology.ts';
import type { ClusterOperation } from '../../tui/state/confirmation-dialogs.ts';

export function buildCommandArgs(operation: ClusterOperation): string[] {
  const toOption = (name: string, value: string | null): string[] => (value === null ? [] : [name, value]);
  switch (operation.kind) {
    case 'failover':
      return ['failover', operation.instance, '--no-wait'];
    case 'block':
      return ['block', ...operation.clients, ...toOption('--for', operation.duration)];
    case 'unblock':
      return ['unblock', ...operation.networks];
    case 'weight': {
      const { realservers, weight, service, duration } = operation;
      return ['weight', ...realservers, String(weight), '--service', service, ...toOption('--for', duration)];
    }
    case 'reset-weight':
      return ['weight', ...operation.realservers, '--reset', ...toOption('--service', operation.service)];
    case 'drain':
    case 'undrain':
      return [operation.kind, ...operation.realservers, ...toOption('--service', operation.service)];
  }
}

/**
 * @param password - the answer to -K, or null
 * @returns a one-line result message; the promise never rejects
 */
export async function executeOperation(
  operation: ClusterOperation,
  options: ClusterOptions,
  password: string | null,
): Promise<string> {
  const commandArgs = buildCommandArgs(operation);
  const inventory = formatInventoryArguments(options);
  // The password goes through a pipe, because other users can read the arguments of a process.
  const globals = [...inventory, ...(password === null ? [] : ['-K'])];
  const args = [process.argv[1] ?? '', '--no-color', '-t', getTopologyPath(options), ...globals, ...commandArgs];
  return await new Promise((resolve) => {
    const child = execFile(process.execPath, args, { timeout: 120_000 }, (error, stdout, stderr) => {
      const lines = (error === null ? stdout : stderr).trim().split('\n');
      const found = error === null ? lines.at(-1) : (lines.find((line) => line.includes('error:')) ?? lines.at(-1));
      resolve(`${commandArgs.join(' ')}: ${found?.replace('error: ', '') || 'done'}`);
    });
    // A write error means that the command has already exited, which the callback reports.
    child.stdin?.on('error', () => undefined).end(password === null ? '' : `${password}\n`);
  });
}
