/** Lists what keepalived has read from a file, in the words of topology-facts.ts. The importer is not involved. */

const clampWeight = (weight) => Math.max(-253, Math.min(253, weight));

/** The text between the heading and the next one. */
function readSection(log, heading) {
  return new RegExp(`^-+< ${heading} >-+\\n([^]*?)(?=^-+<|$(?![^]))`, 'm').exec(log)?.[1] ?? '';
}

const splitAt = (text, start) =>
  text.split(new RegExp(`^(?=${start})`, 'm')).filter((part) => new RegExp(`^${start}`).test(part));
const read = (text, label) => new RegExp(`^\\s*${label} = (.*)$`, 'm').exec(text)?.[1];
const readNumber = (text, label) => Number.parseFloat(read(text, label) ?? '0');
const readList = (text, label) =>
  new RegExp(`^   ${label}.*\\n((?:     .*\\n)*)`, 'm').exec(text)?.[1].trim().split(/\n\s*/) ?? [];
const toMs = (seconds) => Math.round(seconds * 1000);
const toUser = (uid) => (uid.startsWith('0:') ? 'root' : 'nobody');

function readCommand(text, label) {
  const [, command, uid] = /^(.*), uid:gid (.*)$/.exec(read(text, label) ?? '') ?? [];
  return command === undefined ? 'none' : `${command.replaceAll("'", '').replace('/usr/bin/', '')} as ${toUser(uid)}`;
}

export function listKeepalivedFacts({ checker, table, vrrp, timeouts }): string[] {
  const [checkerLog, vrrpLog] = [checker, vrrp].map((log) =>
    log.replaceAll(/^.{24}: /gm, '').replaceAll(/^Startup complete\n/gm, ''),
  );
  // The dump labels the UDP timeout as TCP, so the kernel is asked.
  return [
    `timeouts ${timeouts.match(/\d+/g)}`,
    ...listTable(table),
    ...listServices(checkerLog),
    ...listChecks(checkerLog),
    ...listVrrp(vrrpLog),
  ];
}

function listTable(text) {
  const [rules = '', thresholds = ''] = text.split('==\n');
  let service = '';
  const limits = thresholds.split('\n').flatMap((line) => {
    const [, protocol, name] = /^(TCP|UDP|FWM) +(\S+)/.exec(line) ?? [];
    if (protocol) service = `-${protocol[0].toLowerCase()} ${name}`;
    const [, server, upper, lower] = /-> (\S+) +(\d+) +(\d+)/.exec(line) ?? [];
    return upper === undefined || upper === '0' ? [] : `thresholds ${service} -r ${server} ${upper} ${lower}`;
  });
  const entries = rules
    .split('\n')
    .flatMap((rule) => (rule === '' ? [] : `${rule.startsWith('-A') ? 'service' : 'server'} ${rule.slice(3).trim()}`));
  return [...entries, ...limits].map((fact) =>
    fact
      // In the kernel, port 0 leaves the port of the packet unchanged.
      .replace(/(:(\d+) -r \S+):0 /, '$1:$2 ')
      // Only sh and mh read the flags.
      .replace(/ -b flag-\S+/, '')
      .replace(' --tun-type ipip', ''),
  );
}

function listServices(log) {
  return splitAt(readSection(log, 'LVS Topology'), ' -+< Virtual server >').flatMap((text) => {
    const servers = splitAt(text, '   RIP = ');
    const address = (server) => /RIP = (\S+),/.exec(server)[1];
    const hosts = [...new Set(servers.map(address))].sort().join();
    const [, quorum, hysteresis] = /quorum = (\d+), hysteresis = (\d+)/.exec(text);
    const sorry = /sorry server .*= \[(.*)\]/.exec(text)?.[1];
    return [
      // Without any weight, keepalived never has a quorum, as with the default.
      ...(Number(quorum) > 1 ? [`quorum ${hosts} ${quorum} ${hysteresis}`] : []),
      ...(text.includes('Using HA suspend') ? [`suspend ${hosts}`] : []),
      ...(sorry ? [`sorry ${sorry}`] : []),
      `command ${readCommand(text, 'Quorum down notify script')} without quorum`,
      ...servers.map((server) => `command ${readCommand(server, 'RS down notify script')} for ${address(server)}`),
    ].filter((fact) => !fact.startsWith('command none'));
  });
}

function listChecks(log) {
  const servers = splitAt(readSection(log, 'LVS Topology'), ' -+< Virtual server >').flatMap((service) =>
    splitAt(service, '   RIP = ').map((server) => ({ service: service.split('< Real server >')[0], server })),
  );
  let index = 0;
  return splitAt(readSection(log, 'Health checkers'), ' \\S.* -> ').flatMap((text) => {
    const [, name, address, port = '0'] = /^ (.*) -> \[(.*)\](?::[a-z]+\??)?(?::(\d+))?/.exec(text);
    const isOwner = ({ service, server }) =>
      server.includes(`RIP = ${address}, RPORT = ${port},`) && getServiceName(service) === name.replace(/:0$/, '');
    // Blocks for the same address have the same name, but the checkers come in the order of the file.
    while (!isOwner(servers[index])) index++;
    const { service, server } = servers[index];
    return describeChecks(text, service, server).map((check) => `check ${address} ${check}`);
  });
}

function getServiceName(service) {
  const [, address, port] = /VS VIP = (\S+), VPORT = (\d+)/.exec(service) ?? [];
  if (address) return `[${address}]:${read(service, 'protocol').toLowerCase()}${port === '0' ? '' : `:${port}`}`;
  return read(service, 'VS GROUP')?.replace(/:0$/, '') ?? `FWM ${read(service, 'VS FWMARK')}`;
}

function describeChecks(text, service, server) {
  const kind = /method = ([A-Z]+)_/.exec(text)[1];
  const retries = readNumber(text, 'Retries');
  const timeout =
    kind === 'MISC' ? readNumber(text, 'timeout') || readNumber(service, 'delay_loop') : readNumber(text, 'Timeout');
  const common = [
    kind,
    `to ${read(text, 'Dest')?.replaceAll(/[[\]]/g, '')} from ${/Bind to = \[(.*)\]/.exec(text)?.[1]} mark ${readNumber(text, 'Mark')}`,
    `every ${toMs(readNumber(text, 'Delay loop') / 1e6)} timeout ${toMs(timeout)}`,
    `retries ${retries}${retries > 0 ? ` after ${toMs(readNumber(text, 'Delay before retry') / 1e6)}` : ''}`,
    `start ${read(text, 'Alpha') === 'yes' ? 'down' : 'up'}`,
    server.includes('Inhibit on failure is ON') ? 'quiesce' : 'remove',
  ].join(' ');
  if (kind === 'MISC') return [`${common} ${read(text, 'dynamic') === 'YES'} as ${toUser(read(text, 'uid:gid'))}`];
  if (kind === 'SMTP') return [`${common} ${read(text, 'helo')}`];
  if (kind === 'DNS') return [`${common} ${read(text, 'Type')} ${read(text, 'Name') || '.'}`];
  if (kind === 'TCP') return [common];
  const host =
    read(text, 'Virtualhost') ?? read(server, 'VirtualHost')?.replaceAll("'", '') ?? read(service, 'VirtualHost');
  return splitAt(text, '   Checked url').map((url) => {
    const codes = url.match(/(?<=^ {7})[\d-]+$/gm).join();
    return `${common} ${read(url, 'Checked url')} ${read(url, 'Virtual host') ?? host} ${codes} ${read(url, 'digest')}`;
  });
}

function listVrrp(log) {
  const instances = splitAt(readSection(log, 'VRRP Topology'), ' VRRP Instance');
  const groups = splitAt(readSection(log, 'VRRP Sync groups'), ' VRRP Sync Group');
  // The priority of the address owner is fixed, so the weight of an interface has no effect.
  const owners = instances
    .filter((text) => read(text, 'Priority') === '255')
    .map((text) => read(text, 'VRRP Instance'));
  const isOwnerWeight = (fact) => owners.includes(/^track (\S+) eth[01] weight [^0]/.exec(fact)?.[1]);
  const globals = readSection(log, 'Global definitions');
  const sync = read(globals, 'LVS syncd interface');
  const [id, port, ttl] = ['syncid', 'mcast port', 'mcast ttl'].map((name) => readNumber(globals, `LVS syncd ${name}`));
  return [
    ...instances.flatMap((text) => listInstance(text, instances)),
    ...groups.flatMap((text) => [
      `group ${readList(text, 'VRRP member instances').sort().join()}`,
      ...listNotifyCommands(text, /Group = (\S+),/.exec(text)[1]),
    ]),
    ...listTrackers(log).filter((fact) => !isOwnerWeight(fact)),
    ...(sync ? [`sync ${sync} id ${id > 255 ? 0 : id} port ${port || 8848} ttl ${ttl || 1}`] : []),
  ];
}

function listNotifyCommands(text, name) {
  const labels = { any: 'Generic', master: 'Master', lower: 'Master rx lower pri' };
  return Object.entries(labels)
    .map(([key, label]) => `command ${readCommand(text, `${label} state transition script`)} for ${key} of ${name}`)
    .filter((fact) => !fact.startsWith('command none'));
}

function listInstance(text, all) {
  const name = read(text, 'VRRP Instance');
  const group = read(text, 'Sync group');
  // A group preempts only if all members do. keepalived-generated.test.ts confirms that.
  const members = all.filter((other) => other === text || (group && read(other, 'Sync group') === group));
  const preempts = members.every((member) => read(member, 'Preempt') === 'enabled');
  const delay = Math.max(...members.map((member) => toMs(readNumber(member, 'Preempt delay'))));
  const [, interval, unit] = /Advert interval = (\d+) (\S+)/.exec(text);
  const garp = ['delay', 'repeat', 'refresh', 'refresh repeat', 'lower priority delay', 'lower priority repeat'];
  const firstWords = (label) =>
    readList(text, label)
      .map((line) => line.split(' ')[0])
      .sort()
      .join();
  return [
    `vrid ${name} ${read(text, 'Virtual Router ID')}`,
    `version ${name} ${read(text, 'VRRP Version')}`,
    `priority ${name} ${read(text, 'Priority')}`,
    `interval ${name} ${interval * (unit === 'sec' ? 1000 : 1)}`,
    `preempt ${name} ${preempts ? `after ${delay}` : 'never'}`,
    `source ${name} ${read(text, 'Using src_ip').split(' ')[0]} to ${firstWords('Unicast Peer')}`,
    `vips ${name} ${readList(text, 'Virtual IP')
      .map((line) => line.replace(' dev eth0', '').replace(' scope global', ''))
      .sort()}`,
    ...(firstWords('Unicast Peer') ? [] : [`multicast ${name} ${/Multicast address (\S+)/.exec(text)[1]}`]),
    `auth ${name} ${read(text, 'Authentication type') ?? 'none'} ${read(text, 'Password')}`,
    `garp ${name} ${garp.map((label) => readNumber(text, `Gratuitous ARP ${label}`)).join()}`,
    `answer ${name} ${read(text, 'Send advert after receive lower priority advert')}`,
    ...listNotifyCommands(text, name),
  ];
}

function listTrackers(log) {
  const listUsers = (text, label, subject) =>
    readList(text, label).flatMap((line) => {
      const [, instance, weight, reverse] = /^(\S+), weight (-?\d+)( reverse)?/.exec(line) ?? [];
      // On an interface, 255 stands for dont_track_primary (VRRP_NOT_TRACK_IF).
      if (subject === 'eth0' && weight === '255') return [];
      return instance ? `track ${instance} ${subject} weight ${clampWeight(weight)}${reverse ?? ''}` : [];
    });
  const scripts = splitAt(readSection(log, 'VRRP Scripts'), ' VRRP Script').flatMap((text) => {
    const name = read(text, 'VRRP Script').replace(':', '-');
    const users = listUsers(text, 'Tracking instances', name);
    const [interval, timeout, rise, fall] = ['Interval', 'Timeout', 'Rise', 'Fall'].map((label) =>
      readNumber(text, label),
    );
    const user = toUser(read(text, 'Script uid:gid'));
    return users.length === 0
      ? []
      : [...users, `script ${name} ${[interval, timeout || interval, rise, fall]} as ${user}`];
  });
  const processes = splitAt(readSection(log, 'VRRP Track processes'), ' VRRP Track process').flatMap((text) => {
    const settings = [
      readNumber(text, 'Min processes'),
      read(text, 'Max processes'),
      toMs(readNumber(text, 'Terminate delay')),
    ];
    return listUsers(text, 'Tracking instances', `${read(text, 'Process')} ${settings}`);
  });
  const interfaces = splitAt(readSection(log, 'Interfaces'), ' Name = ')
    .filter((text) => /^eth[01]$/.test(read(text, 'Name')))
    .flatMap((text) => listUsers(text, 'Tracking VRRP instances', read(text, 'Name')))
    .filter((fact) => !fact.endsWith(' eth0 weight 0'));
  return [...scripts, ...processes, ...interfaces];
}
