import { describe, expect, it } from 'vitest';
import { listRemovalObstacles } from '../../../../src/controller/commands/guards/removal-guards.ts';
import { KEEPALIVED_UNIT } from '../../../../src/controller/host/operations/keepalived-service.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';

const EXTERNAL_VIP = '192.0.2.7';
const config = { ...loadExampleTopology('dr'), externalVips: [EXTERNAL_VIP] };
const VIP = config.instances[0].vips[0].address;

function listObstacles(host, addresses, units = {}) {
  const facts = { agent: { state: null, silence: 'it is not running' }, network: { addresses }, units };
  const hostSnapshots = [{ target: { wanted: { host: 'lb1', director: {} } }, facts }];
  return listRemovalObstacles({ config, hostSnapshots }, [host], new Set()).map(({ why }) => why);
}

describe.each(['lb1', 'web1'])('while the agent of lb1 is down, %s', (host) => {
  it.each([
    [VIP, 'eth1'],
    [EXTERNAL_VIP, 'eth1'],
    [EXTERNAL_VIP, 'lo'],
  ])('cannot be removed if lb1 has %s on %s', (address, device) => {
    expect(listObstacles(host, [{ address, device }])).toEqual([expect.stringContaining(`lb1 has the VIP ${address}`)]);
  });

  it('can be removed if keepalived has the VIP', () => {
    expect(listObstacles(host, [{ address: VIP, device: 'eth1' }], { [KEEPALIVED_UNIT]: { active: true } })).toEqual(
      [],
    );
  });

  it('can be removed if lb1 has a VIP only as a realserver', () => {
    expect(listObstacles(host, [{ address: VIP, device: 'lo' }])).toEqual([]);
  });
});
