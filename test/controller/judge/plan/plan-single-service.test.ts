import { describe, expect, it } from 'vitest';
import {
  renderAgentConfigFile,
  serializeAgentConfig,
  serializeConfigForHash,
} from '../../../../src/controller/host/desired/agent-config.ts';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { mergeSingleService, preserveSysctls } from '../../../../src/controller/judge/plan/plan-single-service.ts';
import { getIntactConfig, parseConfigFile } from '../../../../src/controller/reach/running-config.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { convergedFacts, digest } from '../../host/operations/host-facts-fixture.ts';

const BEFORE = loadExampleTopology('dr');
const [HTTP] = BEFORE.services;
const OTHER = { ...HTTP!, name: 'other', listen: [{ ...HTTP!.listen[0]!, port: 443 }] };

function alone(running: Config, wanted: Config, name: string): Config {
  const config = mergeSingleService(running, wanted, name);
  if ('problem' in config) throw new Error(config.problem);
  return config;
}

describe('applying a single service', () => {
  it('updates that service and ignores all other changes', () => {
    const running = { ...BEFORE, services: [HTTP!, OTHER] };
    const wanted: Config = {
      ...BEFORE,
      instances: [],
      services: [
        { ...OTHER, scheduler: 'rr' },
        { ...HTTP!, scheduler: 'lc' },
      ],
    };
    const config = alone(running, wanted, 'http');
    expect(config.services).toEqual([{ ...HTTP!, scheduler: 'lc' }, OTHER]);
    expect(config.instances).toEqual(running.instances);
  });

  it('adds or removes the service', () => {
    const both = { ...BEFORE, services: [HTTP!, OTHER] };
    expect(alone(BEFORE, both, 'other').services).toEqual([HTTP!, OTHER]);
    expect(alone(both, BEFORE, 'other').services).toEqual([HTTP!]);
  });

  it.each([
    ['missing', BEFORE, 'service missing is neither in the topology nor running on the cluster'],
    ['web', loadExampleTopology('nat'), 'it listens on 10.77.1.101, which is not a VIP of the running cluster yet'],
    ['new', { ...BEFORE, services: [{ ...HTTP!, name: 'new' }] }, 'service http still uses the same address and port'],
  ])('is refused for service %s', (name, wanted, problem) => {
    expect(mergeSingleService(BEFORE, wanted, name)).toEqual({ problem });
  });

  it('parses the running configuration only if it is intact', () => {
    const file = renderAgentConfigFile(serializeAgentConfig(BEFORE, 'lb1'), digest(serializeConfigForHash(BEFORE)), 7);
    const parse = (text: string) => getIntactConfig(parseConfigFile(text), digest);
    expect(serializeConfigForHash(parse(file)!)).toBe(serializeConfigForHash(BEFORE));
    expect(parse(file.replace('wrr', 'wlc'))).toBeNull();
    expect(parse(file.slice(0, 200))).toBeNull();
  });

  it('preserves per-host sysctls, which are not in the agent configuration', () => {
    const wanted = buildDesiredHosts(BEFORE).find(({ host }) => host === 'web1')!;
    const own = { ...wanted, sysctls: { 'net.core.somaxconn': '8192', ...wanted.sysctls } };
    expect(Object.entries(preserveSysctls(wanted, convergedFacts(own)).sysctls)).toEqual(Object.entries(own.sysctls));
    const more = { ...wanted, sysctls: { ...wanted.sysctls, 'net.ipv4.conf.tunl0.rp_filter': '2' } };
    expect(preserveSysctls(more, convergedFacts(own)).sysctls).toEqual({ ...own.sysctls, ...more.sysctls });
  });
});
