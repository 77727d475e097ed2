/** Tests UDP and ICMP probes against the real kernel, including the ways in which hosts and firewalls reject them. */
import { beforeAll, describe, expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

describe('UDP and ICMP probes', () => {
  let result: Record<string, unknown>;
  beforeAll(async () => {
    result = await runInNamespace('udp-icmp-probes-program.ts');
  });

  it('receive the reply over IPv4 and IPv6', () => {
    expect([result['echo'], result['echo6']]).toEqual(['passed', 'passed']);
    expect(result['wrong']).toBe('10.1.1.1:7 answered 0x3031, expected a response starting with 0x32');
    expect([result['ping'], result['ping6']]).toEqual(['passed', 'passed']);
  });

  it('use the configured source address and port', () => {
    expect(result['from']).toEqual(['passed', '127.0.0.77:4777']);
    expect(result['fromPort']).toEqual(['passed', '4778']);
    expect(result['pingFrom']).toBe('passed');
    expect(result['fromMissingSource']).toMatch(/^10\.1\.1\.1:7 cannot be checked: the source address .*EADDRNOTAVAIL/);
  });

  it('share a source port: in parallel for different targets, in sequence for the same target', () => {
    const refused = expect.stringMatching(/ECONNREFUSED/);
    expect(result['fromShared']).toEqual(['passed', refused, 'passed', 'passed']);
  });

  it('ignore replies from another address', () => {
    expect(result['otherSource']).toBe('10.1.1.1:8 did not answer within 300 ms');
  });

  it('report a closed port, a firewall rejection and an unreachable host', () => {
    expect(result['closed']).toMatch(/^10\.1\.1\.1:1 is not listening on this port .*ECONNREFUSED/);
    expect(result['closed6']).toMatch(/^\[fd01::1\]:1 is not listening on this port .*ECONNREFUSED/);
    expect(result['prohibited']).toMatch(/is unreachable: .* rejected by a firewall \(EHOSTUNREACH\)$/);
    expect(result['prohibited6']).toMatch(/blocked by a route or the firewall on this director \(EACCES\)$/);
    expect(result['hostUnreachable']).toMatch(/is unreachable: .*\(EHOSTUNREACH\)$/);
    expect(result['noRoute']).toMatch(/is unreachable: .*\(EHOSTUNREACH\)$/);
    expect(result['noArpReply']).toMatch(/^10\.2\.2\.99:7 is unreachable: no route, no ARP reply.*EHOSTUNREACH/);
    expect(result['pingRefused']).toMatch(/^127\.0\.0\.66 is unreachable: .*\(EHOSTUNREACH\)$/);
    expect(result['pingNoArpReply']).toMatch(/^10\.2\.2\.98 is unreachable: .*\(EHOSTUNREACH\)$/);
    expect(result['pingNoRoute']).toMatch(/^10\.9\.1\.1 is unreachable: .*\(EHOSTUNREACH\)$/);
  });

  it('fail on a missing reply only if the check expects one', () => {
    expect(result['silent']).toBe('passed');
    expect(result['silentExpected']).toBe('10.1.1.1:1003 did not answer within 300 ms');
    expect(result['pingDropped']).toBe('127.0.0.67 did not answer within 300 ms');
  });

  it('match replies to requests when many run concurrently', () => {
    expect(result['together']).toBe(200);
  });

  it('end when aborted, and leak no file descriptors', () => {
    expect(result['stopped']).toBe('the probe was cancelled');
    expect(result['leftOpen']).toEqual([]);
  });
});
