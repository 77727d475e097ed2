/** Tests the commands that add and remove realserver tunnels. */

import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { type DesiredHost, EMPTY_REALSERVER_NETWORK } from '../../../../src/controller/host/desired/desired-host.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import { planHostChanges } from '../../../../src/controller/host/operations/host-changes.ts';
import { checkKernelVersion } from '../../../../src/controller/host/operations/preconditions.ts';
import { buildAddOnlyState } from '../../../../src/controller/host/operations/realserver-update-phases.ts';
import { addTunnels, removesTunnel, removeTunnels } from '../../../../src/controller/host/operations/tunnels.ts';
import { renderForDisplay } from '../../../../src/controller/transport/shell/render-command.ts';
import type { ServiceConfig } from '../../../../src/model/config/virtual-service.ts';
import { messagesOf } from '../../../finding-messages.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { address, CONTEXT, convergedFacts, freshFacts } from './host-facts-fixture.ts';

const web1 = (tunnel: ServiceConfig['tunnel']): DesiredHost => {
  const config = loadExampleTopology('tun');
  const services = config.services.map((service) => ({ ...service, tunnel }));
  return buildDesiredHosts({ ...config, services }).find(({ host }) => host === 'web1')!;
};
const ipip = web1({ type: 'ipip', port: 6080, checksum: true });
const gue = web1({ type: 'gue', port: 6080, checksum: true });
const gre = web1({ type: 'gre', port: 6080, checksum: true });
const greWithoutChecksum = web1({ type: 'gre', port: 6080, checksum: false });
const nothing: DesiredHost = { ...ipip, sysctls: {}, placed: EMPTY_REALSERVER_NETWORK };

function commands(desired: DesiredHost, facts: HostFacts): string[] {
  const { steps } = planHostChanges(desired, facts, CONTEXT);
  const rendered = steps.flatMap((step) => ('commands' in step ? step.commands.map(renderForDisplay) : []));
  return rendered.filter((line) => /^(ip|sysctl|modprobe) /.test(line));
}

function planOperation(operation: typeof addTunnels, desired: DesiredHost, facts: HostFacts) {
  const outcome = operation.decide(desired, facts, CONTEXT);
  return 'nothing' in outcome ? outcome.nothing : outcome.commands.map(renderForDisplay);
}

describe('tunnels', () => {
  it('are created after their modules, and before their sysctls and VIPs', () => {
    const modules = { ipip: 'available', fou: 'available', ip_gre: 'available' } as const;
    expect(commands({ ...gre, sysctls: { 'net.ipv4.conf.lvs-gre.rp_filter': '2' } }, freshFacts({ modules }))).toEqual([
      'modprobe -a ip_gre',
      'ip link add lvs-gre type gre local 10.77.1.21 icsum',
      'ip link set lvs-gre up',
      'sysctl -q -w net.ipv4.conf.lvs-gre.rp_filter=2',
      'ip addr add 10.77.1.102/32 dev lvs-gre scope host',
    ]);
    expect(planOperation(addTunnels, gue, freshFacts())).toEqual(['ip link set tunl0 up', 'ip fou add port 6080 gue']);
  });

  it('get their sysctls when the device is new but the module is already loaded', () => {
    const facts = freshFacts({ modules: { ip_gre: 'loaded' } });
    expect(commands(gre, facts).join('\n')).toContain('net.ipv4.conf.lvs-gre.rp_filter=2');
  });

  it.each([ipip, gue, gre, greWithoutChecksum])('are unchanged if they already exist (%#)', (desired) => {
    const facts = convergedFacts(desired);
    expect(planOperation(addTunnels, desired, facts)).toBe('all tunnels are present');
    expect(planHostChanges(desired, facts, CONTEXT)).toMatchObject({ changes: [], steps: [] });
  });

  it('are brought up if the device is down', () => {
    const facts = { ...convergedFacts(gre), tunnels: { guePorts: [], gre: { ...gre.placed.gre!, isUp: false } } };
    expect(planOperation(addTunnels, gre, facts)).toEqual(['ip link set lvs-gre up']);
  });

  it.each([
    ['has a different checksum setting', greWithoutChecksum],
    [
      'has another address',
      { ...gre, placed: { ...gre.placed, gre: { ...gre.placed.gre!, local: address('10.77.1.9') } } },
    ],
  ])('recreate a device that %s, with its sysctls and VIPs', (_title, desired) => {
    const local = desired.placed.gre!.local;
    expect(commands(desired, convergedFacts(gre))).toEqual([
      'ip link del lvs-gre',
      `ip link add lvs-gre type gre local ${local}${desired.placed.gre!.checksum ? ' icsum' : ''}`,
      'ip link set lvs-gre up',
      'sysctl -q -w net.ipv4.conf.lvs-gre.rp_filter=2',
      'ip addr add 10.77.1.102/32 dev lvs-gre scope host',
    ]);
  });

  it('coexist during a change, and obsolete ones are removed last', () => {
    const facts = { ...convergedFacts(gue), originals: gue.sysctls };
    const grown = buildAddOnlyState(gre, facts);
    expect(grown.placed).toMatchObject({ tunnel: true, guePorts: [6080], gre: gre.placed.gre });
    expect(grown.placed.vips.map(({ device }) => device)).toEqual(['lvs-gre', 'tunl0']);
    expect(planOperation(removeTunnels, grown, facts)).toBe('no obsolete tunnels');
    expect(planOperation(removeTunnels, gre, facts)).toEqual(['ip link set tunl0 down', 'ip fou del port 6080']);
    expect(removesTunnel(gre.placed, gue.placed)).toBe(true);
    expect(removesTunnel(gue.placed, gue.placed)).toBe(false);
  });

  it('are removed only if lvsctl created them', () => {
    expect(planOperation(removeTunnels, nothing, convergedFacts(gre))).toEqual(['ip link del lvs-gre']);
    expect(removesTunnel(EMPTY_REALSERVER_NETWORK, gre.placed)).toBe(true);
    for (const desired of [ipip, gue, gre])
      expect(
        planOperation(removeTunnels, nothing, { ...convergedFacts(desired), placed: EMPTY_REALSERVER_NETWORK }),
      ).toBe('no obsolete tunnels');
  });
});

describe('kernel version check', () => {
  const needs = [{ what: 'service web uses a gre tunnel', atLeast: [5, 3] }] as const;
  const problems = (kernel: string) => messagesOf(checkKernelVersion(needs, { ...freshFacts().system, kernel }));

  it.each(['5.3.0', '5.10.0-28-amd64', '6.1.176', '10.0', ''])('accepts %j', (kernel) => {
    expect(problems(kernel)).toEqual([]);
  });

  it.each(['5.2.21', '4.19.0-26-amd64', '3.10.0'])('rejects %j as too old', (kernel) => {
    expect(problems(kernel)).toEqual([
      `service web uses a gre tunnel, which requires Linux 5.3, but this host runs ${kernel}. Upgrade the kernel, or use \`tunnel: { type: ipip }\`.`,
    ]);
  });
});
