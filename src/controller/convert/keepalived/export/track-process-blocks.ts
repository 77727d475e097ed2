/** Exports the process trackers of an instance as `vrrp_track_process` blocks. */

import type { VrrpProcessConfig } from '../../../../model/config/schema/vrrp-tracked-process.ts';
import type { InstanceConfig } from '../../../../model/config/vrrp-instance.ts';
import { convertScriptWeight } from '../script-weight.ts';
import { type ConfNode, formatSeconds, includeIf, isQuotable, quoteWord } from './conf-syntax.ts';
import type { UnsupportedSettings } from './unsupported-settings.ts';

/** Returns the blocks, keyed by the name that the instance's `track_process` block lists. */
export function buildProcessBlocks(
  { name: instance, track }: InstanceConfig,
  unsupported: UnsupportedSettings,
): Map<string, ConfNode> {
  const entries = (track.processes ?? []).flatMap((process, index): [string, ConfNode][] => {
    const name = `${instance}-process-${index + 1}`;
    const [command] = formatProcessLine(process, `vrrp.${instance}.track.processes[${index}]`, unsupported);
    return command === undefined
      ? []
      : [[name, [`vrrp_track_process ${name}`, [command, ...buildSettingLines(process)]]]];
  });
  return new Map(entries);
}

function formatProcessLine(
  { name, args = [], quorum, quorumMax }: VrrpProcessConfig,
  path: string,
  unsupported: UnsupportedSettings,
): string[] {
  const words = [name, ...args];
  if (quorum === 0 && quorumMax !== 0)
    unsupported.add(path, 'not exported, because keepalived accepts `quorum: 0` only with `quorum_max: 0`');
  else if (!words.every(isQuotable))
    unsupported.add(
      path,
      'not exported, because `process` cannot contain an empty word, a double quote, a control character, `$_` or a final backslash',
    );
  else return unsupported.formatLine('process', words.map(quoteWord).join(' '), path);
  return [];
}

const PARAM_MATCHES = { leading: 'param_match partial', prefix: 'param_match initial' } as const;

function buildSettingLines(process: VrrpProcessConfig): readonly ConfNode[] {
  const { fullCommand, args, argsMatch, quorum, quorumMax, delayMs, forkDelayMs, weight, reverse } = process;
  return [
    ...includeIf(fullCommand === true && args === undefined, 'full_command'),
    ...includeIf(args?.length === 0, 'param_match'),
    ...(argsMatch === undefined ? [] : [PARAM_MATCHES[argsMatch]]),
    ...includeIf(quorum > 1, `quorum ${quorum}`),
    ...includeIf(quorumMax !== undefined, `quorum_max ${quorumMax}`),
    ...includeIf(delayMs > 0, `terminate_delay ${formatSeconds(delayMs)}`),
    ...includeIf(forkDelayMs > 0, `fork_delay ${formatSeconds(forkDelayMs)}`),
    `weight ${convertScriptWeight(weight, reverse)}${reverse ? ' reverse' : ''}`,
  ];
}
