/** Encodes and decodes the global IPVS settings for generic netlink: version, timeouts and connection sync daemons. */
import { addressFromBytes, addressToBytes, getFamily } from '../../model/address.ts';
import type { IpvsTimeouts, SyncDaemon } from '../../model/table/ipvs.ts';
import { MalformedError } from './byte-cursor.ts';
import { decodeGeneric } from './genetlink.ts';
import { CMD, CMD_ATTR, encodeCommand } from './ipvs-command.ts';
import type { Attributes, AttributeWriter } from './netlink-attributes.ts';

const INFO_ATTR = { version: 1, connectionTableSize: 2 } as const;
const DAEMON_ATTR = { state: 1, interface: 2, id: 3, maxlen: 4, group: 5, group6: 6, port: 7, ttl: 8 } as const;
const DAEMON_STATES = { master: 1, backup: 2 } as const;

/**
 * Decodes the IPVS version (such as `1.2.1`) and the number of buckets in the connection table.
 * @throws MalformedError
 */
export function decodeInfo(payload: Uint8Array): { readonly version: string; readonly connectionTableSize: number } {
  const { attributes } = decodeGeneric(payload);
  const version = attributes.u32(INFO_ATTR.version);
  return {
    version: `${version >>> 16}.${(version >>> 8) & 0xff}.${version & 0xff}`,
    connectionTableSize: attributes.u32(INFO_ATTR.connectionTableSize),
  };
}

/**
 * Encodes a request to set the IPVS connection timeouts. A timeout that is null is omitted, so the kernel leaves that
 * timeout unchanged.
 */
export function encodeTimeouts(timeouts: { readonly [Key in keyof IpvsTimeouts]: number | null }): Uint8Array {
  return encodeCommand(CMD.setConfig, (out) => {
    const put = (type: number, ms: number | null): void => {
      if (ms !== null) out.u32(type, Math.ceil(ms / 1000));
    };
    put(CMD_ATTR.timeoutTcp, timeouts.tcpMs);
    put(CMD_ATTR.timeoutTcpFin, timeouts.tcpFinMs);
    put(CMD_ATTR.timeoutUdp, timeouts.udpMs);
  });
}

/**
 * Decodes the IPVS connection timeouts.
 * @throws MalformedError
 */
export function decodeTimeouts(payload: Uint8Array): IpvsTimeouts {
  const { attributes } = decodeGeneric(payload);
  return {
    tcpMs: attributes.u32(CMD_ATTR.timeoutTcp) * 1000,
    tcpFinMs: attributes.u32(CMD_ATTR.timeoutTcpFin) * 1000,
    udpMs: attributes.u32(CMD_ATTR.timeoutUdp) * 1000,
  };
}

export function encodeStartDaemon(daemon: SyncDaemon): Uint8Array {
  return encodeDaemonCommand(CMD.newDaemon, (out) => {
    out
      .u32(DAEMON_ATTR.state, DAEMON_STATES[daemon.role])
      .text(DAEMON_ATTR.interface, daemon.interface)
      .u32(DAEMON_ATTR.id, daemon.id);
    if (daemon.maxlen !== 0) out.u16(DAEMON_ATTR.maxlen, daemon.maxlen);
    out
      .raw(getFamily(daemon.group) === 4 ? DAEMON_ATTR.group : DAEMON_ATTR.group6, addressToBytes(daemon.group))
      .u16(DAEMON_ATTR.port, daemon.port)
      .u8(DAEMON_ATTR.ttl, daemon.ttl);
  });
}

export function encodeStopDaemon(role: SyncDaemon['role'], id: number): Uint8Array {
  return encodeDaemonCommand(CMD.deleteDaemon, (out) =>
    out.u32(DAEMON_ATTR.state, DAEMON_STATES[role]).u32(DAEMON_ATTR.id, id),
  );
}

function encodeDaemonCommand(command: number, build: (out: AttributeWriter) => void): Uint8Array {
  return encodeCommand(command, (out) => out.nested(CMD_ATTR.daemon, build));
}

/**
 * Decodes the settings of an IPVS connection sync daemon.
 * @throws MalformedError
 */
export function decodeDaemon(payload: Uint8Array): SyncDaemon {
  const attributes = decodeGeneric(payload).attributes.nested(CMD_ATTR.daemon);
  return {
    role: decodeRole(attributes.u32(DAEMON_ATTR.state)),
    interface: attributes.text(DAEMON_ATTR.interface),
    id: attributes.u32(DAEMON_ATTR.id),
    maxlen: attributes.u16(DAEMON_ATTR.maxlen),
    group: addressFromBytes(getGroupBytes(attributes)),
    port: attributes.u16(DAEMON_ATTR.port),
    ttl: attributes.u8(DAEMON_ATTR.ttl),
  };
}

function getGroupBytes(attributes: Attributes): Uint8Array {
  const bytes = attributes.get(DAEMON_ATTR.group) ?? attributes.getRequired(DAEMON_ATTR.group6);
  if (bytes.length !== 4 && bytes.length !== 16)
    throw new MalformedError(`invalid multicast group address length: ${bytes.length} bytes`);
  return bytes;
}

function decodeRole(state: number): SyncDaemon['role'] {
  if (state === DAEMON_STATES.master) return 'master';
  if (state === DAEMON_STATES.backup) return 'backup';
  throw new MalformedError(`sync daemon has unknown state ${state}`);
}
