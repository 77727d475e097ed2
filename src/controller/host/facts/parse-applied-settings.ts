/**
 * Parses the record of what lvsctl has configured on a host: realserver network settings, firewall rules and the
 * original sysctl values. lvsctl keeps this record in `#:` comment lines in the files that it writes.
 */
import { type Address, getFamily, parseAddress } from '../../../model/address.ts';

export interface RecordedNetwork {
  readonly vips: readonly {
    readonly device: 'lo' | 'tunl0' | 'lvs-gre';
    readonly address: Address;
    readonly prefixLength: 32 | 128;
  }[];
  readonly tunnel: boolean;
  readonly tunnel6: boolean;
  readonly guePorts: readonly number[];
  readonly gre: { readonly local: Address; readonly checksum: boolean } | null;
  readonly returnRoute: {
    readonly rip: Address;
    readonly via: Address;
    readonly direct: readonly Address[];
    readonly ports?: readonly string[];
    readonly hostWide?: true;
  } | null;
}

export function parseNetworkRecords(records: readonly string[]): RecordedNetwork {
  const route = records.map(parseRouteRecord).find((candidate) => candidate !== null) ?? null;
  const hostWide = records.includes('return of the whole host') ? { hostWide: true as const } : {};
  const ports = selectRecords(records, 'return ports')
    .flatMap((text) => text.split(' '))
    .filter((word) => /^(?:tcp|udp)\/\d{1,5}(?:-\d{1,5})?$/.test(word));
  return {
    vips: records.flatMap(parseVipRecord),
    tunnel: records.includes('tunnel tunl0'),
    tunnel6: records.includes('tunnel ip6tnl0'),
    guePorts: records.flatMap((record) => Number(/^tunnel gue (\d{1,5})$/.exec(record)?.[1] ?? 0) || []),
    gre: records.map(parseGreRecord).find((device) => device !== null) ?? null,
    returnRoute: route && { ...route, ...(ports.length > 0 ? { ports } : {}), ...hostWide },
  };
}

/** Returns the records that start with the given words, without these words. */
export function selectRecords(records: readonly string[], words: string): string[] {
  return records.filter((record) => record.startsWith(`${words} `)).map((record) => record.slice(words.length + 1));
}

export interface RecordedAcceptRule {
  readonly program: string;
  readonly table: string;
  readonly base: string;
  readonly rule: string;
}

export function parseFirewallRecords(records: readonly string[]): readonly RecordedAcceptRule[] {
  return records.flatMap((record) => {
    const [, program, table, base, rule] = /^opened ([^|]+)\|([^|]+)\|([^|]+)\|(.+)$/.exec(record) ?? [];
    return program && table && base && rule ? [{ program, table, base, rule }] : [];
  });
}

/** Returns the original value of each sysctl that lvsctl has set, or null if the key did not exist. */
export function parseOriginalSysctls(records: readonly string[]): Readonly<Record<string, string | null>> {
  return Object.fromEntries(
    records.flatMap((record) => {
      const [word, key, ...value] = record.split(' ');
      return word === 'was' && key ? [[key, value.length > 0 ? value.join(' ') : null]] : [];
    }),
  );
}

const DEVICES = ['lo', 'tunl0', 'lvs-gre'] as const;

function parseVipRecord(record: string): RecordedNetwork['vips'][number][] {
  const [, word, text] = /^vip (\S+) (\S+)\/(?:32|128)$/.exec(record) ?? [];
  const device = DEVICES.find((name) => name === word);
  const address = text === undefined ? undefined : parseAddress(text);
  if (address === undefined || device === undefined) return [];
  return [{ device, address, prefixLength: getFamily(address) === 4 ? 32 : 128 }];
}

function parseGreRecord(record: string): RecordedNetwork['gre'] {
  const [, text = '', checksum] = /^tunnel gre (\S+)( checksum)?$/.exec(record) ?? [];
  const local = parseAddress(text);
  return local === undefined ? null : { local, checksum: checksum !== undefined };
}

function parseRouteRecord(record: string): RecordedNetwork['returnRoute'] {
  const [, from = '', to = '', rest = ''] = /^return (\S+) via (\S+)(?: direct (.*))?$/.exec(record) ?? [];
  const [rip, via] = [parseAddress(from), parseAddress(to)];
  if (rip === undefined || via === undefined) return null;
  return { rip, via, direct: rest.split(' ').flatMap((word) => parseAddress(word) ?? []) };
}
