/** Imports ipvsadm rules, and compares an IPVS table with a topology. */
import { describe, expect, it } from 'vitest';
import { compareIpvsTables } from '../../../src/controller/convert/ipvsadm/compare-tables.ts';
import { formatIpvsadmRules } from '../../../src/controller/convert/ipvsadm/format-rules.ts';
import { parseIpvsadmRules } from '../../../src/controller/convert/ipvsadm/parse-rules.ts';
import { importKeepalived } from '../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { loadExampleTopology } from '../host/desired/example-topologies.ts';

const INSTANCES = `vrrp_instance four {
  interface eth0
  virtual_router_id 1
  mcast_src_ip 10.0.0.11
  virtual_ipaddress {
    10.0.0.100
    10.0.1.1
  }
}
vrrp_instance six {
  interface eth0
  virtual_router_id 2
  mcast_src_ip fd00::11
  virtual_ipaddress {
    fd00::100
  }
}
`;

function importRules(text, conf = INSTANCES) {
  const files = [
    ...(conf === null ? [] : [{ director: 'lb1', file: { name: 'conf', text: conf } }]),
    { director: 'lb1', file: { name: 'rules', text } },
  ];
  const { topology, notes } = importKeepalived({
    files,
    include: () => [],
    addresses: [],
    names: new Map(),
    cluster: 'c',
  });
  const list = (kind) =>
    notes.filter((note) => note.kind === kind).map(({ at, what, why }) => `${at.line}: ${what}: ${why}`);
  return { ...topology, lost: list('lost'), wrong: list('wrong'), decide: list('decide') };
}

describe('an import of ipvsadm rules', () => {
  it.each([
    '-A -t 10.0.0.100:80 -s wlc\n-a -t 10.0.0.100:80 -r 10.0.0.21:80 -g -w 2\n',
    '-A -u 10.0.0.100:53 -s rr -o\n-a -u 10.0.0.100:53 -r 10.0.1.21:5353 -m -w 0 -x 100 -y 50\n',
    '-A -t 10.0.0.100:0 -s sh -p 600 -M 255.255.255.0 -b sh-fallback,sh-port\n-a -t 10.0.0.100:0 -r 10.0.0.21:0 -g -w 1\n',
    '-A -t 10.0.0.100:80 -s mh\n-a -t 10.0.0.100:80 -r 10.9.0.21:80 -i --tun-type gue --tun-port 6080 --tun-csum -w 1\n',
    '-A --sctp-service [fd00::100]:9 -s lc -p 5 -M 64\n-a --sctp-service [fd00::100]:9 -r [fd00::21]:9 -g -w 1\n',
  ])('gives a topology that exports the same rules: %s', (text) => {
    const { config, lost, decide } = importRules(text);
    expect(lost).toEqual([]);
    expect(formatIpvsadmRules(config)).toBe(text);
    expect(config.services[0].realservers[0].checks).toEqual([]);
    expect(decide).toContainEqual(expect.stringContaining('has no health checks'));
  });

  it('applies the defaults of ipvsadm, and reads long options, comments and CRLF', () => {
    const text =
      '# web\r\n-C\r\nipvsadm --add-service --tcp-service 10.0.0.100:80 -p\r\n-a -t 10.0.0.100:80 -r 10.0.0.21\r\n';
    expect(formatIpvsadmRules(importRules(text).config)).toBe(
      '-A -t 10.0.0.100:80 -s wlc -p 360\n-a -t 10.0.0.100:80 -r 10.0.0.21:80 -g -w 1\n',
    );
  });

  it('asks who holds the VIP if there is no keepalived.conf', () => {
    const { text, config } = importRules('-A -t 10.0.0.100:80\n-a -t 10.0.0.100:80 -r 10.0.0.21 -w 2\n', null);
    expect(config.externalVips).toEqual(['10.0.0.100']);
    expect(text).toContain('# DECIDE: no VRRP instance holds these addresses');
    expect(text).toContain('{ name: rs1, weight: 2 }');
  });

  it('needs the name of the director beside a keepalived.conf', () => {
    const files = [INSTANCES, '-A -t 10.0.0.100:80'].map((text, index) => ({
      director: null,
      file: { name: `file${index}`, text },
    }));
    const { topology, notes } = importKeepalived({ files, addresses: [], names: new Map(), cluster: 'c' });
    expect(topology).toBeNull();
    expect(notes).toContainEqual(expect.objectContaining({ kind: 'wrong', why: expect.stringContaining('lb1=RULES') }));
  });

  it('reports what a topology cannot express', () => {
    const { lost } = importRules(`-A -u 10.0.0.100:5060 -p 9 --pe sip
-a -u 10.0.0.100:5060 -r 10.0.0.21 -g
-a -u 10.0.0.100:5060 -r 10.0.0.22 -i
-A -t 10.0.0.100:81`);
    expect(lost.join('\n')).toMatch(/^1: persistence_engine sip: .*^3: lvs_method: .*^4: tcp 10.0.0.100:81: /ms);
  });

  it('reports all invalid lines at once', () => {
    const { text, wrong } = importRules(`-A -t www:http
-A -t 10.0.0.100:80 --fast
-a -t 10.0.0.100:81 -r 10.0.0.21
-A -t 10.0.0.100:82
-a -t 10.0.0.100:82 -r 10.0.0.21 -w heavy
-A -t 10.0.0.100:82 -s
-A -t 10.0.0.100:83 -w 5
-a -t 10.0.0.100:82 -r 10.0.0.21 -s rr`);
    expect(text).toBeUndefined();
    expect(wrong.map((line) => line.replace(/: .*: /, ': '))).toEqual([
      '1: www:http is not a numeric address and port; save the rules with ipvsadm -Sn',
      '2: unexpected --fast; save the rules with ipvsadm -Sn',
      '3: no earlier rule adds the service tcp 10.0.0.100:81 with -A',
      '5: expected a number after --weight, but found heavy',
      '6: -s needs a value',
      '7: --weight is not valid with -A',
      '8: --scheduler is not valid with -a',
    ]);
  });

  it('takes a missing protocol from the table, and reports a weight that was changed by hand', () => {
    const conf = `${INSTANCES}virtual_server 10.0.0.100 80 {\nlb_kind DR\nlb_algo rr\nreal_server 10.0.0.21 80 {\nweight 1\n}\n}`;
    const { config, lost } = importRules('-A -t 10.0.0.100:80 -s rr\n-a -t 10.0.0.100:80 -r 10.0.0.21 -w 5', conf);
    expect(config.services).toMatchObject([{ listen: [{ protocol: 'tcp' }] }]);
    expect(lost).toEqual([
      '2: tcp 10.0.0.100:80, realserver 10.0.0.21: the weight is 5 in the IPVS table, but 1 in the topology',
    ]);
  });
});

describe('the comparison of a table with a topology', () => {
  const config = loadExampleTopology('dr');
  const compare = (from, to, isComplete = true) => {
    const text = formatIpvsadmRules(config);
    expect(text).toMatch(from);
    const { services } = parseIpvsadmRules('', text.replace(from, to));
    return compareIpvsTables({ services, isComplete }, config).map(({ description }) => description);
  };

  it.each([
    [/-s \w+/, '-s dh', /^the scheduler is dh in the IPVS table/],
    [/-s \w+/, '$& -p 60', /^persistence is 60 s in the IPVS table, but off/],
    [/-g/, '-m', /^the mode is nat in the IPVS table, but dr/],
    [/-w \d+/, '-w 77', /^the weight is 77/],
    [/-w \d+/, '$& -x 9', /^the upper threshold is 9/],
    [/-r \S+/, '-r 10.77.1.99:80', /not in the topology$/],
    [/^/, '-A -f 7\n', /not in the topology$/],
  ])('finds %s changed to %s', (from, to, expected) => {
    expect(compare(from, to)).toEqual([expect.stringMatching(expected)]);
  });

  it('ignores the effects of health checks', () => {
    expect(compare(/-w \d+/, '-w 0')).toEqual([]);
    expect(compare(/^-a .*\n/m, '')).toEqual([]);
  });

  it('compares only what /proc/net/ip_vs shows if ipvsadm is missing', () => {
    expect(compare(/-w \d+/, '$& -x 9', false)).toEqual([]);
    expect(compare(/-s \w+/, '$& -p', false)).toEqual(['persistence is on in the IPVS table, but off in the topology']);
  });
});
