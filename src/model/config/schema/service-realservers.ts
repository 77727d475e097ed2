/** Schema of `services.*.realservers` and `services.*.sorry`. */

import { parseAddress } from '../../address.ts';
import { integer as storedInteger } from '../field-schemas.ts';
import { alternatives, list, type Parsed, reportMismatch, withSchema } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { address, port } from '../parser/network-values.ts';
import { record, withShortForm } from '../parser/record.ts';
import { flag, integer, name, oneOf, oneOfWithSynonyms } from '../parser/scalars.ts';
import { createNodeError, describeNode } from '../parser/yaml-node-tree.ts';
import { check } from './health-check.ts';
import { realserverNotify } from './notify.ts';

const weight = integer(0, 65535);
const threshold = withSchema(integer(0, 2_147_483_647), storedInteger(0, 0xffff_ffff));
export const checks = list(check);

const entry = withShortForm(
  'a realserver or group, by name or as { name, port, weight, … }',
  record('{ name, port, weight, upper_threshold, lower_threshold, checks, notify }', {
    name: required(name, 'The name of a realserver or a group.', 'web1'),
    port: optional(
      port,
      "the port in the service's `listen` address",
      'The port on which the realserver receives the traffic of this service. Only in NAT mode can this port differ from the port in `listen`, because DR and TUN cannot translate ports.',
      '9001',
    ),
    weight: optional(
      weight,
      'the weight set in the top-level `realservers` section',
      "The realserver's weight in this service.",
      '10',
    ),
    standby: optional(
      flag,
      'false',
      'Whether the realserver is a standby in this service. A standby is configured and checked like the others. It gets traffic only while the total weight of the other healthy, undrained realservers is below `quorum.weight`. `fail_back` sets how the traffic returns.',
      'true',
    ),
    upper_threshold: optional(
      threshold,
      'none',
      'The maximum number of connections to the realserver. While the realserver has this many connections, it gets no new ones.',
      '5000',
    ).storedAs('upperThreshold', { unset: 0 }),
    lower_threshold: optional(
      threshold,
      "the kernel's default, three quarters of `upper_threshold`",
      'A realserver that has reached `upper_threshold` gets new connections again when its number of connections falls below this value.',
      '4000',
    ).storedAs('lowerThreshold', { unset: 0 }),
    checks: defaulted(
      checks,
      '[]',
      "Health checks for this realserver only, in addition to the service's checks.",
      'A realserver has no checks of its own by default, because all realservers of a service usually need the same checks.',
      '[{ file: /run/app.up }]',
    ),
    notify: optional(
      realserverNotify,
      'the `notify` commands of the service',
      "Commands to run when this realserver goes up or down. They replace the service's `notify` section for this realserver.",
      '{ down: [/usr/local/bin/fence, web1] }',
    ).storedIfSet('notify'),
  }),
);

export const realserverEntry: typeof entry = {
  ...entry,
  parse(raw, findings) {
    const [, host, number] = (raw.kind === 'scalar' && /^([\w.-]{1,63})[: ](\d{1,5})$/.exec(raw.source)) || [];
    if (host === undefined) return entry.parse(raw, findings);
    const isAddress = parseAddress(host) !== undefined;
    const expected = `{ name: ${isAddress ? 'NAME' : host}, port: ${number} }${isAddress ? `, with \`NAME: { rip: ${host} }\` in the top-level \`realservers\`` : ''}`;
    findings.push(createNodeError(raw, `${describeNode(raw)} is not a name; the port has its own key`, expected));
    return undefined;
  },
};

/** The synonyms are the words of ipvsadm's options and output, and of ldirectord. */
const knownMode = oneOfWithSynonyms(['dr', 'nat', 'tun'], {
  gate: 'dr',
  gatewaying: 'dr',
  route: 'dr',
  direct: 'dr',
  masq: 'nat',
  masquerade: 'nat',
  masquerading: 'nat',
  ipip: 'tun',
  tunnel: 'tun',
});

export const mode: typeof knownMode = {
  ...knownMode,
  parse: (raw, findings) =>
    raw.kind === 'scalar' && /^f(ull)?-?nat$/i.test(raw.source)
      ? reportMismatch(raw, 'mode: nat with source_nat: true', findings)
      : knownMode.parse(raw, findings),
};

export const sorryServer = record('{ address, port, mode, quiesce, keep, checks }', {
  address: required(
    address,
    'The address of the sorry server. If it is also a realserver of the service, draining that realserver also takes the sorry server out of use.',
    '192.0.2.200',
  ).storedAs('address'),
  port: optional(port, "the port in the service's `listen` address", 'The port of the sorry server.', '8080').storedAs(
    'port',
  ),
  mode: optional(mode, 'the `mode` of the service', 'The forwarding method for the sorry server.', 'nat'),
  quiesce: defaulted(
    flag,
    'false',
    'Whether the realservers stay in the IPVS table with weight 0 while the sorry server is active. If this key is false, each realserver is removed from the table after its connections have ended.',
    'By default the realservers are removed, so that the IPVS table shows only the servers that receive traffic.',
    'true',
  ).storedAs('quiesce'),
  keep: defaulted(
    flag,
    'false',
    'Whether the sorry server is in the IPVS table, with weight 0, while it is not active.',
    'By default the sorry server is removed after its connections have ended, so that the IPVS table shows only the servers that receive traffic.',
    'true',
  ).storedIfSet('keep'),
  checks: defaulted(
    checks,
    '[]',
    'Health checks for the sorry server. While these checks fail, no traffic is sent to the sorry server.',
    'The sorry server has no checks by default, because there is no further fallback: if the sorry server fails, clients get an error even if a check detects the failure.',
    '[{ tcp: 8080 }]',
  ),
});

export const sorry = alternatives<'local' | Parsed<typeof sorryServer>>(`local, or ${sorryServer.expected}`, {
  scalar: oneOf('local'),
  map: sorryServer,
});
