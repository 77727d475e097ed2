/**
 * The compact form of an agent's state, `GET /v1/state?form=compact`. It has the same content, but a check result that
 * services share appears once, and a destination is a list of numbers. A large table then takes a tenth of the bytes.
 * parse-state.ts reads this form.
 */
import type { AgentState, CheckState, DestinationState, ServiceState } from './agent-state.ts';

export type Endpoint = Pick<DestinationState, 'name' | 'address' | 'forward'>;

export interface CompactState extends Omit<AgentState, 'ipvs' | 'checks'> {
  readonly form: 'compact';
  readonly endpoints: readonly Endpoint[];
  readonly ipvs: Omit<AgentState['ipvs'], 'services'> & {
    /** Each destination is a result of {@link listNumbers}. */
    readonly services: readonly (Omit<ServiceState, 'destinations'> & { readonly destinations: number[][] })[];
  };
  /** The distinct check results. Their `service` is that of their first use. */
  readonly results: readonly CheckState[];
  /** The name of a service, and indexes into `results`. */
  readonly checks: readonly (readonly [string, readonly number[]])[];
}

export function compactState(state: AgentState): CompactState {
  const endpoints = new DistinctItems<Endpoint>(
    (a, b) => a.name === b.name && a.address === b.address && a.forward === b.forward,
  );
  const services = state.ipvs.services.map((service) => ({
    ...service,
    destinations: service.destinations.map((own) => listNumbers(endpoints.add(own.address, own), own)),
  }));
  const results = new DistinctItems<CheckState>(isSameResult);
  const checks: [string, number[]][] = [];
  for (const check of state.checks) {
    if (checks.at(-1)?.[0] !== check.service) checks.push([check.service, []]);
    checks.at(-1)?.[1].push(results.add(check.check, check));
  }
  return {
    ...state,
    ipvs: { ...state.ipvs, services },
    checks,
    form: 'compact',
    endpoints: endpoints.items.map(({ name, address, forward }) => ({ name, address, forward })),
    results: results.items,
  };
}

/** Lists the index into `endpoints` and the numbers of a destination, without trailing zeros. */
function listNumbers(endpoint: number, destination: DestinationState): number[] {
  const { port, weight, active, inactive, persistent, connections, rates } = destination;
  const numbers = [endpoint, port, weight, active, inactive, persistent, connections];
  numbers.push(destination.inPackets, destination.outPackets, destination.inBytes, destination.outBytes);
  if (rates) numbers.push(rates.connections, rates.inPackets, rates.outPackets, rates.inBytes, rates.outBytes);
  while (numbers.at(-1) === 0) numbers.pop();
  return numbers;
}

function isSameResult(left: CheckState, right: CheckState): boolean {
  let key: keyof CheckState;
  for (key in left) if (left[key] !== right[key] && key !== 'service') return false;
  for (key in right) if (left[key] === undefined && right[key] !== undefined) return false;
  return true;
}

/** How many earlier items an item is compared with. A missed match only makes the response longer. */
const MAX_CANDIDATES = 16;

class DistinctItems<Item> {
  readonly items: Item[] = [];
  readonly #indexes = new Map<string, number[]>();
  readonly #isSame: (left: Item, right: Item) => boolean;

  constructor(isSame: (left: Item, right: Item) => boolean) {
    this.#isSame = isSame;
  }

  /**
   * Returns the index of an equal item, or of the added one.
   * @param key - a text that equal items have in common
   */
  add(key: string, item: Item): number {
    const candidates = this.#indexes.get(key) ?? [];
    for (const index of candidates) if (this.#isSame(this.items[index] as Item, item)) return index;
    this.#indexes.set(key, [this.items.length, ...candidates.slice(0, MAX_CANDIDATES - 1)]);
    return this.items.push(item) - 1;
  }
}
