/** Values that differ between directors: loading, selection, validation and the way back to topology keys. */
import { describe, expect, it } from 'vitest';
import { resolveSecrets } from '../../../src/controller/load/resolve-secrets.ts';
import { reconstructTopology } from '../../../src/controller/reach/records/topology-text.ts';
import { configSchema } from '../../../src/model/config/config.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { selectDirectorConfig } from '../../../src/model/config/per-director.ts';

const TOPOLOGY = `cluster: shop
directors:
  lb1: { dip: { eth0: 10.0.0.11, eth1: 10.0.1.11 } }
  lb2: { dip: { ens3: 10.0.0.12, ens4: 10.0.1.12 } }
realservers:
  web1: { rip: 10.0.1.21 }
  web2: { rip: 10.0.1.22 }
scripts:
  peer: { run: [ping, 10.0.1.12], per_director: { lb2: { run: [ping, 10.0.1.11] } } }
vrrp:
  public:
    vrid: 51
    interface: eth1
    vips: [10.0.1.100]
    prefer: [lb1, lb2]
    track: { scripts: [peer] }
    per_director:
      lb2: { interface: ens4, notify: { master: [/bin/announce] } }
services:
  http:
    listen: 10.0.1.100:80
    mode: dr
    realservers: [web1]
    checks: [tcp]
    per_director:
      lb2: { realservers: [{ name: web2, weight: 3 }] }
`;

function load(text: string) {
  const loaded = loadTopology(text, '/topology.yaml');
  if ('problems' in loaded) throw new Error(`${JSON.stringify(loaded.problems)}\n${text}`);
  return loaded.config;
}

function listProblems(from: string, to: string) {
  const loaded = loadTopology(TOPOLOGY.replace(from, to), '/topology.yaml');
  return 'problems' in loaded ? loaded.problems.map(({ line, message }) => `${line}: ${message}`) : [];
}

describe('per_director', () => {
  const config = load(TOPOLOGY);
  const [lb1, lb2] = ['lb1', 'lb2'].map((director) => selectDirectorConfig(config, director));

  it('gives each director its own values', () => {
    expect(lb1.scripts[0].run).toEqual(['ping', '10.0.1.12']);
    expect(lb2.scripts[0].run).toEqual(['ping', '10.0.1.11']);
    expect([lb1, lb2].map(({ instances }) => instances[0].notify.master)).toEqual([null, ['/bin/announce']]);
  });

  it('lets every director know the interface and the address of its peer', () => {
    const routers = [
      { director: 'lb1', interface: 'eth1', source: '10.0.1.11' },
      { director: 'lb2', interface: 'ens4', source: '10.0.1.12' },
    ];
    expect(lb1.instances[0].speakers).toMatchObject(routers);
    expect(lb2.instances[0].speakers).toMatchObject(routers);
  });

  it('marks the realservers of other directors as unused', () => {
    expect(lb1.services[0].realservers).toMatchObject([
      { name: 'web1', weight: 1, checks: [{ kind: 'tcp' }] },
      { name: 'web2', weight: 0, checks: [], unused: true },
    ]);
    expect(lb2.services[0].realservers).toMatchObject([
      { name: 'web2', weight: 3, checks: [{ kind: 'tcp' }] },
      { name: 'web1', unused: true },
    ]);
  });

  it('is accepted by the agent, which also validates the variants', () => {
    expect(configSchema.safeParse(config).success).toBe(true);
    const [script] = config.scripts;
    const broken = { ...config, scripts: [{ ...script, perDirector: { lb2: { ...script, run: [] } } }] };
    expect(configSchema.safeParse(broken).success).toBe(false);
  });

  it('is restored from a configuration', () => expect(load(reconstructTopology(config))).toEqual(config));

  it('resolves the secrets of a variant', async () => {
    const text = TOPOLOGY.replace(
      'vrid: 51',
      'vrid: 51\n    version: 2\n    authentication: { pass: "${cmd:echo s3cret}" }',
    );
    const [instance] = selectDirectorConfig(await resolveSecrets(load(text)), 'lb2').instances;
    expect(instance.authentication.pass).toEqual({ source: 'literal', value: 's3cret' });
  });

  it.each([
    ['lb2: { realservers', 'lb3: { realservers', "26: unknown director 'lb3'"],
    ['name: web2', 'name: web9', "26: on lb2: unknown realserver or group 'web9'"],
    ['weight: 3', 'weight: heavy', "26: on lb2: 'heavy' is not valid here"],
    ['interface: ens4', 'interface: ens5', "18: director 'lb2' has no `dip` on interface ens5"],
    ['interface: ens4', 'interface: ens4, vrid: 52', "18: unknown key 'vrid'"],
    [
      'interface: ens4',
      'interface: ens4, vips: [10.0.1.100, 10.0.1.101]',
      '18: on lb2: the addresses differ from those of the other directors',
    ],
    ['interface: ens4', 'interface: ens4, priority: 90', "18: unknown key 'priority'"],
    ['checks: [tcp]', 'checks: [tpc]', "24: 'tpc' is not valid here"],
  ])('reports the change from "%s" to "%s" once', (from, to, problem) => {
    expect(listProblems(from, to)).toEqual([problem]);
  });
});
