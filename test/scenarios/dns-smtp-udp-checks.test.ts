/** Tests DNS, SMTP and UDP checks against real servers, including their failure modes. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { CheckConfig } from '../../src/model/config/health-check.ts';
import { buildCheck } from '../agent/checks/probes/probe-builders.ts';
import { CheckTargetServer, runCheck } from './check-target-server.ts';

describe('dns, against unbound', { tags: ['namespaces', 'unbound'] }, () => {
  const LONG = Array.from({ length: 12 }, (_, index) => `${index}`.padEnd(100, 'x'));
  const buildConfig = (port: number): string => `server:
  interface: 127.0.0.1@${port}
  username: ""
  chroot: ""
  directory: "."
  pidfile: ""
  use-syslog: no
  do-daemonize: no
  module-config: "iterator"
  local-zone: "example." static
  local-data: "example. IN SOA ns1.example. host.example. 7 3600 600 86400 300"
  local-data: "example. IN NS ns1.example."
  local-data: "example. IN MX 10 mail.example."
  local-data: 'example. IN TXT "v=spf1" " -all"'
  local-data: "_sip._tcp.example. IN SRV 1 2 5060 sip.example."
  local-data: "www.example. IN A 192.0.2.1"
  local-data: "www.example. IN A 192.0.2.2"
  local-data: "www.example. IN AAAA 2001:db8::1"
  local-data: "alias.example. IN CNAME www.example."
  local-data-ptr: "192.0.2.1 www.example"
${LONG.map((text) => `  local-data: 'long.example. IN TXT "${text}"'`).join('\n')}
  local-zone: "silent.example." deny
  local-zone: "refused.example." refuse
forward-zone:
  # By default unbound does not query loopback, so this zone returns SERVFAIL.
  name: "broken.example2."
  forward-addr: 127.0.0.1@9
remote-control:
  control-enable: no
`;
  const dns = (name: string, type = 'A', expected: string | null = null, timeoutMs = 5_000): CheckConfig =>
    buildCheck({ kind: 'dns', name, type, expect: expected }, { timeoutMs });
  let server: CheckTargetServer;
  beforeAll(async () => {
    server = await CheckTargetServer.start(
      { command: 'unbound -d -c conf', config: buildConfig },
      async (port) => (await runCheck(dns('example', 'SOA', null, 1_000), port)) === 'passed',
    );
  });
  afterAll(() => server?.stop());

  it.each<[string, string, string | null]>([
    ['www.example', 'A', null],
    ['www.example', 'A', '192.0.2.2'],
    ['WWW.Example.', 'AAAA', '2001:DB8:0::1'],
    ['example', 'NS', 'ns1.example.'],
    ['alias.example', 'CNAME', 'www.example'],
    ['example', 'SOA', 'ns1.example'],
    ['example', 'SOA', '7'],
    ['example', 'MX', '10 mail.example'],
    ['example', 'MX', 'mail.example'],
    ['example', 'TXT', 'v=spf1 -all'],
    ['_sip._tcp.example', 'SRV', 'sip.example'],
    ['1.2.0.192.in-addr.arpa', 'PTR', 'www.example'],
    ['example', 'A', null], // The name exists but has no A record.
    ['long.example', 'TXT', null], // The response is truncated over UDP.
    ['long.example', 'TXT', LONG[11]!], // The complete response is fetched over TCP.
  ])('passes %s %s with %j', async (name, type, expected) => {
    expect(await runCheck(dns(name, type, expected), server.port)).toBe('passed');
  });

  it.each<[string, string, string | null, RegExp]>([
    ['no.example', 'A', null, /^answered NXDOMAIN$/],
    ['refused.example', 'A', null, /^answered REFUSED$/],
    ['broken.example2', 'A', null, /^answered SERVFAIL$/],
    ['silent.example', 'A', null, /^did not answer within 500 ms$/],
    ['www.example', 'A', '192.0.2.9', /^answered A 192\.0\.2\.[12], 192\.0\.2\.[12], expected 192\.0\.2\.9$/],
    ['www.example', 'MX', 'mail.example', /^answered without a record of type MX, expected mail\.example$/],
    ['long.example', 'TXT', 'short', /^answered TXT \d+x+, \d+x+, \d+x+, …, expected short$/],
  ])('fails %s %s with %j', async (name, type, expected, error) => {
    const timeoutMs = name.startsWith('silent') ? 500 : 5_000;
    expect(await runCheck(dns(name, type, expected, timeoutMs), server.port)).toMatch(error);
  });

  it('fails while the server is stopped, and passes after it resumes', async () => {
    server.signal('SIGSTOP');
    try {
      expect(await runCheck(dns('www.example', 'A', null, 300), server.port)).toBe('did not answer within 300 ms');
    } finally {
      server.signal('SIGCONT');
    }
    await expect.poll(() => runCheck(dns('www.example'), server.port), { timeout: 10_000 }).toBe('passed');
  });

  it('fails after the server has exited', async () => {
    await server.stop();
    // The server's sockets close shortly after it is killed.
    const now = () => runCheck(dns('www.example', 'A', null, 300), server.port);
    await expect.poll(now, { timeout: 20_000 }).toMatch(/is not listening on this port/);
  });
});

/** OpenSMTPD switches its processes to other users, which requires root. */
describe('smtp, against OpenSMTPD', { tags: ['hosts'] }, () => {
  const smtp = (helo = 'lb.example', timeoutMs = 10_000): CheckConfig =>
    buildCheck({ kind: 'smtp', helo }, { timeoutMs });
  const sockets: Socket[] = [];
  let server: CheckTargetServer;
  beforeAll(async () => {
    server = await CheckTargetServer.start(
      {
        command: 'smtpd -d -f conf',
        config: (port) => `listen on 127.0.0.1 port ${port}
action "local" mbox
match for local action "local"
`,
      },
      async (port) => (await runCheck(smtp(), port)) === 'passed',
    );
  });
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.destroy();
  });
  afterAll(() => server?.stop());

  it('passes', async () => {
    for (let count = 0; count < 5; count++) expect(await runCheck(smtp(), server.port)).toBe('passed');
  });

  it('fails when the server rejects the HELO name', async () => {
    expect(await runCheck(smtp('<none>'), server.port)).toMatch(/^answered 5\d\d .* to HELO$/);
  });

  it('fails while the server is stopped: the kernel accepts the connection, but no greeting arrives', async () => {
    server.signal('SIGSTOP');
    try {
      expect(await runCheck(smtp('lb.example', 300), server.port)).toBe(
        'did not answer within 300 ms (connected, waiting for the greeting)',
      );
    } finally {
      server.signal('SIGCONT');
    }
    await expect.poll(() => runCheck(smtp(), server.port), { timeout: 20_000 }).toBe('passed');
  });

  it('passes while other clients hold idle connections', async () => {
    for (let count = 0; count < 10; count++) {
      const socket = connect(server.port, '127.0.0.1').on('error', () => {});
      sockets.push(socket);
      await once(socket, 'connect');
    }
    expect(await runCheck(smtp(), server.port)).toBe('passed');
  });

  it('fails after the server has exited', async () => {
    await server.stop();
    await expect
      .poll(() => runCheck(smtp('lb.example', 300), server.port), { timeout: 20_000 })
      .toBe('refused the connection');
  });
});

describe('udp, against an echo server', () => {
  const udp = (expectHex: string | null, timeoutMs = 5_000): CheckConfig =>
    buildCheck({ kind: 'udp', sendHex: '3031', expectHex }, { timeoutMs });

  it('passes on the expected reply, and fails on other bytes, a late reply or a closed port', async () => {
    const echo = createSocket('udp4');
    let delayMs = 0;
    echo.on('message', (bytes, { port, address }) => {
      setTimeout(() => echo.send(bytes, port, address, () => {}), delayMs);
    });
    echo.bind(0, '127.0.0.1');
    await once(echo, 'listening');
    const { port } = echo.address();
    expect(await runCheck(udp(null), port)).toBe('passed');
    expect(await runCheck(udp('30'), port)).toBe('passed');
    expect(await runCheck(udp('31'), port)).toBe('answered 0x3031, expected a response starting with 0x31');
    delayMs = 600;
    expect(await runCheck(udp('30', 200), port)).toBe('did not answer within 200 ms');
    echo.close();
    await once(echo, 'close');
    expect(await runCheck(udp(null), port)).toMatch(/^is not listening on this port/);
  });
});
