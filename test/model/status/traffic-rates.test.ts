import { expect, it } from 'vitest';
import type { DestinationState, ServiceState } from '../../../src/model/status/agent-state.ts';
import { collectRates, formatRates } from '../../../src/model/status/traffic-rates.ts';

const destination = (address: string, connections: number, inBytes: number): DestinationState => ({
  name: null,
  address,
  port: 80,
  forward: 'dr',
  weight: 1,
  active: 0,
  inactive: 0,
  persistent: 0,
  connections: 900,
  inPackets: 900,
  outPackets: 900,
  inBytes: 900,
  outBytes: 900,
  ...(connections > 0 && { rates: { connections, inPackets: 0, outPackets: 0, inBytes, outBytes: 0 } }),
});
const service = (...destinations: DestinationState[]): ServiceState => ({
  name: 'http',
  protocol: 'tcp',
  address: '10.77.1.100',
  port: 80,
  mark: null,
  scheduler: 'wlc',
  flags: [],
  persistenceMs: 0,
  destinations,
});

it("formats the kernel's rates and their sum in the columns of ipvsadm", () => {
  const http = service(
    destination('10.77.1.21', 25, 2_000),
    destination('10.77.1.22', 5, 200),
    destination('10.77.1.23', 0, 0),
  );
  expect(formatRates(collectRates([http]))).toBe(
    `
Prot LocalAddress:Port                 CPS    InPPS   OutPPS    InBPS   OutBPS
  -> RemoteAddress:Port
TCP  10.77.1.100:80                     30        0        0     2200        0
  -> 10.77.1.21:80                      25        0        0     2000        0
  -> 10.77.1.22:80                       5        0        0      200        0
  -> 10.77.1.23:80                       0        0        0        0        0`.trimStart(),
  );
});
