/**
 * Parses the options of the failover benchmark, such as `--only crash,cut --mode dr --advert 100ms --rate 500 --runs
 * 5`.
 */
import { parseArgs } from 'node:util';
import { parseDurationMs } from '../../../vm-lab/parse-units.ts';
import { type BenchPlan, FAULTS, FULL, MODES, PEERS, QUICK } from './plan.ts';

export const USAGE = `npm run bench -- failover [--full] [--only FAULT,…] [--peer PEER,…] [--mode MODE,…] [--advert 1s,100ms]
    [--rate NEW_CONNECTIONS_PER_SECOND,…] [--runs N] [--busy 1m] [--within 12m] [--json]
  FAULT: ${FAULTS.join(' ')} busy; PEER: ${PEERS.join(' ')}; MODE: ${MODES.join(' ')}`;

/** @throws Error for an unknown option or an invalid value */
export function parseOptions(args: readonly string[]): BenchPlan {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const options = {
    only: text,
    peer: text,
    mode: text,
    advert: text,
    rate: text,
    runs: text,
    busy: text,
    within: text,
  };
  const { values } = parseArgs({ args: [...args], options: { ...options, full: flag, json: flag }, strict: true });
  const base = values.full ? FULL : QUICK;
  const only = parseList(values.only, [...FAULTS, 'busy'], '--only');
  const busySeconds = values.busy === undefined ? base.busySeconds : parseDurationMs(values.busy) / 1000;
  return {
    peers: parseList(values.peer, PEERS, '--peer') ?? base.peers,
    modes: parseList(values.mode, MODES, '--mode') ?? base.modes,
    advertsMs: values.advert?.split(',').map(parseDurationMs) ?? base.advertsMs,
    rates: values.rate?.split(',').map((item) => parseCount(item, '--rate')) ?? base.rates,
    faults: only === undefined ? base.faults : FAULTS.filter((fault) => only.includes(fault)),
    runs: values.runs === undefined ? base.runs : parseCount(values.runs, '--runs'),
    busySeconds: only === undefined || only.includes('busy') ? busySeconds : 0,
    withinMs: values.within === undefined ? base.withinMs : parseDurationMs(values.within),
    json: values.json ?? false,
  };
}

function parseList<Choice extends string>(value: string | undefined, choices: readonly Choice[], option: string) {
  if (value === undefined) return undefined;
  return value.split(',').map((text) => {
    const found = choices.find((choice) => choice === text);
    if (found === undefined) throw new Error(`${option}: expected one or more of ${choices.join(', ')}, not ${text}`);
    return found;
  });
}

function parseCount(text: string, option: string): number {
  const count = Number(text);
  if (!(Number.isInteger(count) && count > 0)) throw new Error(`${option}: expected a positive integer, not ${text}`);
  return count;
}
