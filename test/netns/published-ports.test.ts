/**
 * Tests the return path of a NAT realserver whose port is published, with real packets and each firewall program. The
 * realserver has its default route through `front`. The gateway and the client are in `back`.
 */
import { describe, it } from 'vitest';
import { buildDesiredHosts } from '../../src/controller/host/desired/compute-desired-state.ts';
import { renderRealserverScript } from '../../src/controller/host/desired/realserver-boot-script.ts';
import { renderReplyMarkQuery } from '../../src/controller/host/desired/reply-marks.ts';
import { replyMarksFact } from '../../src/controller/host/facts/reply-marks.ts';
import { addReplyMarks } from '../../src/controller/host/operations/reply-marks.ts';
import { toFinding } from '../../src/controller/judge/verify/path-finding.ts';
import { createHostReader } from '../../src/controller/judge/verify/path-host-reader.ts';
import { judgeRealserverRoutes } from '../../src/controller/judge/verify/path-realserver-routes.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';
import { agentState } from '../controller/host/facts/agent-state-fixture.ts';
import { freshFacts } from '../controller/host/operations/host-facts-fixture.ts';
import {
  buildContainerScript,
  buildDockerRules,
  buildPodmanIptablesRules,
  PODMAN_NFT_RULES,
} from '../published-ports.ts';
import { startFirewalledDirector } from './firewall/firewalled-director.ts';

const IPV4 = { vip: '10.77.9.100', dip: '10.77.2.21', rip: '10.77.2.11', gateway: '10.77.2.1', client: '203.0.113.9' };
const IPV6 = {
  vip: 'fd77:9::100',
  dip: 'fd77:2::21',
  rip: 'fd77:2::11',
  gateway: 'fd77:2::1',
  client: '2001:db8:9::9',
};
const bracket = (address) => (address.includes(':') ? `[${address}]` : address);

const NETWORK = `ip -n back -batch - <<END
address add 10.77.2.1/24 dev eth2
address add 203.0.113.9/32 dev eth2
address add fd77:2::1/64 dev eth2 nodad
address add fd77:2::21/64 dev eth2 nodad
address add 2001:db8:9::9/128 dev eth2 nodad
END
ip address add fd77:2::11/64 dev eth2 nodad
sysctl -qw net.ipv4.conf.all.rp_filter=2 net.ipv6.conf.all.forwarding=1
${buildContainerScript()}
ip address add fd17::1/64 dev ctr0 nodad
ip -n app address add fd17::2/64 dev eth0 nodad
ip -n app route add default via fd17::1`;

async function startRealserver(onTestFinished, rules, { vip, dip, rip, gateway, client } = IPV4) {
  const host = await startFirewalledDirector();
  onTestFinished(host.stop);
  const { config } = storedConfig(`cluster: shop
directors: { lb1: { dip: { eth2: "${dip}" }, vips: ["${vip}", "${gateway}"] } }
realservers: { web1: { rip: "${rip}", gateway: "${gateway}" } }
services: { http: { listen: "${bracket(vip)}:80", mode: nat, checks: [{ http: / }] } }`);
  const desired = buildDesiredHosts(config).find((candidate) => candidate.host === 'web1');
  const serve = `${process.execPath} -e "net.createServer((s) => s.on('error', () => {}).end('served')).listen(8080)" >/dev/null 2>&1 &`;
  await host.sh(`${NETWORK}\n${rules}\nip netns exec app ${serve}\n${serve}
for prefix in 'ip netns exec app' ''; do until $prefix ss -Hltn sport 8080 | grep -q .; do sleep 0.05; done; done`);
  const connection = {
    runScript: async (steps) => ({
      failed: null,
      steps: await Promise.all(steps.map(async ({ text }) => ({ stdout: await host.sh(text, '-c') }))),
    }),
  };
  return {
    sh: host.sh,
    boot: (command) => host.sh(`set -- ${command}\n${renderRealserverScript(desired.placed, {})}`, '-c'),
    request: (from = client, namespace = 'back') =>
      host.sh(
        `ip netns exec ${namespace} timeout 3 ${process.execPath} -e "net.connect({ host: '${rip}', port: 80, localAddress: '${from}' }).pipe(process.stdout)" || :`,
      ),
    verify: async () => {
      const hosts = createHostReader(new Map([['web1', connection]]));
      const problems = await judgeRealserverRoutes({
        director: 'lb1',
        config,
        services: config.services,
        state: agentState(),
        areNamed: false,
        hosts,
      });
      return problems.map((problem) => toFinding('lb1', problem));
    },
    plan: async () => {
      const replyMarks = replyMarksFact.parse(await host.sh(renderReplyMarkQuery(rip.includes(':') ? 6 : 4), '-c'));
      return addReplyMarks.decide(desired, freshFacts({ replyMarks }), {});
    },
  };
}

const WITHOUT_NFT = 'rm /usr/sbin/nft\n';
const ONLY_LEGACY = `${WITHOUT_NFT}for n in ip ip6; do for p in '' -save -restore; do ln -sf xtables-legacy-multi /usr/sbin/\${n}tables$p; done; done\n`;
const DNAT6 = 'ip6tables -t nat -A PREROUTING -p tcp --dport 80 -j DNAT --to-destination [fd17::2]:8080';
const REDIRECT = 'iptables -t nat -A PREROUTING -p tcp --dport 80 -j REDIRECT --to-ports 8080';

describe.concurrent('a published port', { tags: ['hosts'], timeout: 300_000 }, () => {
  it.for([
    ['Docker', buildDockerRules('iptables')],
    ['Docker on the RIP, without nft', WITHOUT_NFT + buildDockerRules('iptables', IPV4.rip)],
    ['Podman with nftables', PODMAN_NFT_RULES],
    ['Podman with iptables-legacy', ONLY_LEGACY + buildPodmanIptablesRules('iptables')],
    ['a redirect', REDIRECT],
    ['a redirect, without nft', WITHOUT_NFT + REDIRECT],
    ['IPv6', DNAT6, IPV6],
    ['IPv6, without nft', WITHOUT_NFT + DNAT6, IPV6],
  ])('of %s is served only with the rules', async ([, rules, addresses = IPV4], { expect, onTestFinished }) => {
    const web = await startRealserver(onTestFinished, rules, addresses);
    await web.boot('start');
    await web.boot('start');
    expect([await web.request(), await web.request(addresses.dip), await web.verify()]).toEqual([
      'served',
      'served',
      [],
    ]);
    expect(await web.plan()).toHaveProperty('nothing');

    await web.sh(
      'nft flush chain ip lvs_realserver replies || nft flush chain ip6 lvs_realserver replies || iptables -t mangle -F LVS-REALSERVER || ip6tables -t mangle -F LVS-REALSERVER',
    );
    expect(await web.request()).toBe('');
    expect(await web.verify()).toMatchObject([{ code: 'path.answer_bypasses_director', severity: 'failure' }]);

    await web.sh((await web.plan()).commands[0].argv[2], '-c');
    expect(await web.request()).toBe('served');

    await web.boot('stop');
    expect(await web.sh('nft list ruleset; iptables-save; ip6tables-save; ip rule; ip -6 rule', '-c')).not.toMatch(
      /lvs|19542/i,
    );
  });

  it('still serves another container of the host', async ({ expect, onTestFinished }) => {
    const web = await startRealserver(onTestFinished, `${PODMAN_NFT_RULES}\n${buildContainerScript('other', 3)}`);
    await web.boot('start');
    expect(await web.request('172.17.0.3', 'other')).toBe('served');
  });

  it('behind a strict reverse-path filter fails the verification, whose advice works', async ({
    expect,
    onTestFinished,
  }) => {
    const web = await startRealserver(onTestFinished, buildDockerRules('iptables'));
    await web.sh('sysctl -qw net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.eth2.rp_filter=1');
    await web.boot('start');
    expect(await web.request()).toBe('');
    expect(await web.verify()).toMatchObject([
      { severity: 'failure', hints: [expect.stringContaining('net.ipv4.conf.eth2.rp_filter: 2')] },
    ]);
    await web.sh('sysctl -qw net.ipv4.conf.eth2.rp_filter=2');
    expect([await web.request(), await web.verify()]).toEqual(['served', []]);
  });

  it('with an unknown destination is not verified', async ({ expect, onTestFinished }) => {
    const web = await startRealserver(
      onTestFinished,
      'iptables -t nat -A PREROUTING -p tcp --dport 80 -j DNAT --to 172.17.0.2-172.17.0.9',
    );
    expect(await web.verify()).toMatchObject([{ code: 'path.routes_not_verified', severity: 'not-verified' }]);
  });
});
