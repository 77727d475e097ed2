/** Tests probes that set a firewall mark against the real kernel. */
import { beforeAll, describe, expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

describe('probes with a mark', () => {
  let result: Record<string, unknown>;
  beforeAll(async () => {
    result = await runInNamespace('marked-probes-program.ts');
  });

  it('set the mark on all TCP, UDP and ICMP echo packets', () => {
    expect([result['passed'], result['tcp'], result['ping']]).toEqual(['passed', 'passed', 'passed']);
    expect(result['udp']).toMatch(/ECONNREFUSED/);
    expect(result['wrongMark']).toBe('10.1.1.1:80 did not answer within 300 ms (while connecting)');
  });

  it('handle refused, unanswered, concurrent and large requests', () => {
    expect(result['refused']).toBe('10.1.1.1:82 refused the connection');
    expect(result['silent']).toBe('10.1.1.1:81 did not answer within 300 ms (connected, waiting for the response)');
    expect(result['together']).toBe(200);
    expect(result['large']).toBe('passed');
    expect(result['pattern']).toMatch(/sent a body of 8000000 bytes that could not be matched against .*: /);
  });

  it('use the configured source port, reuse it immediately, and share it between two targets', () => {
    expect(result['port']).toEqual(['passed', '10.1.1.9:61000']);
    expect(result['again']).toEqual(['passed', '10.1.1.9:61000']);
    expect(result['otherListener']).toEqual(['passed', 'passed']);
  });

  it('report a probe that could not be sent', () => {
    expect(result['noSource']).toMatch(/^unsent: 10\.1\.1\.1:80 cannot be checked: the source address .*EADDRNOTAVAIL/);
  });

  it('end when aborted, and leak no file descriptors', () => {
    expect(result['stopped']).toEqual(['the probe was cancelled', 'the probe was cancelled']);
    expect(result['leftOpen']).toBe(0);
  });
});
