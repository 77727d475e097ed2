import { expect, it } from 'vitest';
import {
  parseBfdNeighbours,
  parseBgpProtocols,
  parseHostRoutes,
  parseReply,
} from '../../../src/agent/wire/bird-replies.ts';

const PROTOCOLS = `2002-Name       Proto      Table      State  Since         Info
1002-lvs_lease  Direct     ---        up     23:22:43.120  
 bgp_router BGP        ---        up     23:22:45.003  Established   
 bgp_rack-2.a BGP        ---        start  2026-12-01    Active        Socket: Connection refused
 bgp_off    BGP        ---        down   23:22:45.003  
0000 
`;

it('waits for the last line of a reply', () => {
  for (let length = 0; length < PROTOCOLS.length; length += 1)
    expect(parseReply(PROTOCOLS.slice(0, length))).toBeUndefined();
});

it('reads the BGP protocols with a time or a date', () => {
  expect(Object.fromEntries(parseBgpProtocols(parseReply(PROTOCOLS)))).toEqual({
    bgp_router: 'Established',
    'bgp_rack-2.a': 'Active Socket: Connection refused',
    bgp_off: 'down',
  });
});

it('reads the BFD neighbours that are up', () => {
  const reply = parseReply(`1020-lvs_bfd:
 IP address                Interface  State      Since         Interval  Timeout
 10.77.1.254               eth1       Up         23:22:45.120    0.300    0.900
 fd77:1::254               eth1       Down       23:22:45.120    1.000    0.000
0000 
`);
  expect(parseBfdNeighbours(reply)).toEqual(['10.77.1.254']);
});

it('does not take a last-resort route for a lease', () => {
  const reply = parseReply(`1007-Table master4:
 10.77.9.100/32       unicast [lvs_lease 23:22:50.001] * (240)
 \tdev lvs0
 10.77.9.101/32       unicast [lvs_last_resort 23:22:50.001] * (230)
 \tdev lvs1
0000 
`);
  expect(parseHostRoutes(reply, 'lvs_lease')).toEqual(['10.77.9.100']);
});
