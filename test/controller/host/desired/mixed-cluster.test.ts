/** What agents are told while some directors still run keepalived. */
import { describe, expect, it } from 'vitest';
import { buildMixedConfig, listMixedConfigs } from '../../../../src/controller/host/desired/mixed-cluster.ts';
import { loadExampleTopology } from './example-topologies.ts';

const dr = loadExampleTopology('dr');

describe('a mixed cluster', () => {
  it('has a director with keepalived as a foreign speaker, at the address that it speaks from', () => {
    const { instances, directors } = buildMixedConfig(dr, ['lb1']);
    expect(instances[0]?.speakers.map(({ director }) => director)).toEqual(['lb2']);
    expect(instances[0]?.foreignPeers).toEqual(['10.77.1.11']);
    // Connection sync goes on between the two.
    expect(directors).toBe(dr.directors);
  });

  it('is the topology where all are one thing', () => {
    expect(buildMixedConfig(dr, [])).toBe(dr);
    expect(buildMixedConfig(dr, ['lb1', 'lb2'])).toBe(dr);
  });

  it('of one agent is one of few: with each set of the others', () => {
    expect(listMixedConfigs(dr, 'lb2')).toEqual([dr, buildMixedConfig(dr, ['lb1'])]);
    const names = Array.from({ length: 12 }, (_, number) => `x${number}`);
    const many = { ...dr, directors: names.map((name) => ({ ...dr.directors[0]!, name })) };
    expect(listMixedConfigs(many, 'x0').length).toBe(64);
  });
});
