/** What the checks of one director say of its realservers, by service and name. Pure. */

import type { AgentState, CheckState, OverrideState, ServiceState } from '../../../model/status/agent-state.ts';
import { drainOf } from '../../../model/status/drain.ts';
import type { Signs, Tone } from '../layout/theme.ts';

const KEY = '\u0000';
const books = new WeakMap<readonly CheckState[], ReadonlyMap<string, readonly CheckState[]>>();

/** Made once for each list of checks. */
export function checksOf(
  { checks }: AgentState,
  service: string | null,
  realserver: string | null,
): readonly CheckState[] {
  let book = books.get(checks);
  if (book === undefined) {
    book = Map.groupBy(checks, (one) => `${one.service}${KEY}${one.realserver}`);
    books.set(checks, book);
  }
  return book.get(`${service}${KEY}${realserver}`) ?? [];
}

export interface Health {
  readonly word: string;
  readonly tone: Tone;
}

/** A word and a sign; what an operator has said goes before what checks say. */
export function healthOf(
  state: AgentState | null,
  { service, realserver }: { readonly service: string | null; readonly realserver: string | null },
  sign: Signs,
): Health {
  if (state === null || realserver === null) return { word: '', tone: 'plain' };
  const checks = checksOf(state, service, realserver);
  const failed = checks.find(({ verdict }) => verdict === 'down');
  const down: Health = { word: `${sign.fault} down`, tone: 'bad' };
  const drained = drainIn(state, service, realserver);
  if (drained !== undefined)
    return { word: failed ? `${down.word}, drained` : 'drained', tone: failed ? 'bad' : 'attention' };
  if (failed !== undefined) return down;
  if (checks.length === 0) return { word: '', tone: 'dim' };
  if (checks.some(({ verdict }) => verdict === 'unknown'))
    return { word: `${sign.unknown} unknown`, tone: 'attention' };
  return { word: `${sign.master} up`, tone: 'good' };
}

/** `2 of 3 up`: of those of its realservers that are checked or drained. */
export function serviceHealth(state: AgentState | null, { name, destinations }: ServiceState, sign: Signs): Health {
  const all = destinations
    .map((one) => healthOf(state, { service: name, realserver: one.name }, sign))
    .filter(({ word }) => word !== '');
  if (all.length === 0) return { word: '', tone: 'plain' };
  const up = all.filter(({ tone }) => tone === 'good').length;
  return { word: `${up} of ${all.length} up`, tone: up === all.length ? 'dim' : up === 0 ? 'bad' : 'attention' };
}

/** `? up?`: what a director said that is not heard any more. */
export function doubted(health: Health, sign: Signs): Health {
  if (health.word === '') return health;
  const words = health.word.split(' ').filter((word) => ![sign.master, sign.fault, sign.unknown].includes(word));
  return { word: `${sign.unknown} ${words.join(' ')}?`, tone: 'attention' };
}

export function drainIn(
  state: AgentState,
  service: string | null,
  realserver: string | null,
): OverrideState | undefined {
  if (state.overrides.length === 0 || service === null || realserver === null) return undefined;
  return drainOf(state, realserver, service);
}
