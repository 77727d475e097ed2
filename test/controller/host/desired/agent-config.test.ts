import { describe, expect, it } from 'vitest';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigForHash,
} from '../../../../src/controller/host/desired/agent-config.ts';
import { loadExampleTopology } from './example-topologies.ts';

describe('agent configuration file', () => {
  it('is JSON with the fields that the agent reads', () => {
    const config = loadExampleTopology('dr');
    const file: unknown = JSON.parse(renderAgentConfigFile(serializeAgentConfig(config, 'lb2'), 'f00d', 7));
    expect(file).toMatchObject({ generation: 7, hash: 'f00d', self: 'lb2', config: { cluster: 'shop' } });
  });

  it('has the same hash regardless of key order', () => {
    const config = loadExampleTopology('dr');
    const reordered = Object.fromEntries(Object.entries(config).reverse()) as unknown as typeof config;
    expect(serializeConfigForHash(reordered)).toBe(serializeConfigForHash(config));
    expect(serializeConfigForHash({ ...config, cluster: 'other' })).not.toBe(serializeConfigForHash(config));
  });

  it('has the same hash after SSH settings or host sysctls change', () => {
    const config = loadExampleTopology('dr');
    const directors = config.directors.map((director) => ({
      ...director,
      ssh: { port: 2222 },
      sysctl: { 'vm.swappiness': '1' },
    }));
    expect(serializeConfigForHash({ ...config, ssh: { user: 'x' }, inventory: '/etc/x', directors })).toBe(
      serializeConfigForHash(config),
    );
  });
});
