/** Runs a single host module in a local sh process, the same way as the engine does on a host. */
import { spawnSync } from 'node:child_process';
import type { HostModule } from '../../../src/controller/playbook/definition/module.ts';
import type { ModuleResult } from '../../../src/controller/playbook/definition/module-result.ts';
import { buildTaskStep, FUNCTIONS_STEP } from '../../../src/controller/playbook/host-scripts/wrap-task-script.ts';
import { createLocalFileFinder } from '../../../src/controller/playbook/local-files.ts';
import { MODULES_BY_NAME } from '../../../src/controller/playbook/modules/module-registry.ts';
import { PRELUDE } from '../../../src/controller/transport/shell/prelude.ts';
import { renderScript } from '../../../src/controller/transport/shell/render-script.ts';
import { Transcript } from '../../../src/controller/transport/shell/script-output-collector.ts';

const NONCE = '0'.repeat(32);

export interface RunModuleOptions {
  readonly check?: boolean;
  readonly shell?: readonly string[];
  readonly environment?: Record<string, string>;
}

/** @param args must already have the types that the module declares; only defaults are filled in here */
export function runModule(name: string, args: Record<string, unknown>, options: RunModuleOptions = {}): ModuleResult {
  const { check = false, environment = {}, shell: [shell = 'sh', ...flags] = ['sh'] } = options;
  const module = MODULES_BY_NAME.get(name) as HostModule;
  const defaults = Object.entries(module.arguments).map(([key, argument]) => [key, argument.default]);
  const values = { ...Object.fromEntries(defaults), ...args } as never;
  const context = { check, diff: true, file, evaluate: () => null, render: (text: string) => text, extraArguments: {} };
  const text = module.step(values, context);
  if (typeof text === 'string') return { changed: false, failed: true, msg: text };
  const steps = [FUNCTIONS_STEP, buildTaskStep(text, { name, check, diff: true, environment, user: null })];
  const input = PRELUDE + renderScript(steps, NONCE);
  const { stdout, stderr } = spawnSync(shell, flags, { input });
  const transcript = new Transcript(steps, NONCE);
  transcript.push('stdout', stdout);
  transcript.push('stderr', stderr);
  const output = transcript.result().steps[1];
  if (output === undefined) throw new Error(`the step did not run: ${stderr}`);
  return module.result(output, values, context);
}

function file(path: string) {
  return createLocalFileFinder('/play.yml')(path, []);
}
