/**
 * Runs each tracked script and each script check of a director once, as the agent will. If one fails, keepalived's own
 * command is run as keepalived runs it. That tells a script that the migration would break from one that fails anyway.
 */
import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { Argv } from '../../../model/config/field-schemas.ts';
import { pickRunAs, type RunAs } from '../../../model/config/schema/run-as.ts';
import { listTrackedObjects } from '../../../model/config/vrrp-tracked-objects.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { combineFindings, type Findings } from './findings.ts';
import { buildTrialStep, canRunTrial, parseTrialResult, type TrialResult } from './script-trial.ts';

/** A tracked script if `address` is null. Otherwise, a check of that realserver in the service `name`. */
interface Script extends RunAs {
  readonly name: string;
  readonly address: Address | null;
  readonly run: Argv;
}

interface TimedScript extends Script {
  readonly timeoutMs: number;
  readonly setsWeight: boolean;
}

export interface ScriptVerification {
  readonly config: Config;
  readonly director: string;
  readonly keepalivedScripts: readonly Script[];
  readonly allowsFault: boolean;
  readonly facts: HostFacts;
  readonly connection: Connection;
}

/** @throws ConnectionFailure */
export async function verifyScripts(verification: ScriptVerification): Promise<Findings> {
  const findings: Partial<Findings>[] = [];
  for (const script of listScripts(verification)) findings.push(await verifyScript(verification, script));
  return combineFindings(findings);
}

function listScripts({ config, director }: ScriptVerification): TimedScript[] {
  const trackers = listTrackedObjects(config, director).scripts.map((script) => {
    const { name, run, timeoutMs } = script;
    return { name, address: null, run, timeoutMs, setsWeight: false, ...pickRunAs(script) };
  });
  const checks = config.services.flatMap(({ name, realservers, sorry }) =>
    [...realservers, ...(sorry?.kind === 'host' ? [sorry] : [])].flatMap(({ address, checks: all }) =>
      all
        .filter((check) => check.kind === 'script')
        .map(({ run, timing, setsWeight, ...check }) => {
          return { name, address, run, timeoutMs: timing.timeoutMs, setsWeight, ...pickRunAs(check) };
        }),
    ),
  );
  return [...trackers, ...checks];
}

async function verifyScript(verification: ScriptVerification, script: TimedScript): Promise<Partial<Findings>> {
  const [keyword, subject] =
    script.address === null
      ? ['vrrp_script', `script ${script.name}`]
      : ['MISC_CHECK', `the script check of ${script.address} in ${script.name}`];
  const lose = (description: string) => ({ losses: [{ name: keyword, message: `${subject} ${description}` }] });
  // The preconditions of the plan report such a script.
  if (!canRunTrial(script, verification.facts)) return {};
  const first = await runOnce(verification, script);
  if (first.outcome === 'passed') return {};
  if (first.outcome === 'unknown') return lose(`could not be tried: ${first.problem}`);
  const original = findOriginal(verification.keepalivedScripts, script);
  const { timeoutMs, setsWeight } = script;
  const baseline = original && (await runOnce(verification, { ...original, timeoutMs, setsWeight, unconfined: true }));
  if (baseline?.outcome === 'passed') {
    // The first run may have repaired what the script tests, or may have failed by chance.
    const second = await runOnce(verification, script);
    return second.outcome === 'passed'
      ? {}
      : lose(`passes with keepalived, but fails with lvs-agent: ${first.problem}`);
  }
  const failure = `${subject} fails${baseline?.outcome === 'failed' ? ', as it does with keepalived' : ''}: ${first.problem}`;
  if (verification.allowsFault || !causesFault(verification, script)) return { warnings: [failure] };
  return { problems: [`${failure}; if FAULT is the normal state of this director, pass --allow-fault`] };
}

/** The time for systemd to start the trial, and to kill a script that does not end. */
const TRIAL_MARGIN_MS = 60_000;
/** With `sets_weight`, this exit code and higher ones are weights. */
const FIRST_WEIGHT_EXIT_CODE = 2;

async function runOnce({ connection, facts }: ScriptVerification, script: TimedScript): Promise<TrialResult> {
  const command = { ...script, environment: script.address === null ? {} : { LVS_ADDRESS: script.address } };
  const timeoutMs = script.timeoutMs + TRIAL_MARGIN_MS;
  const { steps } = await connection.runScript([buildTrialStep(command, facts)], { timeoutMs, cutsOutput: true });
  const result = parseTrialResult(command, steps[0] ?? { stdout: '' });
  const isWeight = script.setsWeight && result.outcome === 'failed' && (result.exitCode ?? 0) >= FIRST_WEIGHT_EXIT_CODE;
  return isWeight ? { outcome: 'passed' } : result;
}

/** Finds keepalived's version of a script. After the import, the user may have renamed it or changed its command. */
function findOriginal(all: readonly Script[], script: Script): Script | undefined {
  const candidates = all.filter(({ address }) => address === script.address);
  const named = candidates.filter(({ name }) => name === script.name);
  const isSameCommand = ({ run }: Script): boolean => run.join('\0') === script.run.join('\0');
  return named.find(isSameCommand) ?? named[0] ?? candidates.find(isSameCommand);
}

function causesFault({ config, director }: ScriptVerification, { name, address }: Script): boolean {
  if (address !== null || config.scripts.some((script) => script.name === name && script.reverse)) return false;
  return config.instances.some(
    ({ speakers, track }) =>
      speakers.some((speaker) => speaker.director === director) &&
      track.scripts.some((tracker) => tracker.name === name && tracker.weight === 0 && !tracker.onFail),
  );
}
