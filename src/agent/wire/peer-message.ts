/**
 * The datagram format that the directors of a cluster use to sync their configuration generation, overrides and blocks.
 * It is specific to lvsctl and uses network byte order. Every datagram is self-contained, so a long list of overrides
 * is split over several datagrams, which can arrive in any order.
 *
 * ```
 * | "LVSX" (4) | version 1 (1) | masters (1) | entries (2) |
 * | start of the sender, epoch ms (8) | counter (8) | sent at, epoch ms (8) | generation (8) |
 * | cluster | director | configuration hash | digest of the override set | master: an address | … |
 * | entry: flags (1) | since (8) | until (8) | weight (4) | realserver | service | owner | reason | …
 * | optional part: type (1) | length (2) | bytes | …
 * | HMAC-SHA256 over all before it (32) |
 * ```
 * A string is a length (2) followed by UTF-8. Older releases skip optional parts that they do not know. The `PART_`
 * constants name the field that each type carries. The part for a flag is empty, and a list has one string for each item.
 *
 * A list of more than 255 virtual routers is packed, and goes in type 8 (masters), 9 (in place of type 1) or 10 (in
 * place of type 7). Releases before 0.12.0 then see the first 255 masters and neither of the other lists. A packed list
 * is sorted, and each address is: characters shared with the previous one (1) | length of the rest (1) | the rest.
 *
 * The HMAC is added and verified in src/agent/peer-sync. This module handles only the bytes before it.
 */
import { MalformedError, Reader, Writer } from './byte-cursor.ts';
import { packTexts, unpackTexts } from './packed-texts.ts';
import { formatStandings, parseStanding, type Standing } from './standings.ts';

/** A manual weight for one realserver, or a tombstone that records the removal of an override. Times are epoch ms. */
export interface PeerOverrideEntry {
  readonly realserver: string;
  /** The service that the override applies to, or null for every service. */
  readonly service: string | null;
  /**
   * The weight that overrides the configured weight. null means that this entry records the removal of the override.
   */
  readonly weight: number | null;
  readonly owner: string;
  readonly reason: string | null;
  readonly since: number;
  readonly until: number | null;
}

export interface PeerSyncMessage {
  readonly cluster: string;
  readonly director: string;
  /** When the sender's process started, in epoch ms. This time and `counter` together identify the message uniquely. */
  readonly startedAt: number;
  readonly counter: number;
  readonly sentAt: number;
  /** During a trial, this is the generation of the confirmed configuration, so that no release counts as outdated. */
  readonly generation: number;
  readonly hash: string;
  /** A hash of all manual weights that the sender has. Directors that have the same overrides send the same hash. */
  readonly digest: string;
  /**
   * The first address of each virtual router for which the sender is MASTER. Addresses are used because instance names
   * and VRIDs can differ between two configurations.
   */
  readonly masters: readonly string[];
  /**
   * The first VIP of each virtual router that has a degraded service on the sender. A service is degraded if it lacks
   * quorum, is in fail-open, or has fewer than half of its undrained realservers up. null if the sender's release does
   * not report this.
   */
  readonly degradedVips: readonly string[] | null;
  /**
   * The hash of the configuration whose realserver and service names `digest` and `entries` use. It is absent if that
   * is the sender's own configuration. After a rename, the sender uses the names that the receiver still has.
   */
  readonly namesOf?: string;
  /** Set if the sender's configuration no longer lists the recipient as a director. */
  readonly isRecipientRemoved?: true;
  /** Set if the recipient's messages do not reach the sender. */
  readonly isRecipientUnheard?: true;
  /** Set if the configuration with `hash` is on trial. */
  readonly isOnTrial?: true;
  /** Set if the sender understands keyed configuration hashes (peer-sync/keyed-config-hash.ts). */
  readonly acceptsKeyedHashes?: true;
  /** A hash of the sender's blocks. It is absent if the sender's release cannot block clients. */
  readonly blockDigest?: string;
  /** Some of the sender's blocks, each as JSON. */
  readonly blocks?: readonly string[];
  /** The first VIP of each virtual router for which the sender has a relay. Absent before release 0.7.0. */
  readonly relayedVips?: readonly string[];
  /** Set if the sender has so much traffic that it sends large connection sync messages. */
  readonly isBusy?: true;
  /** Set if the peers can copy the sender's connection table. */
  readonly offersResync?: true;
  /** Set if the sender tests the sync channel, and offers its source NAT mappings. Absent before release 0.36.0. */
  readonly testsSync?: true;
  /** The first VIP of each announcement whose lease the sender renews. Absent if there is none. */
  readonly announcedVips?: readonly string[];
  /** Absent before release 0.19.0. */
  readonly standings?: readonly Standing[];
  /** See checks/fail-back-notes.ts. Absent if there is none, and before release 0.31.0. */
  readonly failBacks?: readonly string[];
  /** See checks/writers.ts. Absent if there is none. */
  readonly writers?: readonly string[];
  readonly entries: readonly PeerOverrideEntry[];
}

const MAGIC = 0x4c56_5358;
const VERSION = 1;
const FIXED_BYTES = 40;
/** The type code of the optional message part that carries `degradedVips`. */
const PART_DEGRADED = 1;
/** The type code of the optional message part that carries `namesOf`. */
const PART_NAMES_OF = 2;
/** The type code of the optional message part that stands for `isRecipientRemoved`. */
const PART_REMOVED = 3;
/** The type code of the optional message part that stands for `acceptsKeyedHashes`. */
const PART_KEYED_HASHES = 4;
/** The type codes of the optional message parts that carry `blockDigest` and `blocks`. */
const [PART_BLOCK_DIGEST, PART_BLOCKS] = [5, 6] as const;
/** The type code of the optional message part that carries `relayedVips`. */
const PART_RELAYED = 7;
/** The type codes of the optional message parts that carry the packed lists. */
const [PART_PACKED_MASTERS, PART_PACKED_DEGRADED, PART_PACKED_RELAYED] = [8, 9, 10] as const;
/** The type code of the optional message part that stands for `isBusy`. */
const PART_BUSY = 11;
/** The type code of the optional message part that stands for `offersResync`. */
const PART_RESYNC = 12;
/** The type code of the optional message part that carries `announcedVips`, which is always packed. */
const PART_ANNOUNCED = 13;
/** The type code of the optional message part that carries `standings`, which is always packed. */
const PART_STANDINGS = 14;
/** The type code of the optional message part that stands for `isRecipientUnheard`. */
const PART_UNHEARD = 15;
/** The type code of the optional message part that stands for `isOnTrial`. */
const PART_TRIAL = 16;
/** The type codes of the optional message parts that carry `failBacks` and `writers`, which are always packed. */
const [PART_FAIL_BACKS, PART_WRITERS] = [17, 18] as const;
/** The type code of the optional message part that stands for `testsSync`. */
const PART_TESTS_SYNC = 19;
const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const MAX_PLAIN_ADDRESSES = 255;
/** The flags of a manual weight entry. If a flag is not set, the corresponding field of the entry is null. */
const [HAS_SERVICE, HAS_WEIGHT, HAS_REASON, HAS_UNTIL] = [1, 2, 4, 8] as const;

/**
 * Encodes a message without its HMAC. Limits: integers from 0 to 2^53 − 1, 32-bit weights, and strings of up to 65,535
 * bytes.
 */
export function encodePeerMessage(message: PeerSyncMessage): Uint8Array {
  const masters = message.masters.slice(0, MAX_PLAIN_ADDRESSES);
  const writer = new Writer(512).u32(MAGIC).u8(VERSION).u8(masters.length).u16(message.entries.length);
  writer.u64(message.startedAt).u64(message.counter).u64(message.sentAt).u64(message.generation);
  const { cluster, director, hash, digest } = message;
  for (const text of [cluster, director, hash, digest, ...masters]) writeText(writer, text);
  for (const entry of message.entries) writer.bytes(encodeEntry(entry));
  if (message.degradedVips !== null) writeList(writer, PART_DEGRADED, PART_PACKED_DEGRADED, message.degradedVips);
  if (message.namesOf !== undefined) writePart(writer, PART_NAMES_OF, [message.namesOf]);
  writeFlag(writer, PART_REMOVED, message.isRecipientRemoved);
  writeFlag(writer, PART_KEYED_HASHES, message.acceptsKeyedHashes);
  if (message.blockDigest !== undefined) writePart(writer, PART_BLOCK_DIGEST, [message.blockDigest]);
  if (message.blocks !== undefined) writePart(writer, PART_BLOCKS, message.blocks);
  if (message.relayedVips !== undefined) writeList(writer, PART_RELAYED, PART_PACKED_RELAYED, message.relayedVips);
  writeFlag(writer, PART_BUSY, message.isBusy);
  writeFlag(writer, PART_RESYNC, message.offersResync);
  writeFlag(writer, PART_TESTS_SYNC, message.testsSync);
  if (message.announcedVips !== undefined) writePacked(writer, PART_ANNOUNCED, message.announcedVips);
  if (message.standings !== undefined) writePacked(writer, PART_STANDINGS, formatStandings(message.standings));
  writeFlag(writer, PART_UNHEARD, message.isRecipientUnheard);
  writeFlag(writer, PART_TRIAL, message.isOnTrial);
  if (message.failBacks?.length) writePacked(writer, PART_FAIL_BACKS, message.failBacks);
  if (message.writers?.length) writePacked(writer, PART_WRITERS, message.writers);
  if (message.masters.length > masters.length) writePacked(writer, PART_PACKED_MASTERS, message.masters);
  return writer.done();
}

function writeFlag(writer: Writer, type: number, isSet: true | undefined): void {
  if (isSet) writePart(writer, type, []);
}

function writeList(writer: Writer, plainType: number, packedType: number, addresses: readonly string[]): void {
  if (addresses.length > MAX_PLAIN_ADDRESSES) writePacked(writer, packedType, addresses);
  else writePart(writer, plainType, addresses);
}

function writePacked(writer: Writer, type: number, addresses: readonly string[]): void {
  const bytes = packTexts(addresses);
  writer.u8(type).u16(bytes.length).bytes(bytes);
}

function writePart(writer: Writer, type: number, texts: readonly string[]): void {
  const part = new Writer(64);
  for (const text of texts) writeText(part, text);
  const bytes = part.done();
  writer.u8(type).u16(bytes.length).bytes(bytes);
}

/** Encodes one manual weight entry. Callers also use this function to measure the size of an entry. */
export function encodeEntry(entry: PeerOverrideEntry): Uint8Array {
  const { service, weight, reason, until } = entry;
  const flags =
    (service === null ? 0 : HAS_SERVICE) |
    (weight === null ? 0 : HAS_WEIGHT) |
    (reason === null ? 0 : HAS_REASON) |
    (until === null ? 0 : HAS_UNTIL);
  const writer = new Writer(128)
    .u8(flags)
    .u64(entry.since)
    .u64(until ?? 0)
    .u32(weight ?? 0);
  for (const text of [entry.realserver, service ?? '', entry.owner, reason ?? '']) writeText(writer, text);
  return writer.done();
}

/**
 * Decodes a message from another director, without its HMAC. Unknown optional parts at the end are skipped, because
 * they come from a newer release.
 * @throws MalformedError if the message is truncated, has another protocol or version, or contains invalid UTF-8
 */
export function decodePeerMessage(bytes: Uint8Array): PeerSyncMessage {
  const reader = new Reader(bytes);
  if (reader.remaining < FIXED_BYTES) throw new MalformedError(`message is too short: ${bytes.length} bytes`);
  if (reader.u32() !== MAGIC) throw new MalformedError('not an lvs-agent peer message');
  const version = reader.u8();
  if (version !== VERSION) throw new MalformedError(`unsupported peer message version ${version}`);
  const [masters, entries] = [reader.u8(), reader.u16()];
  const numbers = {
    startedAt: readSafeInteger(reader),
    counter: readSafeInteger(reader),
    sentAt: readSafeInteger(reader),
    generation: readSafeInteger(reader),
  };
  const texts = {
    cluster: readText(reader),
    director: readText(reader),
    hash: readText(reader),
    digest: readText(reader),
  };
  return {
    ...numbers,
    ...texts,
    masters: Array.from({ length: masters }, () => readText(reader)),
    entries: Array.from({ length: entries }, () => readEntry(reader)),
    ...readOptionalParts(reader),
  };
}

type OptionalParts = Pick<
  PeerSyncMessage,
  | 'degradedVips'
  | 'namesOf'
  | 'isRecipientRemoved'
  | 'isRecipientUnheard'
  | 'isOnTrial'
  | 'acceptsKeyedHashes'
  | 'blockDigest'
  | 'blocks'
  | 'relayedVips'
  | 'isBusy'
  | 'offersResync'
  | 'testsSync'
  | 'announcedVips'
  | 'standings'
  | 'failBacks'
  | 'writers'
>;

function splitParts(reader: Reader): ReadonlyMap<number, Uint8Array> {
  const parts = new Map<number, Uint8Array>();
  while (reader.remaining >= 3) {
    const [type, length] = [reader.u8(), reader.u16()];
    if (length > reader.remaining) break;
    const bytes = reader.bytes(length);
    parts.getOrInsert(type, bytes);
  }
  return parts;
}

function readOptionalParts(reader: Reader): OptionalParts & Partial<Pick<PeerSyncMessage, 'masters'>> {
  const parts = splitParts(reader);
  const [namesOf] = readTexts(parts.get(PART_NAMES_OF)) ?? [];
  const [blockDigest] = readTexts(parts.get(PART_BLOCK_DIGEST)) ?? [];
  const blocks = readTexts(parts.get(PART_BLOCKS));
  const readPacked = (type: number): string[] | undefined => {
    const part = parts.get(type);
    return part && unpackTexts(part);
  };
  const masters = readPacked(PART_PACKED_MASTERS);
  const announcedVips = readPacked(PART_ANNOUNCED);
  const standings = readPacked(PART_STANDINGS)?.map(parseStanding);
  const [failBacks, writers] = [readPacked(PART_FAIL_BACKS), readPacked(PART_WRITERS)];
  const relayedVips = readPacked(PART_PACKED_RELAYED) ?? readTexts(parts.get(PART_RELAYED));
  return {
    ...(masters && { masters }),
    ...(announcedVips && { announcedVips }),
    ...(standings && { standings }),
    ...(failBacks && { failBacks }),
    ...(writers && { writers }),
    degradedVips: readPacked(PART_PACKED_DEGRADED) ?? readTexts(parts.get(PART_DEGRADED)),
    ...(namesOf === undefined ? {} : { namesOf }),
    ...readFlags(parts),
    ...(blockDigest === undefined ? {} : { blockDigest }),
    ...(blocks === null ? {} : { blocks }),
    ...(relayedVips === null ? {} : { relayedVips }),
  };
}

function readFlags(parts: ReadonlyMap<number, Uint8Array>): Partial<OptionalParts> {
  return {
    ...(parts.has(PART_REMOVED) && { isRecipientRemoved: true }),
    ...(parts.has(PART_UNHEARD) && { isRecipientUnheard: true }),
    ...(parts.has(PART_TRIAL) && { isOnTrial: true }),
    ...(parts.has(PART_KEYED_HASHES) && { acceptsKeyedHashes: true }),
    ...(parts.has(PART_BUSY) && { isBusy: true }),
    ...(parts.has(PART_RESYNC) && { offersResync: true }),
    ...(parts.has(PART_TESTS_SYNC) && { testsSync: true }),
  };
}

function readTexts(part: Uint8Array | undefined): string[] | null {
  if (part === undefined) return null;
  const reader = new Reader(part);
  const texts: string[] = [];
  while (reader.remaining > 0) texts.push(readText(reader));
  return texts;
}

function readEntry(reader: Reader): PeerOverrideEntry {
  const flags = reader.u8();
  const [since, until, weight] = [readSafeInteger(reader), readSafeInteger(reader), reader.u32()];
  const [realserver, service, owner, reason] = [readText(reader), readText(reader), readText(reader), readText(reader)];
  return {
    realserver,
    service: (flags & HAS_SERVICE) === 0 ? null : service,
    weight: (flags & HAS_WEIGHT) === 0 ? null : weight,
    owner,
    reason: (flags & HAS_REASON) === 0 ? null : reason,
    since,
    until: (flags & HAS_UNTIL) === 0 ? null : until,
  };
}

function readSafeInteger(reader: Reader): number {
  const value = reader.u64();
  if (value > Number.MAX_SAFE_INTEGER) throw new MalformedError(`number ${value} is out of range`);
  return value;
}

function writeText(writer: Writer, text: string): void {
  const bytes = Buffer.from(text);
  if (bytes.length > 0xffff) throw new RangeError(`string is too long: ${bytes.length} bytes (maximum 65535)`);
  writer.u16(bytes.length).bytes(bytes);
}

function readText(reader: Reader): string {
  const bytes = reader.bytes(reader.u16());
  try {
    return UTF8.decode(bytes);
  } catch {
    throw new MalformedError('string is not valid UTF-8');
  }
}
