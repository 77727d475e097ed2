/** Tests the agent configuration while some directors still run keepalived. */
import { describe, expect, it } from 'vitest';
import { buildMixedConfig, listMixedConfigs } from '../../../../src/controller/host/desired/keepalived-peer-config.ts';
import { loadExampleTopology } from './example-topologies.ts';

const dr = loadExampleTopology('dr');

describe('a mixed cluster', () => {
  it('treats a keepalived director as a foreign peer at its VRRP source address', () => {
    const { instances, directors } = buildMixedConfig(dr, ['lb1']);
    expect(instances[0]?.speakers.map(({ director }) => director)).toEqual(['lb2']);
    expect(instances[0]?.foreignPeers).toEqual(['10.77.1.11']);
    // The director list is unchanged, so connection sync continues.
    expect(directors).toBe(dr.directors);
  });

  it('leaves the configuration unchanged if no director or every director runs keepalived', () => {
    expect(buildMixedConfig(dr, [])).toBe(dr);
    expect(buildMixedConfig(dr, ['lb1', 'lb2'])).toBe(dr);
  });

  it('lists one configuration per subset of the other directors, up to 64', () => {
    expect(listMixedConfigs(dr, 'lb2')).toEqual([dr, buildMixedConfig(dr, ['lb1'])]);
    const names = Array.from({ length: 12 }, (_, number) => `x${number}`);
    const many = { ...dr, directors: names.map((name) => ({ ...dr.directors[0]!, name })) };
    expect(listMixedConfigs(many, 'x0').length).toBe(64);
  });
});
