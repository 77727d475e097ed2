import { expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../src/controller/host/desired/compute-desired-state.ts';
import { firewallFact } from '../../../src/controller/host/facts/firewall.ts';
import { listPathWarnings } from '../../../src/controller/judge/plan/path-warnings.ts';
import { findCapture } from '../../../src/model/firewall/captured-traffic.ts';
import { loadExampleTopology } from '../../controller/host/desired/example-topologies.ts';
import { address, freshFacts } from '../../controller/host/operations/host-facts-fixture.ts';
import { messagesOf } from '../../finding-messages.ts';

/** Printed by iptables 1.8.9, after the heading of the fact. iptables-nft prints the same. */
const { natTables } = firewallFact.parse(`table iptables-legacy nat
-P PREROUTING ACCEPT
-P INPUT ACCEPT
-P OUTPUT ACCEPT
-P POSTROUTING ACCEPT
-N DOCKER
-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
-A PREROUTING -s 10.0.0.0/8 -p udp -m multiport --dports 53,5000:5010 -j REDIRECT --to-ports 5353
-A DOCKER -i docker0 -j RETURN
-A DOCKER ! -i docker0 -p tcp -m tcp --dport 80 -j DNAT --to-destination 172.17.0.2:8080
-A DOCKER -d 10.77.1.11/32 ! -i docker0 -p tcp -m tcp --dport 443 -j DNAT --to-destination 172.17.0.2:8443
`);

it.each([
  ['tcp', '10.77.1.100', 80, true],
  ['tcp', '10.77.1.100', 0, false],
  ['udp', '10.77.1.100', 5005, false],
  ['tcp', '10.77.1.100', 443, undefined],
  ['udp', '10.77.1.100', 80, undefined],
  ['tcp', 'fd77:1::100', 80, undefined],
])('a rule takes all %s requests for %s port %i: %s', (protocol, vip, port, isCertain) => {
  expect(findCapture(natTables, { protocol, address: address(vip), port, device: 'eth1' })?.isCertain).toBe(isCertain);
});

it.each(['dr', 'fwmark'])('the plan of %s.yaml names the rule once', (name) => {
  const [wanted] = buildDesiredHosts(loadExampleTopology(name));
  expect(messagesOf(listPathWarnings({ target: { wanted }, facts: freshFacts({ natTables }) }, []))).toEqual([
    expect.stringMatching(
      /^a NAT rule takes the requests for 10\.77\.1\.10\d:80 .*iptables-legacy: -A DOCKER ! -i docker0/,
    ),
  ]);
});
