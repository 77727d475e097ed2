/** Tests TCP probes against the real kernel, including the ways in which hosts reject them. */
import { beforeAll, describe, expect, it } from 'vitest';
import { runInNamespace } from './kernel/namespace.ts';

describe('TCP probes', () => {
  let result: Record<string, unknown>;
  beforeAll(async () => {
    result = await runInNamespace('tcp-probes-program.ts');
  });

  it('pass when the connection is accepted, over IPv4 and IPv6, and concurrently', () => {
    expect(result['accepted']).toEqual(['passed', 'passed', 'passed']);
    expect(result['together']).toBe(500);
  });

  it('report a closed port, a missing route and a timeout', () => {
    expect(result['closed']).toEqual(['10.1.1.1:1 refused the connection', '[fd01::1]:1 refused the connection']);
    expect(result['noRoute']).toMatch(/^10\.9\.1\.1:80 is unreachable: .*\(EHOSTUNREACH\)$/);
    expect(result['silent']).toBe('10.2.2.99:80 did not answer within 200 ms (while connecting)');
  });

  it('use the configured source address and port', () => {
    const timedOut = '10.1.1.3:80 did not answer within 200 ms (while connecting)';
    expect(result['from']).toEqual(['passed', 'passed', timedOut]);
    expect(result['fromMissingSource']).toMatch(
      /^10\.1\.1\.1:80 cannot be checked: the source address .*EADDRNOTAVAIL/,
    );
  });

  it('close with a reset, leave no socket in TIME_WAIT, and leak no file descriptors', () => {
    expect(result['ends']).toEqual(['ECONNRESET']);
    expect(result['timeWaits']).toBe(0);
    expect(result['stopped']).toBe('the probe was cancelled');
    expect(result['leftOpen']).toEqual([]);
  });
});
