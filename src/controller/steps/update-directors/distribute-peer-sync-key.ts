/**
 * Distributes the key that authenticates state sync messages between directors. The key is generated once. It is then
 * copied as a secret from a director that has the key to the directors that lack it. The key is stored only on the
 * directors.
 */
import { randomBytes } from 'node:crypto';
import { formatKeyFile, parseKeyFile } from '../../../model/config/peer-sync-settings.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import { quote } from '../../transport/shell/quote.ts';
import { failHost, type HostRun, type Run, reportActivity } from '../run/run.ts';

/**
 * Returns a copy of `run` that contains the key for state sync between directors, if any director needs this key.
 * Returns null if the key could not be read from a director. The failure is then recorded for that director.
 */
export async function withExchangeKey(run: Run, directors: readonly HostRun[]): Promise<Run | null> {
  const { exchange } = run.shared;
  const isLacking = ({ target, facts }: HostRun): boolean =>
    target.wanted.director?.exchanges === true && facts.agent?.exchangeKey !== exchange?.id;
  const lacking = directors.filter((host) => exchange?.id === null || isLacking(host));
  if (exchange === null || lacking.length === 0) return run;
  const source = directors.find(({ facts }) => exchange.id !== null && facts.agent?.exchangeKey === exchange.id);
  const text = source === undefined ? null : await readExchangeKey(run, source);
  if (text === undefined) return null;
  // If the key file on the source director is corrupt, generate a new key for all directors.
  const key = parseKeyFile(text ?? '', run.shared.digest);
  const file = formatKeyFile(key?.hex ?? randomBytes(32).toString('hex'), run.shared.digest, key?.replacements);
  return {
    ...run,
    shared: { ...run.shared, exchange: { id: file.split('\n')[0] ?? null, file: { secret: file } } },
  };
}

async function readExchangeKey(run: Run, host: HostRun): Promise<string | undefined> {
  reportActivity(run, host, 'reading the peer sync key');
  try {
    const steps = [{ name: 'exchange key', text: `cat ${quote(AGENT_PATHS.exchangeKey)}` }];
    const { steps: done } = await host.connection.runScript(steps, run.signal ? { signal: run.signal } : {});
    return done[0]?.stdout ?? '';
  } catch (error) {
    failHost(run, host, toHostFailure(host.target.wanted.host, error));
    return undefined;
  }
}
