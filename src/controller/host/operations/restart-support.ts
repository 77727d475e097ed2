/** Turns `retry_refused` and `self_drain` on and off on a realserver. managed-files.ts writes and removes their files. */
import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import { DRAIN_UNIT } from '../desired/drain-units.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import { mergeRestartRecords, readDrainSettings, readRetrySettings } from '../desired/restart-settings.ts';
import { listRetryLabels, RETRY_UNIT } from '../desired/retry-script.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';
import { listInstallCommands } from './install-commands.ts';

const RULES = 'rules of retry_refused';

/** It runs while the script still exists. */
export const removeRetryRules: Operation = {
  name: 'former retry rules',
  done: `removed the ${RULES}`,
  decide({ restarts }, { files }) {
    if (readRetrySettings(restarts) || !files[MANAGED_PATHS.retryScript]?.managed) return { nothing: 'none' };
    return {
      changes: [{ sign: '-', what: RULES, why: 'no longer needed' }],
      commands: [runCommand('sh', MANAGED_PATHS.retryScript, 'stop')],
    };
  },
};

export const loadRetryRules: Operation = {
  name: 'retry rules',
  done: `loaded the ${RULES}`,
  decide({ restarts }, { retryRules, shares }, { digest }) {
    const settings = readRetrySettings(restarts);
    if (settings === undefined) return { nothing: 'not needed' };
    // The rules are not read for a topology without the key. Only the removal of its records changes them then.
    const recorded = retryRules ? undefined : readRetrySettings(mergeRestartRecords(shares.map((own) => own.restarts)));
    const labels = retryRules?.labels ?? (recorded ? listRetryLabels(recorded, digest) : []);
    if (listRetryLabels(settings, digest).every((label) => labels.includes(label)))
      return { nothing: 'the rules are present' };
    return {
      changes: [
        labels.length === 0
          ? { sign: '+', what: RULES, why: 'missing' }
          : { sign: '~', what: RULES, why: 'they differ' },
      ],
      commands: [runCommand('sh', MANAGED_PATHS.retryScript, 'start')],
    };
  },
};

export const restartUnitsOperation: Operation = {
  name: 'restart units',
  done: 'started the units of retry_refused and self_drain',
  decide({ restarts }, { units }) {
    const names = [readRetrySettings(restarts) && RETRY_UNIT, readDrainSettings(restarts) && DRAIN_UNIT];
    const wanted = names.filter((name) => name !== undefined);
    const disabled = wanted.filter((name) => !units[name]?.enabled);
    const inactive = wanted.filter((name) => !units[name]?.active);
    return toOperationResult(
      [
        ...disabled.map((name): Change => ({ sign: '+', what: `${name} enabled`, why: 'would not start at boot' })),
        ...inactive.map((name): Change => ({ sign: '+', what: `${name} started`, why: 'not active' })),
      ],
      [
        ...disabled.map((name) => runCommand('systemctl', 'enable', '--quiet', name)),
        // Without this mode, the start would wait for a boot that another unit holds up.
        ...inactive.map((name) => runCommand('systemctl', 'start', '--job-mode=ignore-dependencies', name)),
      ],
      wanted.length === 0 ? 'not needed' : 'enabled and active',
    );
  },
};

export function checkRetrySupport({ host }: DesiredHost, { retryRules, system }: HostFacts): Finding[] {
  if (!retryRules?.isUnable) return [];
  const cause =
    '`retry_refused` needs nftables on Linux 5.4 or later, or iptables with the modules xt_recent and xt_u32';
  const [install] = system.missingPrograms.includes('nft') ? listInstallCommands(['nft'], [], system) : [];
  const exempt = `\`retry_refused: false\` for realserver ${host}`;
  const fix = install ? [`Install nftables, or set ${exempt}:`, install] : `Provide one of them, or set ${exempt}.`;
  return [hostFinding('host.unsupported', cause, fix)];
}
