/**
 * The key that the directors of a cluster share: made here once, and from then on the one that most of them have. It travels as
 * a secret, from one director to those that lack it, and is kept nowhere else.
 */
import { randomBytes } from 'node:crypto';
import { formatKeyFile, parseKeyFile } from '../../../model/config/peer-sync.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import { quote } from '../../transport/shell/quote.ts';
import { toHostFailure } from '../failure.ts';
import type { HostSnapshot } from '../hosts.ts';
import type { ClusterContext } from '../plan/plan.ts';
import { failHost, type HostRun, type Run, reportActivity } from './run.ts';

/** A key as operations know it: while planning, by its fingerprint only. */
export type ExchangeKey = ClusterContext['exchange'];

/**
 * Which key all directors shall have; where none has one it is made, but only when all of them can be given it.
 * @param directors how many the topology has, whoever was asked
 */
export function chooseExchangeKey(snapshots: readonly HostSnapshot[], directors: number): ExchangeKey {
  const read = snapshots.flatMap((reading) =>
    'facts' in reading && reading.facts.agent !== null ? [reading.facts.agent] : [],
  );
  const ids = read.flatMap(({ exchangeKey }) => exchangeKey ?? []);
  const count = (id: string): number => ids.filter((candidate) => candidate === id).length;
  const id = ids.reduce<string | null>(
    (best, item) => (best !== null && count(best) >= count(item) ? best : item),
    null,
  );
  return id === null && read.length < directors ? null : { id, file: null };
}

/** The run with the key itself, if any director is to get one; null: it could not be had, and the director says why. */
export async function withExchangeKey(run: Run, directors: readonly HostRun[]): Promise<Run | null> {
  const { exchange } = run.shared;
  const isLacking = ({ target, facts }: HostRun): boolean =>
    target.wanted.director?.exchanges === true && facts.agent?.exchangeKey !== exchange?.id;
  const lacking = directors.filter((host) => exchange?.id === null || isLacking(host));
  if (exchange === null || lacking.length === 0) return run;
  const source = directors.find(({ facts }) => exchange.id !== null && facts.agent?.exchangeKey === exchange.id);
  const text = source === undefined ? null : await readExchangeKey(run, source);
  if (text === undefined) return null;
  // One that is damaged on the director that has it is replaced everywhere.
  const hex = parseKeyFile(text ?? '', run.shared.digest)?.hex ?? randomBytes(32).toString('hex');
  const file = formatKeyFile(hex, run.shared.digest);
  return {
    ...run,
    shared: { ...run.shared, exchange: { id: file.split('\n')[0] ?? null, file: { secret: file } } },
  };
}

async function readExchangeKey(run: Run, host: HostRun): Promise<string | undefined> {
  reportActivity(run, host, 'reading the exchange key');
  try {
    const steps = [{ name: 'exchange key', text: `cat ${quote(AGENT_PATHS.exchangeKey)}` }];
    const { steps: done } = await host.connection.runScript(steps, run.signal ? { signal: run.signal } : {});
    return done[0]?.stdout ?? '';
  } catch (error) {
    failHost(run, host, toHostFailure(host.target.wanted.host, error));
    return undefined;
  }
}
