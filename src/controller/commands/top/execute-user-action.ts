/**
 * Executes the actions that the user starts in `lvsctl top`, such as a drain or failover. Every action runs the normal
 * lvsctl command, with all its safety checks.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterOperation } from '../../tui/state/cluster-operation.ts';
import type { OwnCommand } from './own-command.ts';

export function buildCommandArgs(operation: ClusterOperation): string[] {
  const toOption = (name: string, value: string | null): string[] => (value === null ? [] : [name, value]);
  switch (operation.kind) {
    case 'failover':
      return ['failover', operation.instance];
    case 'maintain':
      return ['maintain', ...operation.hosts, '--serial', operation.serial, `--run=${operation.command}`];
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

/** The commands run in their own session and write to files, so they go on if `top` or its terminal ends. */
export class OperationRunner {
  readonly #lvsctl: OwnCommand;
  readonly #running = new Set<string>();

  constructor(lvsctl: OwnCommand) {
    this.#lvsctl = lvsctl;
  }

  /** One sentence for each command that has not ended. */
  get running(): string[] {
    return [...this.#running];
  }

  /** @returns the result as a message; the promise never rejects */
  async execute(operation: ClusterOperation): Promise<string> {
    const args = buildCommandArgs(operation);
    const name = (operation.kind === 'maintain' ? ['maintain', ...operation.hosts] : args).join(' ');
    try {
      const folder = mkdtempSync(join(tmpdir(), 'lvsctl-top-'));
      const files = ['stdout', 'stderr'].map((own) => join(folder, own));
      const child = this.#start(args, files);
      const sentence = `lvsctl ${name} goes on as process ${child.pid}, with its output in ${folder}`;
      this.#running.add(sentence);
      const [code] = await once(child, 'exit').finally(() => this.#running.delete(sentence));
      const [stdout = [], stderr = []] = files.map((file) => readFileSync(file, 'utf8').trim().split('\n'));
      const select = (word: string): string[] =>
        stderr.flatMap((line) => line.split(new RegExp(`^(?:[\\d:]+ )?${word}: `))[1] ?? []);
      // Only maintain prints more than this message can hold.
      const isKept = code !== 0 && operation.kind === 'maintain';
      if (!isKept) rmSync(folder, { recursive: true });
      if (code !== 0) {
        const cause = select('error').at(-1) ?? (code === null ? 'it was killed' : stderr.at(-1));
        return `${name}${isKept ? ` failed (output in ${folder})` : ''}: ${cause}`;
      }
      const result =
        operation.kind === 'maintain' ? 'done' : (operation.kind === 'failover' ? stdout[0] : stdout.at(-1)) || 'done';
      return [`${name}: ${result}`, ...select('warning')].join('; warning: ');
    } catch (error) {
      return `cannot run ${name}: ${(error as Error).message}`;
    }
  }

  #start(args: readonly string[], files: readonly string[]): ChildProcess {
    const outputs = files.map((file) => openSync(file, 'w', 0o600));
    const child = spawn(process.execPath, [...this.#lvsctl.args, ...args], {
      detached: true,
      stdio: ['pipe', ...outputs],
    });
    for (const output of outputs) closeSync(output);
    // A write error means that the command has already exited, which its exit code reports.
    child.stdin?.on('error', () => {}).end(this.#lvsctl.input);
    child.unref();
    return child;
  }
}
