/** Reads the options of `lvsctl maintain` that need no topology. */

import { parseDuration } from '../../../model/config/duration.ts';
import { findSyntaxError } from '../../jobs/maintain/local-jobs.ts';
import type { MaintenanceOptions } from '../../jobs/maintain/maintenance-options.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { TimeoutAction } from '../../steps/drain/drain-plan.ts';
import { parseSerial } from '../../steps/run/batch-size.ts';
import type { WorkOptions } from './task-from-options.ts';

export interface MaintainOptions extends WorkOptions {
  readonly serial: string;
  readonly maxFail: string;
  readonly minHealthy?: string;
  readonly timeout?: string;
  readonly drainTimeout?: string;
  readonly onDrainTimeout?: TimeoutAction;
  readonly service?: string[];
  readonly again?: boolean;
  readonly force?: boolean;
  readonly check?: boolean;
}

export type MaintainSettings = Pick<
  MaintenanceOptions,
  'serial' | 'maxFail' | 'minHealthyMs' | 'force' | 'timeoutMs' | 'drainTimeoutMs' | 'onDrainTimeout'
>;

/** @throws Failure (bad input) that names every wrong option */
export function parseMaintainOptions(options: MaintainOptions): MaintainSettings {
  const { maxFail, force = false, onDrainTimeout = null, gate, undo, onlyIf } = options;
  const problems: string[] = [];
  const readDuration = (option: string, text: string | undefined, minMs: number): number | null => {
    if (text === undefined) return null;
    const ms = parseDuration(text === '0' ? '0s' : text) ?? -1;
    if (ms < minMs) problems.push(`${option} ${text}: expected a duration such as 30s, 10m or 2h`);
    return ms;
  };
  const serial = parseSerial(options.serial);
  if (serial === null) problems.push(`--serial ${options.serial}: expected 2, 25%, or a sequence such as 1,2,50%`);
  if (!/^\d{1,6}$/.test(maxFail)) problems.push(`--max-fail ${maxFail}: expected a number of hosts`);
  const durations = {
    minHealthyMs: readDuration('--min-healthy', options.minHealthy, 0),
    timeoutMs: readDuration('--timeout', options.timeout, 1),
    drainTimeoutMs: readDuration('--drain-timeout', options.drainTimeout, 1),
  };
  for (const [option, command] of Object.entries({ '--gate': gate, '--undo': undo, '--only-if': onlyIf })) {
    const problem = command === undefined ? null : findCommandProblem(command);
    if (problem !== null) problems.push(`${option}: ${problem}`);
  }
  if (serial === null || problems.length > 0) throw new Failure(EXIT.badInput, problems.join('; '));
  return { ...durations, serial, maxFail: Number(maxFail), force, onDrainTimeout };
}

/** A mistake in `--undo` would otherwise show only after a host has failed. */
function findCommandProblem(command: string): string | null {
  if (command.trim() === '') return 'the command is empty (is a shell variable not set?)';
  if (/^--?[a-z]/.test(command)) return `expected a command, but found the option ${command}`;
  const error = findSyntaxError(command);
  return error === null ? null : `the command is not valid for /bin/sh (${error})`;
}
