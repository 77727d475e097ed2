import { describe, expect, it } from 'vitest';
import { checkKeepalivedCompatibility } from '../../../../src/controller/convert/keepalived/compatibility.ts';
import { exportKeepalived } from '../../../../src/controller/convert/keepalived/export/export-keepalived.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { importSample, importText, read } from './import-sample.ts';

const front = (instance) => ({ instances: [{ name: 'front', ...instance }] });
const script = (settings) => ({ scripts: [settings] });
const check = (settings) => ({ services: [{ realservers: [{ checks: [settings] }, { checks: [settings] }] }] });

describe('a setting that keeps its meaning', () => {
  it.each([
    ['regex-no-match', check({ body: null, notBody: 'FAILED' })],
    ['udp-require-reply', check({ requireReply: true })],
    ['control', front({ authentication: { pass: { value: 'example' } } })],
    ['strict-password', front({ authentication: null })],
    ['pass-without-type', front({ authentication: null })],
    ['pass-escaped', front({ authentication: { pass: { value: 'ex#mple' } } })],
    ['v2-fraction-interval', front({ advertIntervalMs: 2000 })],
    ['empty-unicast-peer', front({ transport: 'multicast' })],
    ['peer-with-prefix', front({ foreignPeers: ['192.0.2.12'], speakers: [{ source: '192.0.2.11' }] })],
    ['pair-peer-only', front({ foreignPeers: [], speakers: [{ source: '10.77.1.11' }, { source: '10.77.1.12' }] })],
    ['parameters', front({ speakers: [{ interface: 'eth0' }] })],
    ['conditions', front({ speakers: [{ priority: 110 }] })],
    ['missing-last-brace', front({ vrid: 61 })],
    ['notify-script-user', front({ notify: { user: 'root', unconfined: true } })],
    ['script-user-default', script({ user: 'root', unconfined: true })],
    ['script-escaped-quotes', script({ run: ['/bin/sh', '-c', 'test -d /run'] })],
    ['script-on-path', script({ run: ['pidof', 'exampled'] })],
    ['script-dev-tcp', script({ run: ['/bin/bash', '-c', '</dev/tcp/192.0.2.11/80', 'lvs-shell'] })],
    ['script-weight-single', front({ track: { scripts: [{ name: 'alive' }] } })],
    ['script-weight-small', front({ track: { scripts: [{ name: 'alive' }] } })],
    ['script-weight-nopreempt', front({ track: { scripts: [{ name: 'alive' }] } })],
    ['auth-ah', front({ authentication: { type: 'ah' } })],
    ['vip-no-track', front({ vips: [{}, { interface: 'eth1', noTrack: true }] })],
    ['vmac-name', front({ virtualMac: { enabled: true, name: 'front0' } })],
    ['script-fall', script({ fall: 1 })],
    ['script-reverse', script({ reverse: true, weight: -30 })],
    ['group-track-script', { instances: Array(2).fill({ track: { scripts: [{ name: 'alive', weight: 0 }] } }) }],
    ['misc-check-user', check({ user: 'root', unconfined: true })],
    ['misc-check-on-path', check({ run: ['test', '-e', '/run/app.ok'] })],
    ['misc-check-timeout', check({ timing: { timeoutMs: 20_000, retries: 0 } })],
    [
      'check-defaults',
      check({ timing: { intervalMs: 60_000, timeoutMs: 5000, retries: 1, retryDelayMs: 3000, rise: 1 } }),
    ],
    ['tcp-nb-get-retry', check({ timing: { retries: 1, retryDelayMs: 5000 } })],
    ['status-code-lines', check({ status: [200, 302].map((status) => [status, status]) })],
    ['fail-open', { services: [{ failOpenShare: 1, start: 'up', onFail: { action: 'remove' } }] }],
    ['same-host-two-ports', { services: [{ realservers: [{ port: 8081 }, { port: 8082 }] }] }],
    ['director-is-realserver', { realservers: [{ name: 'lb1' }, { name: 'lb2' }] }],
    ['dead-keywords', { services: [{ name: 'http' }] }],
    ['fwmark-service', { services: [{ mark: 9, externalMark: { family: 4 }, listen: [] }] }],
    ['nat-no-inside-vip', { realservers: [{ externalGateway: true }, { externalGateway: true }] }],
    ['nat-without-sync-group', { realservers: [{ externalGateway: true }] }],
    ['service-without-vrrp', { externalVips: ['192.0.2.100'], services: [{ name: 'http' }] }],
    [
      'realserver-notify',
      {
        services: [
          {
            notify: { down: null },
            realservers: ['192.0.2.21', '192.0.2.22'].map((address) => ({
              address,
              notify: { down: ['/usr/local/bin/fence', address] },
            })),
          },
        ],
      },
    ],
    [
      'pair-script-differs',
      script({
        run: ['/usr/local/bin/probe', '192.0.2.11'],
        perDirector: { lb2: { run: ['/usr/local/bin/probe', '192.0.2.12'] } },
      }),
    ],
    [
      'pair-own-realserver',
      {
        services: [
          {
            realservers: [{ address: '192.0.2.21', weight: 1 }, { unused: true }],
            perDirector: { lb2: { realservers: [{ address: '192.0.2.22', weight: 1 }, { unused: true }] } },
          },
        ],
      },
    ],
    ['mail', { alerts: { smtp: { to: ['ops@example.com'], tls: 'none' } } }],
  ])('%s', (name, expected) => {
    const { config, lost, required } = importSample(name);
    expect({ lost, required }).toEqual({ lost: [], required: [] });
    expect(config).toMatchObject(expected);
  });

  it.each([
    ['fwmark-service', 'DECIDE: add `listen`'],
    ['nat-no-inside-vip', 'DECIDE: NAT replies must pass the MASTER'],
    ['script-weight-small', 'DECIDE: when script alive fails on lb1'],
    ['service-without-vrrp', 'DECIDE: no VRRP instance holds these addresses'],
  ])('%s asks what keepalived.conf does not say', (name, question) => {
    expect(importSample(name).text).toContain(question);
  });

  it('tells that the VIP and the gateway of NAT do not fail over together', () => {
    expect(importSample('nat-without-sync-group').notes.map(({ why }) => why)).toContainEqual(
      expect.stringContaining('do not fail over together'),
    );
  });

  it.each([
    ['notify /bin/a nobody', { user: 'nobody', any: ['/bin/a'] }],
    ['notify /bin/a nobody adm', { user: 'nobody', group: 'adm', any: ['/bin/a'] }],
    ['notify "sudo /bin/a" nobody', { user: 'nobody', unconfined: true, any: ['sudo', '/bin/a'] }],
    [
      'notify_master /bin/a root\nnotify /bin/b nobody adm',
      {
        user: 'root',
        unconfined: true,
        master: ['/bin/a'],
        any: ['runuser', '-u', 'nobody', '-g', 'adm', '--', '/bin/b'],
      },
    ],
  ])('keeps the owner of %j', (lines, expected) => {
    const { config, lost } = importSample('control', (text) => text.replace('priority 100', lines));
    expect(lost).toEqual([]);
    expect(config.instances[0].notify).toEqual({
      master: null,
      backup: null,
      fault: null,
      stop: null,
      timeout: 'none',
      ...expected,
    });
  });

  it('keeps interface names that differ between the directors', () => {
    const second = (name) =>
      `vrrp_instance back {\ninterface ${name}\nvirtual_router_id 9\nvirtual_ipaddress {\n10.9.0.1\n}\n}\n`;
    const { config, lost } = importSample(
      'pair-script-differs',
      (text) => text + second(text.includes('110') ? 'eth1' : 'ens4'),
    );
    expect(lost).toEqual([]);
    expect(config.instances[1].speakers.map((router) => router.interface)).toEqual(['eth1', 'ens4']);
  });

  it('shares the timing of checks in check_defaults', () => {
    const { check_defaults, services } = importSample('check-defaults').yaml;
    expect(check_defaults).toEqual({
      interval: '1m',
      timeout: '5s',
      retries: 1,
      retry_delay: '3s',
      rise: 1,
      flap_damping: false,
    });
    expect(services.http.checks).toEqual([{ http: '/report' }]);
  });

  it('has no fallback in a hashing scheduler, unless keepalived.conf sets it', () => {
    const importScheduler = (lines) => importSample('fail-open', (text) => text.replace('lb_algo rr', lines)).config;
    const configs = ['lb_algo sh', 'lb_algo sh\nsh-fallback'].map(importScheduler);
    expect(configs.map(({ services }) => services[0].schedulerFallback)).toEqual([false, true]);
  });

  it('ignores a script with a weight in a member of a sync group', () => {
    const trackInMember = (text) =>
      text.replace(/track_script \{[^}]*\}/, '').replace('priority 100', '$&\ntrack_script { alive weight -20 }');
    const { config, notes } = importSample('group-track-script', trackInMember);
    expect([config.scripts, config.instances[0].track.scripts]).toEqual([[], []]);
    expect(notes).toContainEqual(expect.objectContaining({ kind: 'harmless', what: 'alive' }));
  });

  it('reports a repeated notify command, which keepalived ignores', () => {
    const repeat = (text) => text.replace('priority 100', 'notify /bin/a\nnotify /bin/b');
    const { config, notes } = importSample('control', repeat);
    expect(config.instances[0].notify.any).toEqual(['/bin/a']);
    expect(notes).toContainEqual(expect.objectContaining({ kind: 'harmless', what: 'notify /bin/b' }));
  });

  it('sends no mail without smtp_alert', () => {
    const { config, lost } = importSample('mail', (text) => text.replace('smtp_alert', ''));
    expect([config.alerts.smtp, lost]).toEqual([null, []]);
  });
});

describe('a setting that the topology cannot express as it is', () => {
  it.each([
    ['script-fall', /script ".*"/, 'script ./check', { scripts: { alive: { run: ['./check'] } } }],
    ['script-fall', 'user root', 'user a@b', { scripts: { alive: { user: 'a@b' } } }],
  ])('%s with an invalid value is kept as an open question, and the topology is refused', (name, from, to, kept) => {
    const { yaml, text, required } = importSample(name, (original) => original.replace(from, to));
    expect(yaml).toMatchObject(kept);
    expect(text).toContain('# DECIDE (required): ');
    const errors = loadTopology(text, 'topology.yaml').problems.filter(({ severity }) => severity === 'error');
    expect(new Set(errors.map(({ path }) => path))).toEqual(new Set(required));
  });

  it.each([
    ['include-absolute', 'include /etc/keepalived/example.d/*.conf'],
    ['sorry-local-port', 'sorry_server'],
  ])('%s is reported as lost', (name, what) => {
    expect(importSample(name).lost).toContain(what);
  });
});

describe('an edited sample', () => {
  const replace = (from, to) => (text) => text.replace(from, to);
  const prepend = (line) => (text) => `global_defs {\n${line}\n}\n${text}`;

  it.each([
    ['the sync ID of the instance', 'control', prepend('lvs_sync_daemon eth0 front'), { sync: { id: 61 } }],
    ['a sync ID without a keyword', 'control', prepend('lvs_sync_daemon eth0 front 7'), { sync: { id: 7 } }],
    [
      'the old sync keyword',
      'control',
      replace('priority 100', 'lvs_sync_daemon_interface eth1'),
      { sync: { interface: 'eth1', id: 0 } },
    ],
    ['no sync ID', 'control', prepend('lvs_sync_daemon eth0'), { sync: { id: 0 } }],
    ['a misspelled keyword', 'fail-open', replace('lb_algo rr', 'lb-algo rr'), { services: [{ scheduler: 'wlc' }] }],
    [
      'an invalid priority',
      'control',
      replace('priority 100', 'priority 90,'),
      front({ speakers: [{ priority: 100 }] }),
    ],
    ['a quorum of 0', 'fail-open', replace('lb_algo rr', 'quorum 0'), { services: [{ quorum: { weight: 1 } }] }],
    [
      'no opening brace',
      'fail-open',
      replace('100 80 {', '100 80'),
      { services: [{ scheduler: 'rr', realservers: [{}, {}] }] },
    ],
    [
      'an unknown block, whose closing brace ends the instance',
      'control',
      replace(/\}\s*$/, 'track_scripts {\n}\nadvert_int 5\n}\n'),
      front({ advertIntervalMs: 1000 }),
    ],
    ['a method in small letters', 'fail-open', replace('lb_kind DR', 'lb_kind dr'), { services: [{ mode: 'nat' }] }],
    ['an unknown scheduler', 'fail-open', replace('lb_algo rr', 'lb_algo RR'), { services: [{ scheduler: 'wlc' }] }],
    ['a script below its instance', 'script-fall', replace(/(vrrp_script[^}]*\})(.*)/s, '$2\n$1'), { scripts: [] }],
    [
      'script security',
      'script-user-default',
      prepend('enable_script_security'),
      script({ user: 'keepalived_script' }),
    ],
    ['a weight on the owner', 'script-weight-single', replace(/priority \d+/, 'priority 255'), { scripts: [] }],
    [
      'a single director that syncs',
      'fail-open',
      prepend('lvs_sync_daemon eth0 front'),
      { sync: { unmanagedPeers: true } },
    ],
    ['no refresh of gratuitous ARP', 'control', (text) => text, front({ garp: { refreshMs: 0 } })],
    [
      'mail only about one instance',
      'mail',
      (text) =>
        `${text}\nvrrp_instance back {\ninterface eth0\nvirtual_router_id 9\nvirtual_ipaddress { 10.9.0.1 }\n}\n`,
      { instances: [{ alert: true }, { alert: false }] },
    ],
    [
      'a loopback realserver',
      'fail-open',
      replace('192.0.2.21', '127.0.0.1'),
      { realservers: [{ unmanaged: true }, {}] },
    ],
    [
      'the method repeated',
      'fail-open',
      replace('TCP_CHECK', 'lvs_method DR\nTCP_CHECK'),
      { services: [{ mode: 'dr' }] },
    ],
    [
      'a local mail sender',
      'mail',
      replace(/notification_email_from.*/, 'notification_email_from root'),
      { alerts: { smtp: { from: 'root@localhost' } } },
    ],
    ['a repeated instance', 'control', (text) => text + text.replace('61', '62'), front({ vrid: 61 })],
    [
      'a VIP of the other family',
      'control',
      replace(/virtual_ipaddress \{\s*\S+/, '$&\n2001:db8::1'),
      front({ vips: [{ address: '192.0.2.100' }] }),
    ],
    [
      'AH with version 3',
      'auth-ah',
      replace(/state \w+/, 'state MASTER\nnopreempt\nversion 3'),
      front({ preempt: true }),
    ],
    [
      'other words after a VIP',
      'control',
      replace(/virtual_ipaddress \{\s*\S+/, '$& // public'),
      front({ vips: [{ address: '192.0.2.100' }] }),
    ],
    ['no mail sender', 'mail', replace(/notification_email_from.*/, ''), { alerts: { smtp: { tls: 'none' } } }],
    ['unquoted arguments', 'script-fall', replace(/script ".*"/, 'script /bin/a b c'), script({ run: ['/bin/a'] })],
    ['ops with TCP', 'fail-open', replace('lb_algo rr', 'ops'), { services: [{ onePacket: false }] }],
    [
      'a sorry port with DR',
      'fail-open',
      replace('lb_algo rr', 'sorry_server 192.0.2.30 81'),
      { services: [{ sorry: { port: null } }] },
    ],
    [
      'a condition for one director',
      'pair-peer-only',
      replace(/priority 100/, '@^lb1 priority 90'),
      front({ speakers: [{ priority: 110 }, { priority: 90 }] }),
    ],
  ])('keeps its meaning with %s', (_what, name, edit, expected) => {
    const { config, lost } = importSample(name, edit);
    expect(lost).toEqual([]);
    expect(config).toMatchObject(expected);
  });

  it.each([
    [
      'sync of global_defs',
      'pair-peer-only',
      (text) => (text.includes('110') ? prepend('lvs_sync_daemon eth0 front')(text) : text),
    ],
    ['real_server 192.0.2.22 80', 'fail-open', replace(/TCP_CHECK \{[^}]*\}/, 'TCP_CHECK')],
    [
      'unicast_peer',
      'director-is-realserver',
      (text) => text.replace(/unicast_peer \{/, text.includes('110') ? '$&\n192.0.2.44' : '$&'),
    ],
    [
      'omega',
      'fail-open',
      (text) => text.replace('lb_algo rr', 'omega').replaceAll('TCP_CHECK', 'notify_down /bin/a\n$&'),
    ],
  ])('reports %s as lost', (what, name, edit) => {
    expect(importSample(name, edit).lost).toEqual([what]);
  });

  it.each([
    ['auth_pass example', 'auth_pass=example'],
    ['priority 100', 'auth_pas example'],
  ])('does not print the password if %j becomes %j', (from, to) => {
    const { notes } = importSample('control', replace(from, to));
    expect(notes.filter(({ code }) => code === 'unknown-keyword')).toHaveLength(1);
    expect(JSON.stringify(notes)).not.toContain('example');
  });
});

describe('the comparison before a migration', () => {
  const compare = (name) =>
    checkKeepalivedCompatibility(importSample(name).config, 'lb1', read(`${name}.conf`), () => []);

  it.each(['strict-password', 'empty-unicast-peer', 'peer-with-prefix', 'same-vrid-two-interfaces'])(
    'accepts the import of %s',
    (name) => {
      expect(compare(name).vrrpProblems).toEqual([]);
    },
  );
});

describe('export', () => {
  const exportText = (config) => exportKeepalived(config, 'shown').files[0].text;

  it('does not require a reply that the UDP check does not expect', () => {
    const text = exportText(loadTopology(read('export-udp.yaml').text, 'topology.yaml').config);
    expect(text).toContain('UDP_CHECK');
    expect(text).not.toContain('require_reply');
  });

  it('restores the weight of a reversed script', () => {
    expect(exportText(importSample('script-reverse').config)).toMatch(/weight 30 reverse\n.*alive weight 30\n/s);
  });
});

describe('a command that controls keepalived', () => {
  const importCommand = (command) =>
    importSample('script-stops-keepalived', (text) => text.replace('/usr/bin/systemctl stop keepalived', command)).lost;

  it.each([
    'systemctl stop keepalived',
    'systemctl --no-block restart nginx keepalived',
    'service keepalived stop',
    'init.d/keepalived stop',
    'killall -9 keepalived',
    'kill $(cat /run/keepalived',
  ])('is reported: %s', (command) => {
    expect(importCommand(`/bin/sh -c '${command}.pid'`)).toEqual([command]);
  });

  it.each(['killall -0 keepalived', 'systemctl status keepalived', 'pkill -f /etc/keepalived/watch.sh'])(
    'is not mistaken for: %s',
    (command) => expect(importCommand(command)).toEqual([]),
  );
});

describe('a line that keepalived reads in an unexpected way', () => {
  it('is a loss if a no-break space hides it', () => {
    const { config, lost } = importSample('fail-open', (text) => text.replace('lb_algo', '\u00a0lb_algo'));
    expect([config.services[0].scheduler, lost]).toEqual(['wlc', ['\u00a0lb_algo rr']]);
  });

  it('is named with its value if it is an invalid VRID', () => {
    const { notes } = importText('vrrp_instance one {\ninterface eth0\nvirtual_router_id ID\n}');
    expect(notes).toContainEqual(
      expect.objectContaining({ kind: 'lost', at: { file: 'lb1.conf', line: 3 }, what: 'virtual_router_id ID' }),
    );
  });

  it.each([
    [':staff', 'staff'],
    [':', undefined],
  ])('has the group in `script_user ops %s`', (word, group) => {
    const { config } = importSample(
      'script-user-default',
      (text) => `global_defs {\nscript_user ops ${word}\n}\n${text}`,
    );
    expect([config.scripts[0].user, config.scripts[0].group]).toEqual(['ops', group]);
  });
});
