/**
 * Compares the VRRP protocol parameters that all directors of an instance must share. A director with different
 * parameters ignores the MASTER's advertisements and becomes a second MASTER (split brain).
 */
import type { InstanceConfig } from './vrrp-instance.ts';

export interface VrrpParameters {
  readonly vrid: number;
  readonly version: 2 | 3;
  readonly family: 4 | 6;
  /** `unicast` or `multicast`. The agent of a later release may report another value. */
  readonly transport: string;
  /** The multicast group; null for unicast. */
  readonly group: string | null;
  /**
   * The advertisement interval. It is set only for version 2, which rejects advertisements with a different interval
   * (RFC 3768 section 7.1). Version 3 uses the MASTER's interval.
   */
  readonly advertIntervalMs: number | null;
  /**
   * A 16-bit hash of the version 2 password: enough to detect a change, too short to reveal the password. With AH
   * authentication, it starts with `ah `.
   */
  readonly secret: string | null;
  /**
   * A 16-bit hash of the key and mode for HMAC signing of advertisements, an extension to VRRP. It is used to detect
   * that one configuration change both replaces the key and adds a director. The added director would know only the new
   * key, and would reject advertisements that are still signed with the old key. Agents of older releases omit this
   * field.
   */
  readonly hmac?: string | null | undefined;
  /**
   * The VRRP routers, keyed by director name. Each value is the source address of that director's advertisements, or
   * null if the director uses its link-local address.
   */
  readonly speakers: Readonly<Record<string, string | null>>;
}

/**
 * Returns the VRRP parameters that all directors of the instance must share. References to secrets in the instance must
 * already have been replaced with their values.
 */
export function getVrrpParameters(instance: InstanceConfig): VrrpParameters {
  const { vrid, version, family, transport, multicastGroup, advertIntervalMs, speakers } = instance;
  return {
    vrid,
    version,
    family,
    transport,
    group: transport === 'multicast' ? multicastGroup : null,
    advertIntervalMs: version === 2 ? advertIntervalMs : null,
    secret: fingerprintPassword(instance),
    hmac: fingerprintHmac(instance),
    speakers: Object.fromEntries(speakers.map(({ director, source }) => [director, source])),
  };
}

/**
 * Compares the VRRP parameters before and after a configuration change. Returns one description for each difference
 * that would make updated and not yet updated directors reject each other's advertisements. An empty list means that
 * the change is compatible.
 */
export function findVrrpIncompatibilities(before: VrrpParameters, after: VrrpParameters): string[] {
  const describeChange = (label: string, from: unknown, to: unknown): string[] =>
    from === to ? [] : [`${label} ${from} → ${to}`];
  return [
    ...describeChange('VRID', before.vrid, after.vrid),
    ...describeChange('version', before.version, after.version),
    ...describeChange('IPv', before.family, after.family),
    ...describeChange('transport', before.transport, after.transport),
    ...(before.group === null || after.group === null ? [] : describeChange('group', before.group, after.group)),
    ...(before.advertIntervalMs === null || after.advertIntervalMs === null
      ? []
      : describeChange('interval', `${before.advertIntervalMs} ms`, `${after.advertIntervalMs} ms`)),
    ...(before.secret === after.secret ? [] : ['authentication']),
    ...findRouterChanges(before, after),
  ];
}

/**
 * Finds changes to the list of directors that would cause rejected advertisements. It reports:
 * - a changed source address
 * - with unicast, an added or removed director, because unknown senders are rejected
 * - with multicast, an added director if the HMAC key changes too, because the new director lacks the old key
 */
function findRouterChanges(before: VrrpParameters, after: VrrpParameters): string[] {
  const names = [...new Set([...Object.keys(before.speakers), ...Object.keys(after.speakers)])];
  const isUnicast = before.transport === 'unicast' && after.transport === 'unicast';
  const isSameKey = (before.hmac ?? null) === (after.hmac ?? null);
  return names.flatMap((name) => {
    const [from, to] = [before.speakers[name], after.speakers[name]];
    if (from === to) return [];
    if (from !== undefined && to !== undefined)
      return [`source address of ${name} ${from ?? 'link-local'} → ${to ?? 'link-local'}`];
    if (!isUnicast && (isSameKey || from !== undefined)) return [];
    return [from === undefined ? `${name} is added` : `${name} is removed`];
  });
}

function fingerprintPassword({ authentication }: InstanceConfig): string | null {
  if (authentication === null) return null;
  return `${authentication.type === 'ah' ? 'ah ' : ''}${hash16(authentication.pass.value)}`;
}

function fingerprintHmac({ hmac }: InstanceConfig): string | null {
  return hmac === null ? null : hash16(`${hmac.mode}\n${hmac.key.value}`);
}

/** Returns a 16-bit hash of the text. It is the 32-bit FNV-1a hash (draft-eastlake-fnv), folded to 16 bits. */
function hash16(text: string): string {
  let hash = 0x811c_9dc5;
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, 0x0100_0193);
  return (((hash >>> 16) ^ hash) & 0xffff).toString(16).padStart(4, '0');
}
