import { expect, it } from 'vitest';
import { buildBlockRules } from '../../../src/agent/blocks/block-rules.ts';
import { createBlockedParser, parseClosedConnection } from '../../../src/agent/kernel/expire-closed-connections.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const LISTENERS = new Set(['0A4D0164', '2001:0db8:0000:0000:0000:0000:0000:0064']);
const line = (state: string, virtual = '0A4D0164', protocol = 'TCP'): string =>
  `${protocol.padEnd(3)} 0A4D01C9 9C47 ${virtual} 0050 0A4D0116 0050 ${state.padEnd(11)}     102`;

it('parses closed connections to the given VIPs from /proc/net/ip_vs_conn', () => {
  expect(parseClosedConnection(line('FIN_WAIT'), LISTENERS)).toEqual({
    protocol: 'tcp',
    state: 'FIN_WAIT',
    expiresInSeconds: 102,
    client: '10.77.1.201',
    clientPort: 40_007,
    virtual: '10.77.1.100',
    virtualPort: 80,
    destination: '10.77.1.22',
    destinationPort: 80,
  });
  const six =
    'TCP 2001:0db8:0000:0000:0000:0000:0000:00c9 9C47 2001:0db8:0000:0000:0000:0000:0000:0064 0050 2001:0db8:0000:0000:0000:0000:0000:0016 0050 TIME_WAIT       10';
  expect(parseClosedConnection(six, LISTENERS)).toMatchObject({ client: '2001:db8::c9', destination: '2001:db8::16' });
});

it.each([
  ['an established connection', line('ESTABLISHED')],
  ['another listener', line('FIN_WAIT', '0A4D0165')],
  ['UDP', line('UDP', '0A4D0164', 'UDP')],
  ['the header line', 'Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData'],
  ['empty input', ''],
])('skips %s', (_what, text) => {
  expect(parseClosedConnection(text, LISTENERS)).toBeUndefined();
});

it('selects the connections that a block drops, and no others', () => {
  const { config } = storedConfig(webTopology({ ports: [1] }));
  const parse = createBlockedParser(buildBlockRules(config, ['10.77.1.0/25', '10.77.1.201']));
  const open = line('ESTABLISHED');
  const from = (client: string) => open.replace('0A4D01C9', client);
  expect([open, from('0A4D017F')].map((text) => parse(text)?.client)).toEqual(['10.77.1.201', '10.77.1.127']);
  const [neighbour, outside, director] = [from('0A4D01CA'), from('0A4D0180'), from('0A4D010C')];
  const otherServices = [line('ESTABLISHED', '0A4D0165'), open.replace('0050', '0051')];
  const others = [neighbour, outside, director, ...otherServices, open.replace('9C47', '0000'), ''];
  expect(others.filter(parse)).toEqual([]);
});
