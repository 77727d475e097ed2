/** Tests the hashing schedulers with known vectors and with properties that any such table must have. */
import { describe, expect, it } from 'vitest';
import { dh, ipv4ToNumber, sh } from './hashing.ts';
import { mh } from './maglev.ts';
import { simulate } from './scheduler.ts';
import { clients, packets, servers } from './servers.ts';
import { sipHash13 } from './siphash.ts';

const CLIENT_COUNT = 4_000;
const plain = { port: false, fallback: false };

function shares(names: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const name of names) counts[name] = (counts[name] ?? 0) + 1 / names.length;
  return counts;
}

describe('SipHash-1-3', () => {
  it('matches the published vector for empty input and the key 00 01 … 0f', () => {
    expect(sipHash13(new Uint8Array(), [0x0706_0504_0302_0100n, 0x0f0e_0d0c_0b0a_0908n])).toBe(0xabac_0158_050f_c4dcn);
  });

  it('depends on each byte and on the length', () => {
    const texts = [
      [0],
      [0, 0],
      [1],
      [0, 0, 0, 0],
      [0, 0, 0, 1],
      new Array<number>(8).fill(0),
      new Array<number>(9).fill(0),
    ];
    expect(new Set(texts.map((bytes) => sipHash13(Uint8Array.from(bytes), [1n, 2n]))).size).toBe(texts.length);
  });
});

it('converts an IPv4 address to a number in network byte order', () => {
  expect(ipv4ToNumber('10.77.1.254')).toBe(0x0a4d_01fe);
});

describe('sh', () => {
  it('multiplies by the golden ratio and takes the upper eight bits', () => {
    // 1 × 0x61c88647 and 2 × 0x61c88647 give buckets 0x61 = 97 and 0xc3 = 195. With two servers, both map to b.
    const from = (source: string) => ({ source, sourcePort: 0, destination: '10.77.1.100' });
    expect(simulate(sh(plain), servers(1, 1), [from('0.0.0.1'), from('0.0.0.2')])).toEqual(['b', 'b']);
    // With three servers, 97 mod 3 = 1 and 195 mod 3 = 0.
    expect(simulate(sh(plain), servers(1, 1, 1), [from('0.0.0.1'), from('0.0.0.2')])).toEqual(['b', 'a']);
    expect(simulate(sh(plain), servers(2, 1), [from('0.0.0.1'), from('0.0.0.2')])).toEqual(['a', 'a']);
  });

  it('hashes the source port only if the port flag is set', () => {
    const packet = { source: '0.0.0.0', sourcePort: 2, destination: '10.77.1.100' };
    expect(simulate(sh({ port: true, fallback: false }), servers(1, 1, 1), [packet])).toEqual(['a']);
    expect(new Set(simulate(sh({ port: true, fallback: false }), servers(1, 1, 1), packets(50))).size).toBe(3);
    expect(new Set(simulate(sh(plain), servers(1, 1, 1), packets(50))).size).toBe(1);
  });
});

describe.each([
  ['sh', sh],
  ['mh', mh],
])('%s', (_name, algorithm) => {
  it('distributes clients by weight', () => {
    const { a = 0, b = 0, c = 0 } = shares(simulate(algorithm(plain), servers(1, 2, 3), clients(CLIENT_COUNT)));
    expect([a * 6, b * 3, c * 2].map((share) => Math.abs(share - 1) < 0.2)).toEqual([true, true, true]);
  });

  it('refuses the clients of a quiesced server or, with fallback, reassigns only those', () => {
    const whole = simulate(algorithm(plain), servers(2, 2, 2), clients(CLIENT_COUNT));
    const quiesced = servers(0, 2, 2).map((server) => ({ ...server, lastWeight: 2 }));
    const refused = simulate(algorithm(plain), quiesced, clients(CLIENT_COUNT));
    const moved = simulate(algorithm({ ...plain, fallback: true }), quiesced, clients(CLIENT_COUNT));
    expect(refused).toContain('refused');
    expect(refused).not.toContain('a');
    expect(moved).not.toContain('refused');
    expect(moved).not.toContain('a');
    expect(moved.filter((name, index) => refused[index] !== 'refused' && refused[index] !== name)).toEqual([]);
    expect(whole).toContain('a');
  });
});

describe('mh', () => {
  it('moves few other clients when a server is removed', () => {
    const before = simulate(mh(plain), servers(1, 1, 1, 1), clients(CLIENT_COUNT));
    const after = simulate(mh(plain), servers(1, 1, 1), clients(CLIENT_COUNT));
    const disturbed = before.filter((name, index) => name !== 'd' && after[index] !== name).length;
    expect(disturbed / CLIENT_COUNT).toBeLessThan(0.05);
  });

  it('scales large weights down, and still gives a small weight one slot per round', () => {
    const { a = 0, b = 0 } = shares(simulate(mh(plain), servers(1, 1000), clients(CLIENT_COUNT)));
    // 1000 has ten bits, so the weights are shifted right by four.
    expect(a).toBeCloseTo(1 / 63, 2);
    expect(a + b).toBeCloseTo(1);
  });

  it('keeps the table unchanged when a server is quiesced', () => {
    const list = servers(3, 1);
    const quiesced = list.map((server, index) => (index === 0 ? { ...server, weight: 0, lastWeight: 3 } : server));
    const whole = simulate(mh(plain), list, clients(CLIENT_COUNT));
    const refused = simulate(mh(plain), quiesced, clients(CLIENT_COUNT));
    expect(refused).toEqual(whole.map((name) => (name === 'a' ? 'refused' : name)));
  });
});

it('dh hashes only the destination, and ignores weights', () => {
  const to = (destination: string) => ({ source: '10.99.0.1', sourcePort: 1, destination });
  expect(simulate(dh, servers(1, 7), [to('0.0.0.1'), to('0.0.0.2'), to('0.0.0.3')])).toEqual(['b', 'b', 'b']);
  expect(simulate(dh, servers(1, 7, 1), [to('0.0.0.1'), to('0.0.0.2')])).toEqual(['b', 'a']);
  expect(new Set(simulate(dh, servers(1, 1, 1), clients(50))).size).toBe(1);
  expect(simulate(dh, servers(0, 0), packets(2))).toEqual(['refused', 'refused']);
});
