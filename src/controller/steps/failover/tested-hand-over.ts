/** A planned failover that returns the role if a notify command fails on the new MASTER. */

import type { Config } from '../../../model/config/config.ts';
import { listNotifySections } from '../../../model/config/sync-group.ts';
import { listCommandsOf, listMasterFailures } from '../../../model/status/notify-commands.ts';
import { formatInstanceNames } from '../../judge/verify/path-finding.ts';
import { getAgent, type HandOverOptions, handOver } from './failover.ts';
import { listHandOverAddresses } from './failover-move.ts';
import type { HandOverResult } from './hand-over-result.ts';
import type { TakeoverVerdict } from './judge-takeover.ts';
import { findLostRole, prepareTakeoverTest, type TakeoverTestOptions, waitForCommands } from './takeover-test.ts';

export interface TestedHandOverOptions extends Omit<HandOverOptions, 'oldAddresses' | 'directorAddresses' | 'test'> {
  readonly config: Config;
  /** Skips the test of the new MASTER. */
  readonly force: boolean;
}

/** @throws HostError, ConnectionFailure */
export async function handOverWithTest(options: TestedHandOverOptions): Promise<HandOverResult> {
  const { config, move, force } = options;
  const test = force ? undefined : await prepareTakeoverTest(toTestOptions(options));
  const keepsLameDuck = force && listNotifySections(config, move.instances).some(({ confirm }) => confirm);
  const result = await handOver({ ...options, ...listHandOverAddresses(config, move), test, keepsLameDuck });
  return result.outcome === 'failed' && result.isUnfit ? returnRole(options, result.message) : result;
}

function toTestOptions(options: TestedHandOverOptions): TakeoverTestOptions {
  const { directors, move } = options;
  return { ...options, old: getAgent(directors, move.from), successor: getAgent(directors, move.to) };
}

/** Clients may be failing, so the return waits for no resync and accepts the loss of new NAT connections. */
async function returnRole(options: TestedHandOverOptions, problem: string): Promise<HandOverResult> {
  const { config, move, directors } = options;
  const { instances, from, to } = move;
  const cause = `the failover of ${formatInstanceNames(instances)} did not work on ${to}: ${problem}`;
  if (findLostRole(await getAgent(directors, to).state(), instances) !== undefined)
    return { outcome: 'failed', message: `${cause}; lvsctl status shows which director is MASTER now` };
  const back = { ...options, move: { ...move, from: to, to: from }, resyncWaitMs: 0, mayLose: async () => true };
  let failsThereToo = false;
  const test = async (): Promise<TakeoverVerdict> => {
    const commands = listCommandsOf(await waitForCommands(toTestOptions(back)), instances);
    failsThereToo = commands.some((own) => listMasterFailures(own).length > 0);
    return { problems: [], warnings: [] };
  };
  const result = await handOver({ ...back, ...listHandOverAddresses(config, back.move), test });
  const remark = failsThereToo ? ', and a notify command has failed there too' : '';
  if (result.outcome === 'done') return { outcome: 'returned', message: `${cause}; ${from} is MASTER again${remark}` };
  const why = result.outcome === 'failed' ? `: ${result.message}` : '';
  return { outcome: 'failed', message: `${cause}; the VIPs could not return to ${from}${why}` };
}
