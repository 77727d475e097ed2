/** Describes a run for the history on the directors. */

import type { LoadedCluster } from '../../load/load-cluster.ts';
import type { Output } from '../../output/output.ts';
import type { HistoryRequest } from '../../steps/run/record-history.ts';
import { getVersion } from '../version.ts';
import { getOperatorId } from './operator-identity-and-prompt.ts';
import type { SelectionOptions } from './shared-options.ts';

/**
 * @param command - the name of the run in the history, such as `apply`
 * @param selection - the options of a run that applies whole hosts; null for a run that applies only some stages
 */
export function createHistoryRequest(
  { config, topologyText }: LoadedCluster,
  command: string,
  selection: SelectionOptions | null,
  output: Output,
): HistoryRequest {
  const { service, limit } = selection ?? {};
  return {
    config,
    topologyText: service === undefined ? topologyText : null,
    who: getOperatorId(),
    command: `${command}${service === undefined ? '' : ` --service ${service}`}${limit === undefined ? '' : ` --limit ${limit}`}`,
    restores: null,
    version: getVersion(),
    coversAllHosts: selection !== null && limit === undefined,
    warn: (message) => output.warn(message),
  };
}
