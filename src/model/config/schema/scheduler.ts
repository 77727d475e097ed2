/** Schema of `scheduler`, `fwmark`, `persistence` and `ftp` of a service. */
import { timeoutSchema } from '../field-schemas.ts';
import { alternatives, list, strictList } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { netmask, port } from '../parser/network-values.ts';
import { record, withShortForm } from '../parser/record.ts';
import { duration, flag, oneOf, scalar } from '../parser/scalars.ts';
import { buildIntegerSchema, buildKeywordSchema, readBoolean, readInteger, readKeyword } from '../parser/spellings.ts';

export const SCHEDULERS = [
  'rr',
  'wrr',
  'lc',
  'wlc',
  'lblc',
  'lblcr',
  'sh',
  'dh',
  'sed',
  'nq',
  'mh',
  'fo',
  'ovf',
  'twos',
] as const;
export type SchedulerName = (typeof SCHEDULERS)[number];

export const scheduler = withShortForm(
  'a scheduler such as wlc, or { name, flags, fallback }',
  record('{ name, flags, fallback }', {
    name: required(oneOf(...SCHEDULERS), 'The name of the IPVS scheduler.', 'mh'),
    flags: defaulted(
      list(oneOf('port')),
      '[]',
      "Flags for the IPVS scheduler. With the `port` flag, the sh and mh schedulers hash the client's source port as well as the client's address.",
      'No flags are set by default, so that sh and mh keep each client on one realserver. The `port` flag would spread the connections of one client across realservers.',
      '[port]',
    ),
    fallback: optional(
      flag,
      'true for the sh and mh schedulers',
      'Whether the sh and mh schedulers choose another realserver when the realserver selected by the hash is drained or down.',
      'true',
      'Fallback is enabled by default, because without it IPVS refuses the clients whose hash selects a drained realserver.',
    ),
  }),
);

const mark = scalar<number | 'auto'>(
  'a firewall mark from 1 to 4294967295, or auto',
  { anyOf: [buildIntegerSchema(1, 0xffffffff), buildKeywordSchema(['auto'])] },
  (raw) => readKeyword(raw, ['auto']) ?? readInteger(raw, 1, 0xffffffff),
);

export const fwmark = withShortForm(
  'a firewall mark, auto, or { mark, external, family }',
  record('{ mark, external, family }', {
    mark: required(mark, 'The firewall mark that selects the packets of the service.', '5'),
    external: defaulted(
      flag,
      'false',
      'Whether another program marks the packets. lvsctl then writes no rule for the mark, and `listen` is optional. If you give `listen`, lvsctl uses it to prepare the realservers and to verify the path to them.',
      'By default lvsctl writes the rules, because a service without them gets no traffic.',
      'true',
    ),
    family: optional(
      oneOf('ipv4', 'ipv6'),
      'the family of `listen`, or ipv4 if the service has no `listen`',
      'The address family of the marked packets.',
      'ipv6',
    ),
  }),
);

/**
 * Parses the persistence timeout. It must be a whole number of seconds, because the kernel stores the timeout in
 * seconds.
 */
const persistenceTime = duration({ min: '1s', max: '31d', step: '1s' });

export const persistence = withShortForm(
  'a duration, or { timeout, netmask }',
  record('{ timeout, netmask }', {
    timeout: defaulted(
      persistenceTime,
      '5m',
      "How long a client stays assigned to the same realserver after the client's last connection.",
      'The default is 5m, because most users send their next request within that time and so stay on the same realserver.',
      '6m',
    ).storedAs('timeoutMs', { schema: timeoutSchema }),
    netmask: optional(
      netmask,
      'none, so each client address is assigned to a realserver separately',
      'The netmask that groups clients for persistence. All clients in the same subnet are sent to the same realserver.',
      '255.255.255.0',
      'There is no netmask by default. You need one only if a client connects through several proxies, and so from several addresses.',
    ),
  }),
);

const FTP = 'true, false, a port or a list of ports';

export const ftp = alternatives<boolean | readonly number[]>(FTP, {
  scalar: scalar<boolean | readonly number[]>(FTP, { anyOf: [flag.json, port.json] }, (raw) => {
    const isEnabled = readBoolean(raw);
    if (isEnabled !== undefined) return isEnabled;
    const single = port.parse(raw, []);
    return single === undefined ? undefined : [single];
  }),
  list: strictList(port, 1),
});
