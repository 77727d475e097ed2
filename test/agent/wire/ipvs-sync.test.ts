import { describe, expect, it } from 'vitest';
import { encodeExpiryMessages, type SyncedConnection } from '../../../src/agent/wire/ipvs-sync.ts';
import { parseAddress } from '../../../src/model/address.ts';

function connection(client: string, virtual: string, destination: string): SyncedConnection {
  const [one, two, three] = [client, virtual, destination].map((text) => parseAddress(text)!);
  return { client: one!, clientPort: 40_007, virtual: two!, virtualPort: 80, destination: three!, destinationPort: 80 };
}
const hex = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString('hex');
const FOUR = connection('10.77.1.201', '10.77.1.100', '10.77.1.22');

describe('connection expiry messages', () => {
  it('match struct ip_vs_sync_mesg and ip_vs_sync_v4', () => {
    expect(encodeExpiryMessages(51, [FOUR]).map(hex)).toEqual([
      ['00 33 002c 01 01 0000', '00 06 0024 00000183 0006 9c47 0050 0050 00000000 00000001 0a4d01c9 0a4d0164 0a4d0116']
        .join('')
        .replaceAll(' ', ''),
    ]);
  });

  it('are separate for IPv6, and never exceed the size that every daemon accepts', () => {
    const six = connection('2001:db8::c9', '2001:db8::64', '2001:db8::16');
    const messages = encodeExpiryMessages(0, [...Array.from({ length: 39 }, () => FOUR), six]);
    expect(messages.map((message) => [message[4], message.length])).toEqual([
      [28, 1016],
      [11, 404],
      [1, 80],
    ]);
    expect(hex(messages[2]).slice(16, 24)).toBe('01060048');
  });
});
