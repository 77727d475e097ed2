import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedError } from '../../../src/agent/wire/byte-cursor.ts';
import {
  decodeLink,
  encodeAlias,
  encodeIpv4Settings,
  encodeLinkRemoval,
  encodeMacvlan,
  encodeNoIpv6Address,
  encodeUp,
} from '../../../src/agent/wire/rtnetlink-link.ts';
import { decodeDatagrams, fromHex, getPayload, getRecordedExchange, toAttributeTree } from './netlink-recordings.ts';

/** IFLA_LINKINFO and its nested IFLA_INFO_DATA. */
const LINK_INFO = [18, 2];

const getAttributes = (payload: Uint8Array, nested: readonly number[] = []): unknown[] =>
  toAttributeTree(payload.slice(16), nested);
/** Checks the name attribute and returns the others. ip(8) identifies an existing link by index and sends no name. */
const named = (payload: Uint8Array, nested: readonly number[] = []): unknown[] => {
  const [first, ...rest] = getAttributes(payload, nested);
  expect(first).toEqual([3, Buffer.from('vrrp.51\0').toString('hex')]);
  return rest;
};
const getFlags = (payload: Uint8Array): string => Buffer.from(payload.slice(8, 16)).toString('hex');

describe('rtnetlink links', () => {
  it("are decoded from a real kernel's reply", () => {
    const { answers } = getRecordedExchange('ip link show dev dummy0');
    const [link] = decodeDatagrams(answers).filter(({ type }) => type === 16);
    expect(decodeLink(link!.payload)).toMatchObject({
      name: 'dummy0',
      up: true,
      running: true,
      carrier: true,
      mac: '02:00:00:00:00:01',
      mtu: 1500,
    });
  });

  it('have no MAC if they are loopback or not Ethernet', () => {
    const header = '0000000001000000' + '4100000000000000';
    const name = '070003006c6f0000';
    expect(decodeLink(fromHex(`${header}${name}0a0001000000000000000000`))).toMatchObject({
      name: 'lo',
      mac: '',
      mtu: 0,
    });
    expect(decodeLink(fromHex(`${header}${name}080001000a000001`)).mac).toBe('');
  });

  it('are rejected if truncated or without a name', () => {
    expect(() => decodeLink(new Uint8Array(15))).toThrow(MalformedError);
    expect(() => decodeLink(new Uint8Array(16))).toThrow('the link name attribute is missing');
  });

  it('report the parent, mode and alias of a macvlan', () => {
    const { answers } = getRecordedExchange('ip -d link show dev vrrp.51', 2);
    const [link] = decodeDatagrams(answers).filter(({ type }) => type === 16);
    expect(decodeLink(link!.payload)).toMatchObject({
      name: 'vrrp.51',
      up: true,
      mac: '00:00:5e:00:01:33',
      alias: 'ours',
      macvlan: { baseIndex: 3, isVepa: true },
    });
    const [base] = decodeDatagrams(getRecordedExchange('ip -d link show dev vrrp.51', 3).answers);
    expect(decodeLink(base!.payload)).toMatchObject({ index: 3, name: 'dummy0', alias: '', macvlan: null });
  });

  it('are not reported as VEPA macvlans if the kind or mode differs', () => {
    const link = (info: string): unknown => decodeLink(fromHex(`${'00'.repeat(16)}07000300780000${'00'}${info}`));
    const kind = '0c0001006d6163766c616e00';
    expect(link('')).toMatchObject({ macvlan: null });
    expect(link('0c00120008000100767400' + '00')).toMatchObject({ macvlan: null });
    expect(link(`10001200${kind}`)).toMatchObject({ macvlan: { baseIndex: 0, isVepa: false } });
    expect(link(`1c001200${kind}0c0002000800010004000000`)).toMatchObject({ macvlan: { isVepa: false } });
    expect(() => link(`16001200${kind}0600020004000100`)).toThrow(MalformedError);
  });

  it('are decoded even if an unused attribute has an unexpected layout', () => {
    const name = '070003006c6f0000';
    // IFLA_STATS64 with only four bytes.
    expect(decodeLink(fromHex(`${'00'.repeat(16)}${name}0800170000000000`)).name).toBe('lo');
  });

  it('throw only MalformedError for arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 0, maxLength: 80 }), (bytes) => {
        try {
          decodeLink(bytes);
        } catch (error) {
          expect(error).toBeInstanceOf(MalformedError);
        }
      }),
    );
  });
});

describe('link requests', () => {
  it('create a macvlan as ip(8) does', () => {
    const { request } = getRecordedExchange(
      'ip link add name vrrp.51 link dummy0 address 00:00:5e:00:01:33 type macvlan mode vepa',
    );
    const ours = encodeMacvlan({ name: 'vrrp.51', baseIndex: 3, mac: '00:00:5e:00:01:33' });
    expect(ours.slice(0, 16)).toEqual(new Uint8Array(16));
    // The encoder terminates the kind with NUL and ip does not. The kernel accepts both (nla_strscpy).
    const theirs = JSON.stringify(getAttributes(getPayload(request), LINK_INFO));
    expect(JSON.stringify(getAttributes(ours, LINK_INFO))).toBe(theirs.replace('6d6163766c616e', '6d6163766c616e00'));
  });

  it('set the alias, disable IPv6 address generation, and set the link up or delete it, as ip(8) does', () => {
    const theirs = (command: string): Uint8Array => getPayload(getRecordedExchange(command).request);
    const alias = theirs('ip link set dev vrrp.51 alias ours');
    expect(JSON.stringify(named(encodeAlias('vrrp.51', 'ours')))).toBe(
      JSON.stringify(getAttributes(alias)).replace('6f757273', '6f75727300'),
    );
    const mode = theirs('ip link set dev vrrp.51 addrgenmode none');
    expect(named(encodeNoIpv6Address('vrrp.51'), [26, 10])).toEqual(getAttributes(mode, [26, 10]));
    expect(getFlags(encodeUp('vrrp.51', true))).toBe(getFlags(theirs('ip link set dev vrrp.51 up')));
    expect(getFlags(encodeUp('vrrp.51', false))).toBe('0000000001000000');
    expect(encodeLinkRemoval(4)).toEqual(theirs('ip link del dev vrrp.51'));
  });

  it('encode IPv4 settings with the numbers from uapi/linux/ip.h', () => {
    const payload = encodeIpv4Settings('vrrp.51', { rp_filter: 2, arp_filter: 0, arp_ignore: 1 });
    // IFLA_INET_CONF with IPV4_DEVCONF_RP_FILTER, _ARPFILTER and _ARP_IGNORE
    const conf = `1c000180${'08000800' + '02000000'}${'08000d00' + '00000000'}${'08001300' + '01000000'}`;
    expect(named(payload, [26])).toEqual([[26, [[2, conf]]]]);
  });
});
