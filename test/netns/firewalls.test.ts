/** Compares lvsctl's verdicts on real firewalls with what real packets show, and tests `firewall: manage` on them. */

import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { FirewallMonitor } from '../../src/agent/host/firewall-monitor.ts';
import { renderFirewallScript } from '../../src/controller/host/desired/firewall-script.ts';
import { ALL_RULES, firewallFact } from '../../src/controller/host/facts/firewall.ts';
import { parseFirewallRecords } from '../../src/controller/host/facts/parse-applied-settings.ts';
import { addOtherShares } from '../../src/controller/host/operations/cluster-shares.ts';
import { listAcceptRules } from '../../src/controller/host/operations/firewall/accept-rules.ts';
import {
  listFirewallProblems,
  listFirewallWarnings,
  listZoneProblems,
} from '../../src/controller/host/operations/firewall/messages.ts';
import { planHostChanges } from '../../src/controller/host/operations/host-changes.ts';
import { checkPrograms } from '../../src/controller/host/operations/required-programs.ts';
import { PRELUDE } from '../../src/controller/transport/shell/prelude.ts';
import { renderForShell } from '../../src/controller/transport/shell/render-command.ts';
import { getDefaultTimeoutMs } from '../../src/controller/transport/ssh/root-shell.ts';
import { assessFilter } from '../../src/model/firewall/assess-traffic.ts';
import { findCapture } from '../../src/model/firewall/captured-traffic.ts';
import { describeTraffic } from '../../src/model/firewall/rule-text.ts';
import { FakeHost } from '../agent/fake-host.ts';
import { createRuntime } from '../agent/runtime-fixture.ts';
import { CONTEXT } from '../controller/host/operations/host-facts-fixture.ts';
import { messagesOf } from '../finding-messages.ts';
import {
  type FirewalledDirector,
  START_FIREWALLD,
  STOP_FIREWALLD,
  startFirewalledDirector,
} from './firewall/firewalled-director.ts';
import { CONFIG, findDroppedTraffic, LB1, SHARING_LB1 } from './firewall/real-packets.ts';
import { FIREWALLD_RULE_SETS, PLAIN_RULE_SETS, UFW_RULE_SETS } from './firewall/rule-sets.ts';

const SETUP_TIMEOUT_MS = 300_000;
const CHECKED = { ...LB1, opens: false };
const FROM_STRANGER = LB1.inbound
  .filter(({ source, family }) => source && family === 4)
  .map((traffic) => ({ ...traffic, source: '10.77.1.254' }));

async function expectTrueVerdicts(director: FirewalledDirector, doubts?: RegExp) {
  const facts = await director.readFacts();
  const dropped = await findDroppedTraffic(director);
  expect(facts.firewall.unreadable).toEqual([]);
  for (const traffic of LB1.inbound) {
    const verdicts = facts.firewall.filters
      .flatMap((filter) => assessFilter(filter, [traffic], facts))
      .map(({ verdict }) => verdict);
    const verdict = ['blocked', 'unknown'].find((worst) => verdicts.includes(worst)) ?? 'open';
    const allowed = [
      dropped.includes(traffic) ? 'blocked' : 'open',
      ...(doubts?.test(traffic.purpose) ? ['unknown'] : []),
    ];
    expect.soft(allowed, `IPv${traffic.family} ${describeTraffic(traffic)}`).toContain(verdict);
  }
}

/** Runs the commands of messages as an operator would, who pastes them all and does not stop at an error. */
function paste(director: FirewalledDirector, messages: readonly string[]) {
  return director.sh(messages.flatMap((message) => message.split('\n').slice(1)).join('\n'), '-c');
}

async function startDirector() {
  const director = await startFirewalledDirector();
  onTestFinished(director.stop);
  return director;
}

/** Runs the firewall script as `manage` would write it, and returns its rules. */
async function openWithScript(director: FirewalledDirector, opened = []) {
  const rules = listAcceptRules(LB1, await director.readFacts({ opened }));
  await director.sh(`cat >/run/firewall <<'SCRIPT'\n${renderFirewallScript(rules)}SCRIPT\nsh /run/firewall start`);
  return rules;
}

describe('real firewalls', { tags: ['hosts'], timeout: SETUP_TIMEOUT_MS }, () => {
  it.each(PLAIN_RULE_SETS)(
    '$title: the verdicts are true, and manage opens what is dropped',
    async ({ commands, doubts }) => {
      const director = await startDirector();
      await director.sh(commands);
      await expectTrueVerdicts(director, doubts);
      const rules = await openWithScript(director);
      expect(await findDroppedTraffic(director)).toEqual([]);
      expect(listAcceptRules(LB1, await director.readFacts({ opened: rules }))).toEqual(rules);
    },
  );

  it.each([
    ['iptables', 'iptables -P INPUT DROP; iptables -P FORWARD DROP'],
    [
      'nftables',
      `nft 'add table inet own; add chain inet own out { type filter hook forward priority 0; policy drop; }'`,
    ],
  ])('the agent opens %s until manage has saved the rules, and only reports with check', async (_, commands) => {
    const director = await startDirector();
    const host = {
      ...new FakeHost(),
      runShell: async (script) => ({ status: 0, stdout: await director.sh(script, '-c') }),
    };
    const scan = async (firewall) => {
      const monitor = new FirewallMonitor(createRuntime({ host, runtimeFolder: '/run' }));
      const scanned = monitor.check({ config: { ...CONFIG, firewall }, director: CONFIG.directors[0] });
      await scanned;
      return [...new Set(monitor.alarms.map(({ code }) => code))];
    };
    await director.sh(commands);
    expect(await scan('manage')).toEqual(['host.firewall_repaired']);
    expect(await findDroppedTraffic(director)).toEqual([]);
    expect(await scan('check')).toContain('host.firewall_blocks');
    expect(await findDroppedTraffic(director)).not.toEqual([]);
    await scan('manage');
    await openWithScript(director);
    expect(await scan('manage')).toEqual([]);
    expect(await director.sh('nft list ruleset')).not.toContain('lvs-agent');
    expect(await findDroppedTraffic(director)).toEqual([]);
  });

  it.runIf(inject('soak')).each(['iptables', 'nftables'])(
    'firewalld 2 with the %s backend is recognised, and opened by manage',
    async (backend) => {
      const director = await startFirewalledDirector({ hasFirewalld2: true });
      onTestFinished(director.stop);
      await director.sh(
        `sed -i s/^FirewallBackend=.*/FirewallBackend=${backend}/ /etc/firewalld/firewalld.conf\n${START_FIREWALLD}`,
      );
      expect(await director.sh('firewall-cmd --version; iptables -S')).toSatisfy(
        (text) => /^2\./.test(text) && !text.includes('INPUT_ZONES'),
      );
      await expectTrueVerdicts(director);
      const [unzoned, ...others] = listZoneProblems(LB1, await director.readFacts());
      expect([unzoned.code, others]).toEqual(['host.firewall_blocks', []]);
      // Without forwarding inside the zone, only lvsctl's policy can pass the replies.
      await director.sh(
        [...unzoned.hints.slice(1), 'firewall-cmd --remove-forward; firewall-cmd --permanent --remove-forward'].join(
          '\n',
        ),
      );
      const facts = await director.readFacts();
      expect(listZoneProblems(LB1, facts)).toEqual([]);
      expect(new Set(listAcceptRules(LB1, facts).map(({ program }) => program))).toEqual(new Set(['firewall-cmd']));
      const commands = planHostChanges(LB1, facts, CONTEXT).steps.flatMap((step) =>
        step.name.includes('firewalld') ? step.commands : [],
      );
      await director.sh(
        `${PRELUDE}\nrun() {\n${commands.map(renderForShell).join('')}}\nrun; firewall-cmd --reload`,
        '-c',
        200_000,
      );
      expect(await findDroppedTraffic(director)).toEqual([]);
    },
  );

  it('manage warns of a port that is open to some clients only, and does not open it to all', async () => {
    const director = await startDirector();
    await director.sh('iptables -P INPUT DROP; iptables -A INPUT -s 192.0.2.0/24 -p tcp --dport 80 -j ACCEPT');
    const opened = await openWithScript(director);
    expect(await findDroppedTraffic(director)).toMatchObject([{ port: 80 }]);
    expect(messagesOf(listFirewallWarnings(LB1, await director.readFacts({ opened })))).toEqual([
      expect.stringContaining('may block tcp port 80 (service dr)'),
    ]);
  });

  it('one listing has the filter, NAT and mark rules, also where iptables-nft is only called iptables', async () => {
    const director = await startDirector();
    await director.sh(`rm /usr/sbin/iptables-nft; iptables -P INPUT DROP
      iptables -t nat -A PREROUTING -p tcp --dport 80 -j DNAT --to-destination 10.77.2.21
      iptables -t mangle -A PREROUTING -p tcp --dport 443 -j MARK --set-mark 7`);
    const { firewall, natTables, markRules } = firewallFact.parse(
      await director.sh(firewallFact.script(ALL_RULES), '-c'),
    );
    expect(firewall.filters).toContainEqual(
      expect.objectContaining({ program: 'iptables', base: 'INPUT', drops: true }),
    );
    expect(findCapture(natTables, { protocol: 'tcp', address: '10.77.1.100', port: 80, device: 'eth1' })).toMatchObject(
      {
        isCertain: true,
      },
    );
    expect(markRules).toMatchObject([{ mark: 7 }]);
  });

  it('a NAT rule with a set that is too large to list may match', async () => {
    const director = await startDirector();
    await director.sh(`{ echo 'table ip own { set many { type ipv4_addr; elements = {'
      awk 'BEGIN { for (n = 0; n < 70000; n++) printf "100.%d.%d.%d,\\n", 100 + n / 10000, 100 + n / 100 % 100, 100 + n % 100 }'
      echo '10.77.1.100 }; }; chain pre { type nat hook prerouting priority -100; ip daddr @many dnat to 10.77.2.21; }; }'
    } | nft -f -`);
    const printed = await director.sh(firewallFact.script(ALL_RULES), '-c');
    expect(printed.length).toBeLessThan(10_000);
    const request = { protocol: 'tcp', address: '10.77.1.100', port: 80, device: 'eth1' };
    expect(findCapture(firewallFact.parse(printed).natTables, request)).toMatchObject({ isCertain: false });
  });

  describe('ufw', () => {
    let director: FirewalledDirector;
    beforeAll(async () => {
      director = await startFirewalledDirector();
      await director.sh('ufw --force enable; cp /etc/ufw/*.rules /run; iptables-save >/run/4; ip6tables-save >/run/6');
    }, SETUP_TIMEOUT_MS);
    afterAll(() => director.stop());
    const reset = () => director.sh('cp /run/*.rules /etc/ufw; iptables-restore </run/4; ip6tables-restore </run/6');

    it.each(UFW_RULE_SETS)('with $title gets true verdicts', async ({ commands, doubts }) => {
      onTestFinished(reset);
      await director.sh(commands);
      await expectTrueVerdicts(director, doubts);
    });

    it('is opened to the peers only, and keeps the rules after a rule for another source', async () => {
      onTestFinished(reset);
      const rules = await openWithScript(director);
      expect(await findDroppedTraffic(director)).toEqual([]);
      expect(await findDroppedTraffic(director, FROM_STRANGER)).toEqual(FROM_STRANGER);
      await director.sh('ufw allow from 10.77.0.254');
      const facts = await director.readFacts({ opened: rules });
      expect(listAcceptRules(LB1, facts)).toEqual(rules);
      expect(messagesOf(listFirewallProblems(CHECKED, facts)).join()).toContain('protocol 112 from 10.77.1.12 (VRRP)');
    });

    it('is opened by the commands that check prints, also after ufw has loaded its files again', async () => {
      onTestFinished(reset);
      await director.sh('ufw allow 80/tcp');
      const problems = messagesOf(listFirewallProblems(CHECKED, await director.readFacts()));
      expect(problems[0]).toContain('the firewall (ufw, IPv4)');
      await paste(director, problems);
      expect(await findDroppedTraffic(director)).toEqual([]);
      await director.sh('ufw disable; ufw --force enable');
      expect(await findDroppedTraffic(director)).toEqual([]);
      const facts = await director.readFacts();
      expect([
        messagesOf(listFirewallProblems(CHECKED, facts)),
        messagesOf(listFirewallWarnings(CHECKED, facts)),
      ]).toEqual([[], []]);
    });

    it('only gets a warning from check if it drops nothing but ICMP errors', async () => {
      onTestFinished(reset);
      const [errors, others] = [true, false].map((is) => LB1.inbound.filter(({ icmpError }) => !!icmpError === is));
      await paste(
        director,
        messagesOf(listFirewallProblems({ ...CHECKED, inbound: others }, await director.readFacts())),
      );
      expect(await findDroppedTraffic(director)).toEqual(errors);
      const facts = await director.readFacts();
      expect(messagesOf(listFirewallProblems(CHECKED, facts))).toEqual([]);
      const warnings = messagesOf(listFirewallWarnings(CHECKED, facts));
      expect(warnings).toEqual(['ICMP type 3', 'ICMPv6 type 2'].map((text) => expect.stringContaining(text)));
      await paste(director, warnings);
      expect(await findDroppedTraffic(director)).toEqual([]);
    });

    it('is read without nft, and keeps the rules if no program can read it', async () => {
      const rules = listAcceptRules(LB1, await director.readFacts());
      await director.sh('mv /usr/sbin/nft /run');
      expect(listAcceptRules(LB1, await director.readFacts())).toEqual(rules);
      await director.sh('rm /usr/sbin/iptables-nft; ln -s /usr/bin/false /usr/sbin/iptables-nft');
      const facts = await director.readFacts({ opened: rules });
      expect(listAcceptRules(LB1, facts)).toEqual(rules);
      expect(messagesOf(listFirewallWarnings(LB1, facts))[0]).toContain(
        'cannot read the firewall (iptables-nft, filter)',
      );
    });
  });

  describe('firewalld', () => {
    let director: FirewalledDirector;
    beforeAll(async () => {
      director = await startFirewalledDirector();
      await director.sh(START_FIREWALLD);
    }, SETUP_TIMEOUT_MS);
    afterAll(() => director.stop());

    /** Allows as much time as an apply does, which grows with the number of commands. */
    function run(commands) {
      const script = `${PRELUDE}\nrun() {\n:\n${commands.map(renderForShell).join('')}}\nrun`;
      return director.sh(script, '-c', getDefaultTimeoutMs([{ commands }]));
    }

    const listCommands = (desired, facts) =>
      planHostChanges(desired, facts, CONTEXT).steps.flatMap(({ name, commands }) =>
        name.includes('firewalld') ? commands : [],
      );

    /** Runs the commands that an apply would run, and returns the rules that it would record. */
    async function converge(desired, opened = []) {
      const facts = await director.readFacts({ opened });
      const commands = listCommands(desired, facts);
      await run(commands);
      return { rules: listAcceptRules(desired, facts), commands };
    }

    const listConfiguration = () =>
      director.sh(
        'grep -rhE "rule|lvsctl" /etc/firewalld --include=*.xml || :; ls /etc/firewalld/policies/* 2>/dev/null || :',
      );

    it.each(FIREWALLD_RULE_SETS)('with $title gets true verdicts', async ({ commands, doubts }) => {
      onTestFinished(() => director.sh('firewall-cmd --reload'));
      await director.sh(commands);
      await expectTrueVerdicts(director, doubts);
    });

    it('is opened by manage to the peers only, also after a reload, and is closed again', async () => {
      const { rules } = await converge(LB1);
      await director.sh('firewall-cmd --reload');
      expect(await findDroppedTraffic(director)).toEqual([]);
      expect(await findDroppedTraffic(director, FROM_STRANGER)).toEqual(FROM_STRANGER);
      await expectTrueVerdicts(director);
      expect(await converge(LB1, rules)).toEqual({ rules, commands: [] });
      expect(messagesOf(listFirewallProblems(CHECKED, await director.readFacts({ opened: rules }))).join()).toContain(
        'would remove',
      );
      await converge(CHECKED, rules);
      expect(await listConfiguration()).toBe('');
      expect((await findDroppedTraffic(director)).map(({ purpose }) => purpose)).toContain('VRRP');
      await director.sh('firewall-cmd --reload');
    });

    it.runIf(inject('soak'))('keeps tracking the ICMP errors of source NAT on a VIP that DR shares', async () => {
      const inbound = SHARING_LB1.inbound.filter(({ icmpError, destination }) => icmpError?.quotedPorts && destination);
      const earlier = await converge({ ...LB1, inbound: LB1.inbound.filter(({ icmpError }) => icmpError) });
      const { rules } = await converge({ ...SHARING_LB1, inbound }, earlier.rules);
      onTestFinished(() => converge(CHECKED, rules));
      expect(inbound.map(({ family }) => family)).toEqual([4, 4, 6]);
      expect(await findDroppedTraffic(director, inbound)).toEqual([]);
      expect((await converge({ ...SHARING_LB1, inbound }, rules)).commands).toEqual([]);
      // These errors have no conntrack entry here, so firewalld drops them if they are still tracked.
      const ofNat = inbound.map((traffic) => ({ ...traffic, icmpError: { quotedPorts: [81, 81] } }));
      expect(await findDroppedTraffic(director, ofNat)).toEqual(ofNat);
    });

    const HTTP = LB1.inbound.find(({ protocol, port }) => protocol === 'tcp' && port === 80);
    const REPLY = LB1.inbound.find(({ forwarded, protocol }) => forwarded && protocol === 'tcp');
    const SYNC = LB1.inbound.find(({ purpose }) => purpose === 'connection sync');
    const withTraffic = (traffic) => ({ ...LB1, inbound: [traffic] });

    it('keeps a port open when its range is narrowed, and closes the rest', async () => {
      const wide = await converge(withTraffic({ ...HTTP, lastPort: 90 }));
      const facts = await director.readFacts({ opened: wide.rules });
      const { rules } = await converge(withTraffic(HTTP), wide.rules);
      onTestFinished(() => converge(CHECKED, rules));
      expect(await findDroppedTraffic(director, [HTTP, { ...HTTP, port: 90 }])).toMatchObject([{ port: 90 }]);
      expect(messagesOf(listFirewallProblems({ ...CHECKED, inbound: [HTTP] }, facts)).join()).toContain('would remove');
    });

    it.runIf(inject('soak'))('only warns with check if the rules of another cluster open a port', async () => {
      const other = { ...withTraffic({ ...HTTP, lastPort: 90 }), cluster: 'other' };
      const { rules: opened } = await converge(other);
      onTestFinished(() => converge(CHECKED, opened));
      const { shares } = addOtherShares(other, await director.readFacts({ opened }));
      const facts = await director.readFacts({ opened, shares });
      const checked = { ...CHECKED, inbound: [HTTP] };
      expect(listCommands(checked, facts)).toEqual([]);
      expect(messagesOf(listFirewallProblems(checked, facts))).toEqual([]);
      expect(messagesOf(listFirewallWarnings(checked, facts))).toEqual([
        expect.stringContaining('belong to the cluster other'),
      ]);
      expect(messagesOf(listFirewallWarnings(withTraffic(HTTP), facts))).toEqual([]);
    });

    it.runIf(inject('soak')).each([
      ['a range by a port', { ...HTTP, lastPort: 90 }, HTTP],
      ['a port by a range', HTTP, { ...HTTP, lastPort: 90 }],
      ['all ports by one', { ...HTTP, port: null }, HTTP],
      ['all sources by a peer', { ...SYNC, source: undefined }, SYNC],
      ['a range of NAT replies by a port', { ...REPLY, lastPort: 90 }, REPLY],
    ])('replaces %s without a gap, and wants the new rules after every command', async (_, before, after) => {
      const common = after.lastPort ? before : after;
      const readRecords = async () =>
        parseFirewallRecords((await director.sh("sed -n 's/^#: //p' /usr/local/lib/lvsctl/firewall")).split('\n'));
      let { rules: opened } = await converge(withTraffic(before));
      const old = opened;
      onTestFinished(() => converge(CHECKED, opened));
      const commands = listCommands(withTraffic(after), await director.readFacts({ opened }));
      for (const command of commands) {
        await run([command]);
        if (command.path?.endsWith('/firewall')) opened = await readRecords();
        expect(await findDroppedTraffic(director, [common])).toEqual([]);
        const rules = listAcceptRules(withTraffic(after), await director.readFacts({ opened }));
        expect(rules).toHaveLength(old.length);
        expect(rules).not.toEqual(old);
      }
      const { rules } = await converge(withTraffic(after), opened);
      expect((await converge(withTraffic(after), rules)).commands).toEqual([]);
      await converge(CHECKED, rules);
      expect(await listConfiguration()).toBe('');
    });

    it('needs its kernel modules for connections, but only gets a warning if ICMP errors alone need one', async () => {
      const readWithout = (name) => director.readFacts({ firewallSupport: { absentModules: [name] } });
      expect(messagesOf(checkPrograms(LB1, await readWithout('xt_CT'), null))).toEqual([
        expect.stringContaining('missing: xt_CT'),
      ]);
      const facts = await readWithout('xt_u32');
      expect(messagesOf(checkPrograms(SHARING_LB1, facts, null))).toEqual([]);
      expect(JSON.stringify(listAcceptRules(SHARING_LB1, facts))).not.toContain('u32');
      expect(messagesOf(listFirewallWarnings(SHARING_LB1, facts)).join()).toMatch(/large answers hang.*module xt_u32/);
      const rhel = { ...facts, system: { ...facts.system, distribution: ['rhel'], kernel: '5.14.0-503.el9.x86_64' } };
      expect(messagesOf(listFirewallWarnings(SHARING_LB1, rhel)).join()).toMatch(
        /large answers hang.*no package has xt_u32/,
      );
      const advice = messagesOf(listFirewallProblems({ ...SHARING_LB1, opens: false }, rhel)).join();
      expect(advice).toMatch(/no package has xt_u32.*--notrack/s);
      expect(advice).not.toMatch(/dnf install|-m u32/);
    });

    it.runIf(inject('soak'))('warns before it removes an ICMP rule that the host cannot replace', async () => {
      const inbound = SHARING_LB1.inbound.filter(({ icmpError, destination }) => icmpError?.quotedPorts && destination);
      const sharing = { ...SHARING_LB1, inbound };
      const earlier = { ...LB1, inbound: LB1.inbound.filter(({ icmpError }) => icmpError) };
      const { rules: opened } = await converge(earlier);
      onTestFinished(() => converge(CHECKED, opened));
      expect(messagesOf(listFirewallWarnings(sharing, await director.readFacts({ opened })))).toEqual([]);
      const facts = await director.readFacts({ opened, firewallSupport: { absentModules: ['xt_u32'] } });
      expect(messagesOf(listFirewallWarnings(earlier, facts))).toEqual([]);
      expect(messagesOf(listFirewallWarnings(sharing, facts)).join()).toMatch(
        /after the apply.*large answers hang.*module xt_u32/,
      );
      await run(listCommands(sharing, facts));
      expect(await findDroppedTraffic(director, inbound)).not.toEqual([]);
    });

    it('gets the permanent rules that an interrupted apply had only loaded', async () => {
      const desired = { ...LB1, inbound: LB1.inbound.filter(({ purpose }) => purpose === 'peer sync') };
      const before = await director.readFacts();
      const rules = listAcceptRules(desired, before);
      onTestFinished(() => converge(CHECKED, rules));
      await run(listCommands(desired, before).slice(0, 2));
      expect(await listConfiguration()).toBe('');
      await converge(desired, rules);
      expect(await listConfiguration()).toContain('rule');
      expect((await converge(desired, rules)).commands).toEqual([]);
    });

    it('gets no permanent rule that cannot be loaded, from manage or from the commands of check', async () => {
      const inbound = LB1.inbound.filter(({ purpose }) => purpose === 'service dr');
      await director.sh('mkdir /run/away; mv /usr/lib/*/xtables/libxt_CT.so /run/away');
      onTestFinished(async () => {
        await director.sh('mv /run/away/* /usr/lib/*/xtables/; rm /run/lvsctl-firewalld.pending');
        await converge(CHECKED, rules);
      });
      const rules = listAcceptRules({ ...LB1, inbound }, await director.readFacts());
      await paste(
        director,
        messagesOf(listFirewallProblems({ ...CHECKED, inbound }, await director.readFacts())),
      ).catch(() => {});
      await expect(converge({ ...LB1, inbound })).rejects.toThrow('COMMAND_FAILED');
      expect(await director.sh('cat /etc/firewalld/direct.xml || :')).not.toContain('notrack');
    });

    it.runIf(inject('soak'))(
      'is opened by the commands that check prints, and keeps or loses its rules while it is stopped',
      async () => {
        const rules = listAcceptRules(LB1, await director.readFacts());
        const problems = messagesOf(listFirewallProblems(CHECKED, await director.readFacts()));
        expect(problems[0]).toContain('the firewall (firewalld');
        await paste(director, problems);
        expect(await findDroppedTraffic(director)).toEqual([]);
        expect(messagesOf(listFirewallProblems(CHECKED, await director.readFacts()))).toEqual([]);
        await director.sh(STOP_FIREWALLD);
        expect(await converge(LB1, rules)).toEqual({ rules, commands: [] });
        await converge(CHECKED, rules);
        expect(await listConfiguration()).toBe('');
      },
    );
  });
});
