/** Tests the schedulers that rotate or count connections. The expected sequences are derived from their definitions. */
import { describe, expect, it } from 'vitest';
import { lc, nq, sed, wlc } from './least-connection.ts';
import { lblc, lblcr } from './locality.ts';
import { fo, ovf } from './priority.ts';
import { rr, wrr } from './round-robin.ts';
import { type Algorithm, type Server, simulate } from './scheduler.ts';
import { packets, servers } from './servers.ts';

function sequence<Memory>(algorithm: Algorithm<Memory>, list: readonly Server[], count: number): string {
  return simulate(algorithm, list, packets(count))
    .map((name) => (name === 'refused' ? '-' : name))
    .join('');
}

const withServer = (list: readonly Server[], index: number, overrides: Partial<Server>): Server[] =>
  list.map((server, at) => (at === index ? { ...server, ...overrides } : server));

describe('round-robin schedulers', () => {
  it('rr rotates, and skips quiesced and overloaded servers', () => {
    expect(sequence(rr, servers(1, 1, 1), 7)).toBe('abcabca');
    expect(sequence(rr, servers(5, 0, 1), 4)).toBe('acac');
    expect(sequence(rr, withServer(servers(1, 1, 1), 0, { isOverloaded: true }), 4)).toBe('bcbc');
    expect(sequence(rr, servers(0, 0), 2)).toBe('--');
  });

  it('wrr distributes by weight, starting with the highest weight', () => {
    // Levels 4, 3, 2, 1.
    expect(sequence(wrr, servers(4, 3, 2), 18)).toBe('aababcabcaababcabc');
    // Levels 3, 1, because the greatest common divisor is 2.
    expect(sequence(wrr, servers(4, 2), 6)).toBe('aabaab');
    expect(sequence(wrr, servers(2, 0, 1), 6)).toBe('aacaac');
    expect(sequence(wrr, servers(0, 0), 2)).toBe('--');
    expect(sequence(wrr, withServer(servers(1, 3), 1, { isOverloaded: true }), 3)).toBe('aaa');
  });
});

describe('least-connection schedulers', () => {
  it('lc balances connections and ignores weights', () => {
    expect(sequence(lc, servers(1, 5, 1), 7)).toBe('abcabca');
    expect(sequence(lc, withServer(servers(1, 1), 0, { inactive: 255 }), 3)).toBe('bab');
    expect(sequence(lc, withServer(servers(1, 1), 0, { inactive: 257 }), 3)).toBe('bba');
  });

  it('wlc balances connections by weight, and breaks ties by list order', () => {
    expect(sequence(wlc, servers(1, 2, 3), 6)).toBe('abccbc');
    expect(sequence(wlc, servers(0, 2, 1), 3)).toBe('bcb');
  });

  it('sed includes the new connection in the count', () => {
    expect(sequence(sed, servers(1, 2, 4), 7)).toBe('cbccabc');
  });

  it('nq prefers an idle server', () => {
    expect(sequence(nq, servers(1, 2, 4), 7)).toBe('abcccbc');
  });
});

describe('priority schedulers', () => {
  it('fo selects the highest weight', () => {
    expect(sequence(fo, servers(1, 3, 2), 3)).toBe('bbb');
    expect(sequence(fo, withServer(servers(1, 3, 2), 1, { isOverloaded: true }), 2)).toBe('cc');
  });

  it('ovf overflows to the next server when active connections exceed the weight', () => {
    expect(sequence(ovf, servers(1, 3, 2), 11)).toBe('bbbbcccaa--');
  });
});

describe('locality-based schedulers', () => {
  it('lblc keeps a server until it is overloaded and another is less than half loaded', () => {
    // Five connections exceed weight 4. The last server keeps the rest, because no other is below half its weight.
    expect(sequence(lblc, servers(4, 4, 4), 16)).toBe('aaaaabbbbbcccccc');
    // With weight 1 and one connection, no server is less than half loaded.
    expect(sequence(lblc, withServer(servers(1, 1), 1, { active: 1 }), 4)).toBe('aaaa');
  });

  it('lblcr adds a server to the set, and balances within the set', () => {
    expect(sequence(lblcr, servers(4, 4, 4), 9)).toBe('aaaaabbbb');
    expect(sequence(lblcr, servers(4, 4, 4), 16)).toBe('aaaaabbbbbcccccc');
    // b has fewer connections than a, so the set starts with b.
    const fewer = withServer(withServer(servers(4, 4), 0, { active: 5 }), 1, { active: 1 });
    expect(sequence(lblcr, fewer, 5)).toBe('bbbbb');
  });

  it('lblc schedules each destination address separately', () => {
    const first = packets(3);
    const other = packets(2).map((packet) => ({ ...packet, destination: '10.77.1.110' }));
    expect(simulate(lblc, servers(4, 4), [...first, ...other]).join('')).toBe('aaabb');
  });
});
