/**
 * Gathers the commonly used Ansible facts with one shell script, without Python. Runs only if the playbook or the
 * inventory refers to facts.
 */

import { formatWithHints, toHostFailure } from '../../reach/host-failure.ts';
import { sh } from '../../transport/shell/sh-template.ts';
import type { Playbook, Variables } from '../definition/playbook.ts';
import { hasTemplate } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { HostState, PlayHost } from './host-state.ts';
import { MISSING_FACT } from './missing-facts.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import { disconnect, sendSteps } from './send-task-scripts.ts';
import { resolveLogin } from './task-connection.ts';
import { TaskError, withPosition } from './task-error.ts';
import { resolveTaskUser } from './task-host-and-user.ts';
import { createScope } from './variable-scope.ts';

const FACT_REFERENCE =
  /ansible_facts|hostvars|src:.*\{\{|\bansible_(?:hostname|nodename|fqdn|domain|os_family|distribution|kernel|architecture|machine|system|processor|memtotal|default_ipv|all_ipv|interfaces|pkg_mgr|service_mgr|date_time|user_id|lo\b|(?:eth|en[a-z]|bond|br|wl[a-z]+)\d)/;

export function referencesFacts({ texts }: Pick<Playbook, 'texts'>, hosts: readonly PlayHost[]): boolean {
  // An encrypted value is a getter, and is never a template.
  const listValues = ({ vars }: PlayHost): unknown[] =>
    Object.values(Object.getOwnPropertyDescriptors(vars)).map(({ value }) => value);
  return [...texts, ...hosts.map((host) => JSON.stringify(listValues(host)))].some(
    (text) => FACT_REFERENCE.test(text) || MISSING_FACT.test(text),
  );
}

const FACTS_SCRIPT = sh`
uname -snrm
lvs_name=$(getent ahosts "$(uname -n)" 2>/dev/null | sed 's/ .*//;q')
echo $([ -z "$lvs_name" ] || getent hosts "$lvs_name" | sed 's/^[^ ]* *//;q')
nproc 2>/dev/null || echo 1
sed -n 's/^MemTotal: *\([0-9]*\).*/\1/p' /proc/meminfo
date '+%Y-%m-%dT%H:%M:%S%z %s'
for lvs_name in apt-get dnf yum zypper apk pacman none; do command -v $lvs_name >/dev/null 2>&1 && break; done
echo $lvs_name
if [ -d /run/systemd/system ]; then lvs_name=systemd
elif command -v initctl >/dev/null 2>&1 && [ -d /etc/init ]; then lvs_name=upstart
elif [ -e /sbin/openrc ]; then lvs_name=openrc
elif [ -d /etc/init.d ]; then lvs_name=sysvinit
else lvs_name=service; fi
echo "$lvs_name $(cat /proc/1/comm 2>/dev/null)"
echo ==os
cat /etc/os-release 2>/dev/null
sed 's/^/DEBIAN_VERSION=/' /etc/debian_version 2>/dev/null
echo ==route
ip -4 route show default 2>/dev/null
echo ==addresses
ip -o link show 2>/dev/null
ip -o addr show 2>/dev/null
echo ==user
id -un
:`;

export async function gatherFacts(playBatch: PlayBatch, hosts: readonly HostState[]): Promise<void> {
  const { options } = playBatch.run;
  // As in Ansible, each play gathers the facts again, because an earlier play may have changed the host.
  const reachable = hosts.filter(({ host, status }) => status === 'ok' && !host.connection.isUnmanaged);
  if (reachable.length === 0) return;
  options.emit({
    type: 'task',
    name: 'Gathering Facts',
    handler: false,
    place: `${playBatch.play.place.file}:${playBatch.play.place.line}`,
  });
  await Promise.all(reachable.map((state) => gatherHostFacts(playBatch, state)));
}

async function gatherHostFacts(playBatch: PlayBatch, state: HostState): Promise<void> {
  const { options } = playBatch.run;
  const event = { type: 'result' as const, host: state.host.name, task: 'Gathering Facts' };
  try {
    const { login, user } = resolvePlayLogin(playBatch, state);
    const [output] = await sendSteps(options, login, [{ name: 'facts', text: FACTS_SCRIPT.shell, isolated: true }]);
    state.facts = { ...parseFacts(output?.stdout ?? ''), ...(user === null ? {} : { ansible_user_id: user }) };
    state.counts.ok += 1;
    options.emit({ ...event, status: 'ok', result: { changed: false } });
  } catch (error) {
    const cause = toHostFailure(state.host.name, error);
    const status = error instanceof TaskError ? 'failed' : 'unreachable';
    const msg = formatWithHints(cause);
    const result = { changed: false, failed: true, unreachable: status === 'unreachable', msg };
    state.counts[status] += 1;
    Object.assign(state, { status, failure: { task: 'Gathering Facts', result, cause } });
    await disconnect(state);
    if (!options.signal.aborted) options.emit({ ...event, status, result });
  }
}

function resolvePlayLogin(playBatch: PlayBatch, state: HostState): { login: HostState; user: string | null } {
  const { play } = playBatch;
  // The names of vars_files may contain facts, so these files cannot be loaded yet.
  const withoutFiles = {
    ...playBatch,
    play: { ...play, varsFiles: play.varsFiles.filter(({ file }) => !hasTemplate(String(file))) },
    files: new Map(),
  };
  const scope = createScope(withoutFiles, state);
  try {
    const login = resolveLogin(withoutFiles, state, play, scope);
    return { login, user: resolveTaskUser(play.settings, login, scope) };
  } catch (error) {
    throw error instanceof TemplateError ? new TaskError(withPosition(play.place, error.message)) : error;
  }
}

const OS_FAMILIES: readonly (readonly [RegExp, string])[] = [
  [/debian|ubuntu/, 'Debian'],
  [/rhel|fedora|centos/, 'RedHat'],
  [/suse/, 'Suse'],
  [/alpine/, 'Alpine'],
  [/arch/, 'Archlinux'],
];

const DISTRIBUTION_NAMES: Readonly<Record<string, string>> = {
  debian: 'Debian',
  ubuntu: 'Ubuntu',
  fedora: 'Fedora',
  centos: 'CentOS',
  rhel: 'RedHat',
  alpine: 'Alpine',
  rocky: 'Rocky',
  almalinux: 'AlmaLinux',
  amzn: 'Amazon',
  ol: 'OracleLinux',
  arch: 'Archlinux',
  sles: 'SLES',
  'opensuse-leap': 'openSUSE Leap',
};

export function parseFacts(output: string): Variables {
  const [head = '', os = '', route = '', addresses = '', user = ''] = output.split(/^==\w+\n/m);
  const [names = '', aliases = '', processors, memory, date = '', packages = '', services = ''] = head
    .trim()
    .split('\n');
  const [system, nodename = '', kernel, machine] = names.split(' ');
  // Like Python's socket.getfqdn: the first name of the host's address that has a dot.
  const fqdn = aliases.split(' ').find((name) => name.includes('.')) ?? (aliases.split(' ')[0] || nodename);
  const [iso = '', epoch = ''] = date.split(' ');
  return {
    ansible_system: system,
    ansible_nodename: nodename,
    ansible_hostname: nodename.split('.')[0],
    ansible_fqdn: fqdn,
    ansible_domain: fqdn.split('.').slice(1).join('.'),
    ansible_kernel: kernel,
    ansible_machine: machine,
    ansible_architecture: machine,
    ansible_processor_vcpus: Number(processors),
    ansible_processor_nproc: Number(processors),
    ansible_memtotal_mb: Math.floor(Number(memory) / 1024),
    ansible_pkg_mgr: packages === 'apt-get' ? 'apt' : packages,
    ansible_service_mgr: findServiceManager(services),
    ansible_user_id: user.trim(),
    ansible_date_time: parseDateTime(iso, epoch),
    ...parseDistribution(os),
    ...parseNetwork(route, addresses),
  };
}

const INIT_PROGRAMS: Readonly<Record<string, string>> = {
  procd: 'openwrt_init',
  'runit-init': 'runit',
  svscan: 'svc',
  'openrc-init': 'openrc',
};

/** As in Ansible, the name of process 1 decides before the installed files, unless it is `init` or a shell. */
function findServiceManager(line: string): string {
  const [installed = '', first = ''] = line.split(' ');
  return /^(?:init)?$|sh$/.test(first) ? installed : (INIT_PROGRAMS[first] ?? first);
}

/** @param local - the local time with its offset, as in `2026-01-31T14:05:09+0100` */
function parseDateTime(local: string, epoch: string): Variables {
  const [date, time] = [local.slice(0, 10), local.slice(11, 19)];
  const [[year, month, day], [hour, minute, second]] = [date.split('-'), time.split(':')];
  const utc = new Date(Number(epoch) * 1000).toJSON()?.replace('.000', '');
  return { date, time, year, month, day, hour, minute, second, epoch, iso8601: utc, tz_offset: local.slice(19) };
}

function parseDistribution(text: string): Variables {
  const os = new Map([...text.matchAll(/^(\w+)="?([^"\n]*)"?$/gm)].map(([, key = '', value = '']) => [key, value]));
  const id = os.get('ID') ?? '';
  // On Debian, os-release has no point release.
  const pointRelease = id === 'debian' ? os.get('DEBIAN_VERSION')?.match(/^[\d.]+$/)?.[0] : undefined;
  const version = pointRelease ?? os.get('VERSION_ID') ?? '';
  const all = `${id} ${os.get('ID_LIKE') ?? ''}`;
  return {
    ansible_distribution: DISTRIBUTION_NAMES[id] ?? os.get('NAME') ?? 'Linux',
    ansible_distribution_version: version,
    ansible_distribution_major_version: version.split('.')[0],
    ansible_distribution_release: os.get('VERSION_CODENAME') ?? 'NA',
    ansible_os_family: OS_FAMILIES.find(([pattern]) => pattern.test(all))?.[1] ?? DISTRIBUTION_NAMES[id] ?? id,
  };
}

function parseNetwork(route: string, text: string): Variables {
  const addresses = [...text.matchAll(/^\d+: (\S+?)(?:@\S+)? +(inet6?) ([\da-f.:]+)\/(\d+)/gm)].map(
    ([, name = '', family, address = '', length]) => ({ name, family, address, prefix: Number(length) }),
  );
  const ipv4Addresses = addresses.filter(({ family, address }) => family === 'inet' && !address.startsWith('127.'));
  const [, gateway, name] = /^default(?: via (\S+))?.*? dev (\S+)/m.exec(route) ?? [];
  const main = ipv4Addresses.find((candidate) => candidate.name === name);
  const interfaces = [...new Set(text.match(/(?<=^\d+: )[^\s:@]+/gm))];
  const interfaceFacts = interfaces.map((device) => {
    const first = addresses.find((address) => address.name === device && address.family === 'inet');
    const ipv4 = first === undefined ? {} : { ipv4: { address: first.address, prefix: String(first.prefix) } };
    return [`ansible_${device.replaceAll(/[-.:]/g, '_')}`, { device, ...ipv4 }] as const;
  });
  return {
    ...Object.fromEntries(interfaceFacts),
    ansible_interfaces: interfaces,
    ansible_all_ipv4_addresses: ipv4Addresses.map(({ address }) => address),
    ansible_all_ipv6_addresses: addresses.flatMap((address) =>
      address.family === 'inet6' && address.address !== '::1' ? address.address : [],
    ),
    ansible_default_ipv4:
      main === undefined ? {} : { address: main.address, interface: name, gateway, prefix: String(main.prefix) },
  };
}
