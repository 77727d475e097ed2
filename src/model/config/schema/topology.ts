/** The root of the topology schema. Validation, defaults, `lvsctl explain` and the JSON Schema all derive from it. */

import * as z from 'zod/mini';
import { checkDefaults } from '../checks/shared-keys.ts';
import { unchecked } from '../field-schemas.ts';
import { list, named, type Parsed } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { hostAddress } from '../parser/network-values.ts';
import { asStored, record } from '../parser/record.ts';
import { flag, name, oneOf, text } from '../parser/scalars.ts';
import { alerts } from './alerts.ts';
import { bgp } from './bgp.ts';
import { dns, ipvs, masqueradedNetworks, metrics, sync } from './cluster-settings.ts';
import { director, groups, realserver, sshDefaults } from './hosts.ts';
import { EXTENSION_KEY, extendsField, includeField } from './include.ts';
import { selfDrain } from './self-drain.ts';
import { script } from './track-script.ts';
import { service } from './virtual-service.ts';
import { instance, syncGroup } from './vrrp-instance.ts';

export const topology = record(
  'a topology: a mapping with `cluster`, `directors`, `realservers`, `vrrp`, `services` …',
  {
    cluster: required(
      name,
      'The name of the cluster. The name appears in logs, in the cluster lock, and in the files that lvsctl writes on the hosts.',
      'shop',
      '',
    ).storedAs('cluster', { schema: z.string() }),
    extends: extendsField,
    include: includeField,
    ssh: sshDefaults,
    inventory: optional(
      text('a path', /./),
      'none',
      'The path of an Ansible inventory. Each director and realserver takes its SSH settings from the inventory host with the same name. A group can also take its realservers from the inventory.',
      '../example.yaml',
    ),
    firewall: defaulted(
      oneOf('manage', 'check', 'ignore'),
      'check',
      "What lvsctl does with the hosts' firewalls. With `manage`, lvsctl opens the required ports. With `check`, it only reports required ports that are blocked. With `ignore`, it does not look at the firewalls.",
      'Firewall rules are a security decision, so lvsctl changes them only if you set `firewall: manage`.',
      'manage',
    ).storedAs('firewall', { schema: unchecked() }),
    directors: required(
      named(name, director, 1),
      'The load balancers: the hosts that have the VIPs and run IPVS.',
      '{ lb1: { dip: { eth1: 192.0.2.11 } } }',
      [],
    ),
    realservers: defaulted(
      named(name, realserver),
      '{}',
      'The backend hosts that handle client requests.',
      'Realservers and services are optional, because a cluster that uses only VRRP does not need them.',
      '{ web1: { rip: 192.0.2.21 } }',
    ),
    groups: defaulted(
      groups,
      '{}',
      'Named groups of realservers, each as a list of names or as hosts of the inventory. A service can list a group name instead of each realserver in the group.',
      'Groups are optional, because in a small cluster each service can list its realservers by name.',
      '{ v4: [web1, web2] }',
    ),
    scripts: defaulted(
      named(name, script),
      '{}',
      'Commands that run periodically on the directors. A VRRP instance can list a script in `track.scripts` to react when the script fails.',
      'There are no scripts by default. A VRRP instance detects a link failure without a script, because it always tracks its own interface.',
      '{ nginx: { run: [/usr/bin/pgrep, nginx] } }',
    ),
    vrrp: defaulted(
      named(name, instance),
      '{}',
      'The VRRP instances of the cluster. Each instance is a set of VIPs that fails over between directors.',
      'VRRP instances are optional, because a cluster with a single director cannot fail over.',
      '{ public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1, lb2] } }',
    ),
    bgp: optional(
      bgp,
      'none',
      'VIPs that all directors announce by BGP, so that a router spreads the traffic over them (ECMP).',
      '{ daemon: external, announce: { wide: { vips: [198.51.100.100] } } }',
    ),
    external_vips: defaulted(
      list(hostAddress),
      '[]',
      'VIPs that another program or device brings to the directors, such as Pacemaker or a cloud API. Services can listen on these addresses. lvsctl never adds them to a director or removes them.',
      'The list is empty by default, so that a mistyped address in `listen` is an error.',
      '[192.0.2.120]',
    ).storedIfSet('externalVips'),
    sync_groups: defaulted(
      named(name, syncGroup),
      '{}',
      'Sync groups: sets of VRRP instances that fail over together.',
      "There are no sync groups by default. They are mainly needed for NAT, where the VIP for clients and the VIP that is the realservers' gateway must be on the same director.",
      '{ both: [public, inside] }',
    ),
    sync: defaulted(
      sync,
      '{}',
      'Settings for IPVS connection sync. The directors copy their connection tables to each other, so that connections survive a failover.',
      'By default connection sync is enabled, with settings that let even idle connections survive a failover.',
      '{ interface: eth1 }',
    ),
    masquerade: defaulted(
      list(asStored(masqueradedNetworks)),
      '[]',
      'Networks that use the directors as their gateway. The MASTER forwards their outbound connections, and translates the source address.',
      'The list is empty by default, because directors are usually not routers.',
      '{ from: 10.0.0.0/24, to: 192.0.2.100 }',
    ).storedIfSet('masquerade'),
    ipvs: defaulted(
      ipvs,
      '{}',
      "Settings of IPVS, the kernel's load balancer.",
      'This section is optional, because each of its keys has its own default.',
      '{ timeouts: { tcp: 20m } }',
    ),
    alerts: defaulted(
      alerts,
      '{}',
      'Where to send alerts about VRRP state transitions and health changes.',
      'No alerts are sent by default. The agent always logs VRRP state transitions and health changes to the journal.',
      '{ webhook: { url: "https://alerts.example.com/hook" } }',
    ),
    metrics: defaulted(
      asStored(metrics),
      '{}',
      'Settings that make each agent publish its Prometheus metrics on a TCP port or in a file. `lvsctl metrics` works without these settings.',
      'The agent opens a metrics port only if you set `metrics.port`.',
      '{ textfile: /var/lib/prometheus/node-exporter/lvs.prom }',
    ).storedAs('metrics', { isAddedLater: true }),
    check_defaults: defaulted(
      checkDefaults,
      '{}',
      'The default timing for all health checks. Each check can override these values.',
      'This section is optional, because each of its keys has its own default.',
      '{ interval: 10s, timeout: 1s }',
    ),
    retry_refused: defaulted(
      flag,
      'false',
      'Whether a realserver whose port has just closed makes TCP clients try again, instead of refusing them. A firewall rule on each managed realserver drops the refusals for a few seconds. The client repeats its SYN after one second, and reaches another realserver or the restarted process. The directors still see the refusals. The key has no effect in services with `source_nat`.',
      'It is off by default, because it adds a firewall rule to the realservers. `lvsctl init` turns it on.',
      'true',
    ).storedIfSet('retryRefused'),
    self_drain: optional(
      selfDrain,
      'false',
      'Whether each managed realserver drains itself before it shuts down, and gets the command `lvs-drain` for deploys. The directors ask each realserver once a second on TCP port 302, which is open only during such a drain.',
      '{ timeout: 5m }',
      'It is off by default, because it delays the shutdown of the realservers. `lvsctl init` turns it on.',
    ),
    dns: defaulted(
      dns,
      '{}',
      'The DNS records that `lvsctl export dns` prints. Each entry maps a domain name to a list of VIPs.',
      'This section is optional, because only `lvsctl export dns` needs DNS records.',
      '{ www.example.com: [192.0.2.100] }',
    ),
    services: defaulted(
      named(name, service),
      '{}',
      'Virtual services: the addresses and ports that clients connect to, and how their traffic is balanced.',
      'Realservers and services are optional, because a cluster that uses only VRRP does not need them.',
      '{ http: { listen: 192.0.2.100:80, mode: dr } }',
    ),
  },
  EXTENSION_KEY,
);

export type RawTopology = Parsed<typeof topology>;

/** The keys of each section's entries that may differ between the directors. */
export const PER_DIRECTOR_KEYS = {
  scripts: script.keys.per_director.differing,
  vrrp: instance.keys.per_director.differing,
  sync_groups: syncGroup.keys.per_director.differing,
  services: service.keys.per_director.differing,
};
export type PerDirectorSection = keyof typeof PER_DIRECTOR_KEYS;
