/**
 * Tests files that keepalived reads in a surprising way. lab/keepalived-generated.test.ts confirms the expected values
 * with real keepalived.
 */
import { describe, expect, inject, it } from 'vitest';
import { formatImportNotes } from '../../../../src/controller/convert/keepalived/import/import-notes.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { selectDirectorConfig } from '../../../../src/model/config/per-director.ts';
import { formatProblem } from '../../../../src/model/config/validation-problem.ts';
import { generateConfig } from './generate-config.ts';
import { importSample, removeIncompleteLines } from './import-sample.ts';

const front = (settings) => ({ instances: [settings] });
const service = (settings) => ({ services: [settings] });
const replace = (from, to) => (text) => text.replace(from, to);
const append = (more) => (text) => text + more;
const listReasons = ({ notes }) => notes.map(({ why }) => why).join('\n');

describe('the import keeps the behaviour of', () => {
  it.each([
    ['group-nat-port', service({ listen: [{ port: 80 }, { port: 8080 }], realservers: [{ port: 80 }] })],
    [
      'dup-vs',
      service({
        realservers: [
          { name: 'rs1', checks: [{}] },
          { name: 'rs2', checks: [{}] },
        ],
      }),
    ],
    [
      'two-src',
      {
        instances: [11, 31].map((host) => ({
          speakers: [host, host + 1].map((own) => ({ source: `10.77.1.${own}` })),
        })),
      },
    ],
    ['master-bad-priority', front({ preempt: true, speakers: [{ priority: 100 }] })],
    ['weight-semicolon', { scripts: [{ weight: -40 }], ...service({ realservers: [{ weight: 5 }] }) }],
    ['notify-name-dot', front({ name: 'vlan.20' })],
    ['quorum-too-high', service({ quorum: { weight: 2 } })],
    ['sync-group-nopreempt', { instances: [{ preempt: false }, { preempt: false }] }],
    ['url-without-path', service({ realservers: [{ checks: [] }] }), /the url has no path/],
    ['several-urls', service({ realservers: [{ checks: [{}, {}, {}] }] }), /one of the 3 urls in each interval/],
    ['sorry-is-rs', service({ sorry: { address: '10.77.2.21' } })],
    ['track-254', front({ track: { scripts: [{ weight: -253 }] } })],
    ['loopback-service', service({ realservers: [{ address: '127.0.0.1', port: 8080 }] })],
  ])('%s', (name, expected, note = /^/) => {
    const result = importSample(name);
    expect([...result.lost, ...result.required]).toEqual([]);
    expect(result.config).toMatchObject(expected);
    expect(listReasons(result)).toMatch(note);
  });

  it('notify-name-pair', () => {
    const { config, lost } = importSample('notify-name-pair');
    const names = ['lb1', 'lb2'].map((director) => {
      const [{ name, notify }] = selectDirectorConfig(config, director).instances;
      return notify.name ?? name;
    });
    expect([names, lost]).toEqual([['left', 'right'], []]);
  });

  it('sync-missing-inst', () => {
    const result = importSample('sync-missing-inst');
    expect([result.yaml.sync, result.lost]).toEqual([undefined, []]);
    expect(listReasons(result)).toContain('connection sync is off');
  });

  const GROUP =
    'virtual_server_group more {\n10.77.1.100 80\n10.77.1.100 443\n}\nvirtual_server group more {\nprotocol TCP\nreal_server 10.77.2.23 80 {\n}\n}\n';
  const inService = (line) => replace('protocol TCP', `protocol TCP\n${line}`);
  const inInstance = (line) => replace('priority 120', `priority 120\n${line}`);

  it.each([
    [
      'a group that overlaps another block',
      'dup-vs',
      append(GROUP),
      { services: [{ realservers: [{}, {}, {}] }, { listen: [{ port: 443 }], realservers: [{ port: 80 }] }] },
    ],
    [
      'a name that the topology cannot have',
      'notify-name-dot',
      replace('vlan.20', 'vlan:20'),
      front({ name: 'vlan-20', notify: { name: 'vlan:20' } }),
    ],
    [
      'a method that changes below the realservers',
      'several-urls',
      replace(/\}\s*$/, 'lb_kind DR\n}'),
      service({ mode: 'nat' }),
    ],
    [
      'a repeated threshold',
      'several-urls',
      replace('HTTP_GET', 'uthreshold 5\nuthreshold 9\nHTTP_GET'),
      service({ realservers: [{ upperThreshold: 9 }] }),
    ],
    ['ha_suspend', 'several-urls', inService('ha_suspend'), service({ onlyWhenMaster: true })],
    [
      'sorry_server_inhibit',
      'quorum-too-high',
      replace('10.77.2.9 80', '$&\nsorry_server_inhibit'),
      service({ sorry: { keep: true } }),
    ],
    ['lower_prio_no_advert', 'track-254', inInstance('lower_prio_no_advert'), front({ answerLowerPriority: false })],
    [
      'vrrp_lower_prio_no_advert',
      'track-254',
      append('global_defs {\nvrrp_lower_prio_no_advert true\n}'),
      front({ answerLowerPriority: false }),
    ],
    [
      'notify_master_rx_lower_pri',
      'track-254',
      inInstance('notify_master_rx_lower_pri /bin/reclaim'),
      front({ notify: { lowerPriority: ['/bin/reclaim'] } }),
    ],
  ])('%s', (_title, name, edit, expected) => {
    const { config, lost } = importSample(name, edit);
    expect(lost).toEqual([]);
    expect(config).toMatchObject(expected);
  });
});

describe('the import reports', () => {
  it.each([
    ['two-dynamic', undefined, ['misc_dynamic']],
    ['mail-off', undefined, ['smtp_alert_checker false', 'no_email_faults']],
    ['several-urls', replace('delay_loop 4', 'delay_loop 4s'), ['delay_loop 4s']],
    ['weight-semicolon', replace('weight 5;', 'weight 70000'), ['weight 70000']],
    ['dup-vs', replace('lb_kind NAT', 'lb_kind DR'), ['lvs_method']],
    ['dup-vs', replace('lb_kind NAT', '$&\nsorry_server 10.77.2.9 80'), ['virtual_server 10.77.1.100 80 { … }']],
    ['several-urls', replace('lb_algo wrr', 'lb_algo twos'), []],
    ['track-254', replace('10.77.1.100', '$& scope site'), ['10.77.1.100 scope site']],
    ['loopback-service', replace('lb_kind NAT', '$&\nha_suspend'), ['ha_suspend']],
  ])('what %s loses: %j %j', (name, edit, expected) => {
    const { lost, required } = importSample(name, edit);
    expect([lost, required]).toEqual([expected, []]);
  });
});

describe('a file with many similar blocks', () => {
  const block = (index, name = `vi${index}`, password = 'same') => `vrrp_instance ${name} {
interface eth0
virtual_router_id ${index + 1}
notify /bin/true
debug 1
authentication {\nauth_type PASS\nauth_pass ${password}\n}
virtual_ipaddress {\n10.77.1.${100 + index}\n}
}
virtual_server 10.77.1.${100 + index} 80 {\nprotocol TCP\nreal_server 10.77.2.${20 + index} 80 {\n}\n}\n`;
  const importBlocks = (blocks) => importSample('dup-vs', () => blocks.join(''), 'reference');
  const listVariables = ({ yaml }) => Object.values(yaml.vrrp).map(({ authentication }) => authentication.pass);
  const many = importBlocks(Array.from({ length: 20 }, (_, index) => block(index)));

  it('gets no more questions and notes than a file with one', () => {
    const count = ({ text, notes }) => [text.match(/DECIDE/g).length, formatImportNotes(notes).length];
    expect(count(many)).toEqual(count(importBlocks([block(0)])));
    expect(formatImportNotes(many.notes)).toContainEqual(
      expect.stringMatching(/debug 1: .* \(also line 23, .* and 14 more\)$/),
    );
  });

  it('gets one variable for each password', () => {
    expect(new Set(listVariables(many))).toEqual(new Set(['${env:VRRP_PASS_VI0}']));
    const similar = importBlocks([block(0, 'vi-1', 'one'), block(1, 'VI_1', 'two')]);
    expect(listVariables(similar)).toEqual(['${env:VRRP_PASS_VI_1}', '${env:VRRP_PASS_VI_1_2}']);
  });
});

describe('a generated file', { timeout: 900_000 }, () => {
  const seeds = Array.from({ length: inject('soak') ? 3000 : 20 }, (_, index) => inject('seed') + index);

  it('gives a valid topology', async () => {
    for (const seed of seeds) {
      const config = await generateConfig(seed);
      const { text } = importSample('dup-vs', () => config);
      expect(loadTopology(text, 'topology.yaml').problems, `seed ${seed}`).toBeUndefined();
    }
  });

  it('with nonsense for any keyword leaves open only the names of things on the director', async () => {
    const isName =
      /expected (an absolute path|a user name|a group name|an interface name such|the name of a process)|no process can have/;
    for (const seed of seeds) {
      const config = removeIncompleteLines(await generateConfig(seed, true));
      const { text } = importSample('dup-vs', () => config);
      const { problems = [] } = loadTopology(text, 'topology.yaml');
      const errors = problems.filter(({ severity }) => severity === 'error').map(formatProblem);
      expect(
        errors.filter((error) => !isName.test(error)),
        `seed ${seed}`,
      ).toEqual([]);
    }
  });
});
