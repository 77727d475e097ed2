/**
 * Hides the hash of the configuration in peer sync messages. The configuration contains secrets, so anyone who captured
 * its plain hash could test guesses of a password against it.
 */

import { computeSignature } from '../runtime/signatures.ts';
import type { PeerSyncMessage } from '../wire/peer-message.ts';

const PREFIX = 'keyed:';

type Hashes = Pick<PeerSyncMessage, 'hash' | 'namesOf'>;

export function concealHashes<Message extends Hashes>(message: Message, key: Uint8Array): Message {
  return mapHashes(message, (hash) => toKeyedHash(hash, key));
}

/** Replaces keyed hashes by the plain ones. The hash of a configuration that this director has never had stays keyed. */
export function revealHashes<Message extends Hashes>(
  message: Message,
  knownHashes: readonly string[],
  keys: readonly Uint8Array[],
): Message {
  return mapHashes(message, (hash) => {
    if (!hash.startsWith(PREFIX)) return hash;
    return knownHashes.find((known) => keys.some((key) => toKeyedHash(known, key) === hash)) ?? hash;
  });
}

function mapHashes<Message extends Hashes>(message: Message, convert: (hash: string) => string): Message {
  const { hash, namesOf } = message;
  return { ...message, hash: convert(hash), ...(namesOf === undefined ? {} : { namesOf: convert(namesOf) }) };
}

/**
 * Computes the HMAC of a hash. The prefix `configuration` ensures that the result is not a valid datagram signature.
 */
function toKeyedHash(hash: string, key: Uint8Array): string {
  return PREFIX + computeSignature(`configuration ${hash}`, key).toString('hex');
}
