/** An imported topology must be compatible with its keepalived.conf, and every later difference must be reported. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkKeepalivedCompatibility } from '../../../../src/controller/convert/keepalived/compatibility.ts';
import { importKeepalived } from '../../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import type { Config } from '../../../../src/model/config/config.ts';

const text = (name: string): string => readFileSync(resolve(import.meta.dirname, 'cases/pair', `${name}.conf`), 'utf8');
const include = () => 'there is no such file';

/** Returns the imported Config with the password resolved. */
function importConfig(): Config {
  const files = ['lb1', 'lb2'].map((name) => ({ director: name, file: { name, text: text(name) } }));
  const { topology } = importKeepalived({
    files,
    include,
    addresses: [],
    names: new Map(),
    cluster: 'shop',
    secrets: 'text',
  });
  return topology!.config;
}

const compare = (director: string, change: (text: string) => string = (same) => same, config = importConfig()) =>
  checkKeepalivedCompatibility(config, director, { name: 'keepalived.conf', text: change(text(director)) }, include);

describe('a topology imported from two keepalived.conf files', () => {
  it.each(['lb1', 'lb2'])('is compatible with the file of %s', (director) => {
    expect(compare(director)).toEqual({ vrrpProblems: [], services: [], losses: [], remarks: [] });
  });

  it.each<[string, RegExp | string, string, string]>([
    [
      'VRID',
      'virtual_router_id 51',
      'virtual_router_id 52',
      'keepalived runs VRID 52 (shop), but the topology has no such instance',
    ],
    ['version', 'state ', 'version 3\nstate ', 'shop: version 3 → 2'],
    ['interval', 'advert_int 1', 'advert_int 2', 'shop: interval 2000 ms → 1000 ms'],
    ['password', 's3cret', 'other', 'shop: authentication'],
    [
      'source',
      'unicast_src_ip 10.77.1.11',
      'unicast_src_ip 10.77.1.13',
      'shop: source address of lb1 10.77.1.13 → 10.77.1.11',
    ],
    ['peer', '10.77.1.12\n', '10.77.1.14\n', 'shop: lb2 is added'],
    ['interface', 'interface eth1', 'interface eth0', 'shop: interface eth0 → eth1'],
    ['addresses', '10.77.1.100/32 dev eth1', '10.77.1.101', 'shop: VIPs 10.77.1.101 → 10.77.1.100'],
    ['mode', 'lb_kind DR', 'lb_kind NAT', '10.77.1.100:80: mode nat → dr'],
    [
      'service',
      '10.77.1.100 80',
      '10.77.1.100 81',
      'keepalived balances 10.77.1.100:81, but the topology has no such service',
    ],
    [
      'mark',
      'virtual_server 10.77.1.100 80',
      'virtual_server fwmark 6',
      'keepalived balances mark 6, but the topology has no such service',
    ],
    ['syntax', 'priority 110', 'priority "110', 'keepalived.conf:12: priority …: missing closing quote'],
  ])('is incompatible after a change of: %s', (_what, from, to, difference) => {
    const { vrrpProblems, services } = compare('lb1', (same) => same.replace(from, to));
    expect([...vrrpProblems, ...services]).toContain(difference);
  });

  it.each<[string, RegExp | string, string, string]>([
    ['priority', 'priority 110', 'priority 120', 'shop: priority 120 → 110'],
    ['preemption', 'state MASTER', 'nopreempt', 'shop: preempt false → true'],
    [
      'realservers',
      'real_server 10.77.1.21',
      'real_server 10.77.1.23',
      '10.77.1.100:80: realservers 10.77.1.22, 10.77.1.23 → 10.77.1.21, 10.77.1.22',
    ],
    [
      'sync',
      'id 51',
      'id 7',
      'connection sync settings differ: eth1, id 7, 224.0.0.81:8848 → eth1, id 51, 224.0.0.81:8848; open connections will be dropped at a failover',
    ],
    [
      'sync daemon',
      /lvs_sync_daemon.*/,
      '',
      'keepalived does not sync connections (no lvs_sync_daemon): open connections will be dropped at a failover',
    ],
    [
      'script',
      'weight 1',
      'notify_down "/usr/bin/pkill keepalived"',
      expect.stringMatching(/^keepalived\.conf:\d+: pkill keepalived: .*no longer causes a failover/),
    ],
  ])('stays compatible, with a notice, after a change of: %s', (_what, from, to, remark) => {
    expect(compare('lb1', (same) => same.replace(from, to))).toMatchObject({
      vrrpProblems: [],
      services: [],
      remarks: [remark],
    });
  });

  it.each([
    ['id 51', 1472, []],
    ['id 51', 1473, [expect.stringContaining('keepalived discards sync messages over 1472 bytes')]],
    ['id 51 maxlen 64', 1400, [expect.stringContaining('keepalived discards sync messages over 1024 bytes')]],
  ])('compares the receiver of `%s` with sync.maxlen %i', (options, maxlen, remarks) => {
    const config = importConfig();
    const changed = { ...config, sync: { ...config.sync, maxlen } };
    expect(compare('lb1', (same) => same.replace('shop id 51', `shop ${options}`), changed).remarks).toEqual(remarks);
  });

  it.each([
    ['enforce', 1],
    ['permissive', 1],
    ['receive', 0],
  ] as const)('is incompatible if only the topology sends signed advertisements: mode %s', (mode, count) => {
    const config = importConfig();
    const hmac = { key: { source: 'literal', value: `hex:${'00'.repeat(32)}` }, mode } as const;
    const signing = { ...config, instances: config.instances.map((instance) => ({ ...instance, hmac })) };
    const { vrrpProblems } = compare('lb1', undefined, signing);
    expect(vrrpProblems).toHaveLength(count);
    if (count > 0) expect(vrrpProblems[0]).toMatch(/^shop: `hmac` with mode: \w+ is not compatible with keepalived; /);
  });

  it('is incompatible if keepalived signs its advertisements', () => {
    const signing = (text: string) =>
      text.replace('advert_int 1', `advert_int 1\nauth_hmac {\nkey 1 hex:${'5e'.repeat(32)}\nmode enforce\n}`);
    const { vrrpProblems } = compare('lb1', signing);
    expect(vrrpProblems).toContain(
      'shop: keepalived signs its advertisements; remove auth_hmac on all directors first',
    );
  });

  it.each([
    ['ha_suspend', 'delay_loop 2', '$&\nha_suspend'],
    ['virtual_routes', 'advert_int 1', '$&\nvirtual_routes {\n10.9.0.0/16 dev eth1\n}'],
    ['track_interface', 'advert_int 1', '$&\ntrack_interface {\neth2\n}'],
    ['track_script', 'vrrp_instance shop {', 'vrrp_script a {\nscript /bin/true\n}\n$&\ntrack_script {\na\n}'],
    ['notify_master', 'advert_int 1', '$&\nnotify_master /bin/true'],
    ['notify', 'vrrp_instance shop {', 'vrrp_sync_group g {\ngroup {\nshop\n}\nnotify /bin/true\n}\n$&'],
    ['quorum_down', 'delay_loop 2', '$&\nquorum_down /bin/true'],
    ['sorry_server', 'delay_loop 2', '$&\nsorry_server 10.77.1.23 80'],
    ['real_server', 'real_server 10.77.1.21', 'real_server 10.77.1.23'],
  ])('loses %s if only keepalived.conf has it', (name, from, to) => {
    expect(compare('lb1', (same) => same.replace(from, to)).losses).toEqual([
      { name, message: expect.stringMatching(/^keepalived\.conf:\d+: /) },
    ]);
  });

  it('loses the checks of a realserver that the topology does not check', () => {
    const config = importConfig();
    config.services[0].realservers[1].checks = [];
    expect(compare('lb1', undefined, config).losses).toEqual([
      { name: 'checks', message: expect.stringContaining('does not check 10.77.1.22') },
    ]);
  });

  it('reports an instance that keepalived does not run', () => {
    const config = importConfig();
    const [instance] = config.instances;
    const more = { ...config, instances: [...config.instances, { ...instance!, name: 'more', vrid: 99 }] };
    expect(compare('lb1', undefined, more).vrrpProblems).toEqual(['keepalived does not run VRID 99 (more)']);
  });
});
