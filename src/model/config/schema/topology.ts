/** The root of the topology schema. Validation, defaults, `lvsctl explain` and the JSON Schema all derive from it. */

import { defaulted, named, optional, type Parsed, record, required } from '../parser/combinators.ts';
import { name, oneOf, text } from '../parser/scalars.ts';
import { checkDefaults } from './check-timing-and-target.ts';
import { alerts, dns, ipvs, sync } from './cluster-settings.ts';
import { director, groups, realserver, sshDefaults } from './hosts.ts';
import { metrics } from './metrics.ts';
import { script } from './track-script.ts';
import { service } from './virtual-service.ts';
import { instance, syncGroup } from './vrrp-instance.ts';

export const topology = record(
  'a topology: a mapping with `cluster`, `directors`, `realservers`, `vrrp`, `services` …',
  {
    cluster: required(name, 'The name of the cluster. It appears in managed files, locks and logs.', 'shop', ''),
    ssh: sshDefaults,
    inventory: optional(
      text('a path', /./),
      'none',
      'The path of an Ansible YAML inventory. It provides SSH settings for the hosts with matching names.',
      '../example.yaml',
    ),
    firewall: defaulted(
      oneOf('manage', 'check', 'ignore'),
      'check',
      "How lvsctl treats the hosts' firewalls: `manage` opens the required ports, `check` reports those that are blocked, and `ignore` skips the firewall.",
      'Firewall rules are a security decision, so lvsctl changes them only if you set `firewall: manage`.',
      'manage',
    ),
    directors: required(
      named(name, director, 1),
      'The load balancers: the hosts that hold the VIPs and run IPVS.',
      '{ lb1: { dip: { eth1: 192.0.2.11 } } }',
      [],
    ),
    realservers: defaulted(
      named(name, realserver),
      '{}',
      'The backend hosts that handle client requests.',
      'A cluster that uses only VRRP needs no realservers or services.',
      '{ web1: { rip: 192.0.2.21 } }',
    ),
    groups: defaulted(
      groups,
      '{}',
      'Named groups of realservers, for use in services.',
      'Small clusters need no groups.',
      '{ v4: [web1, web2] }',
    ),
    scripts: defaulted(
      named(name, script),
      '{}',
      'Commands that run periodically on the directors. VRRP instances can track their results (`track.scripts`).',
      'No script is needed to detect a link failure, because a VRRP instance always tracks its own interface.',
      '{ nginx: { run: [/usr/bin/pgrep, nginx] } }',
    ),
    vrrp: defaulted(
      named(name, instance),
      '{}',
      'VRRP instances. Each is a set of VIPs that fails over between directors.',
      'A single director needs no VRRP.',
      '{ public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1, lb2] } }',
    ),
    sync_groups: defaulted(
      named(name, syncGroup),
      '{}',
      'Sync groups: sets of VRRP instances that fail over together.',
      'Sync groups are mainly needed for NAT, to keep the client-side VIP and the realserver-side VIP on the same director.',
      '{ both: [public, inside] }',
    ),
    sync: defaulted(
      sync,
      '{}',
      'IPVS connection sync between the directors, which lets connections survive a failover.',
      'Sync is enabled, with settings that also preserve idle connections.',
      '{ interface: eth1 }',
    ),
    ipvs: defaulted(
      ipvs,
      '{}',
      "Settings of IPVS, the kernel's load balancer.",
      'Each key in this section has its own default.',
      '{ timeouts: { tcp: 20m } }',
    ),
    alerts: defaulted(
      alerts,
      '{}',
      'Where to send alerts about VRRP state transitions and health changes.',
      'These events are always logged to the journal, even without alerts.',
      '{ webhook: { url: "https://alerts.example.com/hook" } }',
    ),
    metrics: defaulted(
      metrics,
      '{}',
      "Ways to collect the agents' metrics in addition to `lvsctl metrics`.",
      'The agent opens a metrics port only if you set `metrics.port`.',
      '{ textfile: /var/lib/prometheus/node-exporter/lvs.prom }',
    ),
    check_defaults: defaulted(
      checkDefaults,
      '{}',
      'The default timing for all health checks. Each check can override it.',
      'Each key in this section has its own default.',
      '{ interval: 10s, timeout: 1s }',
    ),
    dns: defaulted(
      dns,
      '{}',
      'DNS records for `lvsctl export dns`. Maps each domain name to its VIPs.',
      'Records are needed only for `lvsctl export dns`.',
      '{ www.example.com: [192.0.2.100] }',
    ),
    services: defaulted(
      named(name, service),
      '{}',
      'Virtual services: the addresses and ports that clients connect to, and how their traffic is balanced.',
      'A cluster that uses only VRRP needs no realservers or services.',
      '{ http: { listen: 192.0.2.100:80, mode: dr } }',
    ),
  },
);

export type RawTopology = Parsed<typeof topology>;
