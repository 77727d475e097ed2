/**
 * Collects and formats the traffic rates from the kernel's estimator, as in `ipvsadm -Ln --rate`. Rates are not
 * computed from the counters, because the kernel updates the counters only every two seconds. Differences over one
 * second would therefore alternate between zero and twice the real rate. This module does no I/O.
 */
import { formatEndpoint } from '../address.ts';
import type { DestinationState, ServiceState } from './agent-state.ts';

/** The traffic rates of a service or realserver. All values are per second. */
export interface Rates {
  readonly connections: number;
  readonly inPackets: number;
  readonly outPackets: number;
  readonly inBytes: number;
  readonly outBytes: number;
}

export interface RatedService {
  readonly service: ServiceState;
  readonly rates: Rates;
  readonly destinations: readonly { readonly destination: DestinationState; readonly rates: Rates }[];
}

const COUNTERS = ['connections', 'inPackets', 'outPackets', 'inBytes', 'outBytes'] as const;

export function collectRates(services: readonly ServiceState[]): RatedService[] {
  return services.map((service) => {
    const destinations = service.destinations.map((destination) => ({
      destination,
      rates: destination.rates ?? buildRates(() => 0),
    }));
    return { service, rates: sumRates(destinations.map(({ rates }) => rates)), destinations };
  });
}

export function areSameRates(rates: Rates | undefined, other: Rates | undefined): boolean {
  return rates === other || COUNTERS.every((counter) => rates?.[counter] === other?.[counter]);
}

export function sumRates(all: readonly Rates[]): Rates {
  return buildRates((counter) => all.reduce((sum, rates) => sum + rates[counter], 0));
}

function buildRates(of: (counter: (typeof COUNTERS)[number]) => number): Rates {
  const [connections = 0, inPackets = 0, outPackets = 0, inBytes = 0, outBytes = 0] = COUNTERS.map(of);
  return { connections, inPackets, outPackets, inBytes, outBytes };
}

/** Formats the table of traffic rates with the same columns and widths as ipvsadm(8). */
export function formatRates(services: readonly RatedService[]): string {
  const line = (name: string, { connections, inPackets, outPackets, inBytes, outBytes }: Rates): string =>
    `${name.padEnd(33)} ${[connections, inPackets, outPackets, inBytes, outBytes].map((item) => String(item).padStart(8)).join(' ')}`;
  return [
    'Prot LocalAddress:Port                 CPS    InPPS   OutPPS    InBPS   OutBPS',
    '  -> RemoteAddress:Port',
    ...services.flatMap(({ service, rates, destinations }) => [
      line(`${service.protocol.toUpperCase().padEnd(4)} ${formatListener(service)}`, rates),
      ...destinations.map((destination) =>
        line(
          `  -> ${formatEndpoint(destination.destination.address, destination.destination.port)}`,
          destination.rates,
        ),
      ),
    ]),
  ].join('\n');
}

function formatListener({ protocol, mark, address, port }: ServiceState): string {
  return protocol === 'fwm' ? String(mark ?? 0) : formatEndpoint(address, port);
}
