/** Generic netlink (uapi/linux/genetlink.h): the message header, and the request that looks up a family ID. */
import { MalformedError } from './byte-cursor.ts';
import { type Attributes, AttributeWriter, decodeAttributes } from './netlink-attributes.ts';

/** The fixed message type of the generic netlink controller. */
export const GENL_ID_CTRL = 0x10;
const CTRL_CMD_GETFAMILY = 3;
const CTRL_ATTR_FAMILY_ID = 1;
const CTRL_ATTR_FAMILY_NAME = 2;

const SLAB_BYTES = 64 * 1024;
/**
 * One writer is shared by all calls. This is safe because encoding is synchronous and the `build` callback does nothing
 * but write attributes.
 */
const scratch = new AttributeWriter(SLAB_BYTES);

/**
 * Encodes a generic netlink payload: the header genlmsghdr (`command u8 | version u8 | reserved u16`), followed by the
 * attributes that `build` writes.
 */
export function encodeGeneric(command: number, version: number, build: (out: AttributeWriter) => void): Uint8Array {
  scratch.prefix(command, version, 0, 0);
  build(scratch);
  return scratch.done();
}

/**
 * Decodes the command and the attributes of a generic netlink payload.
 * @throws MalformedError
 */
export function decodeGeneric(payload: Uint8Array): { readonly command: number; readonly attributes: Attributes } {
  const [command] = payload;
  if (command === undefined || payload.length < 4)
    throw new MalformedError('generic netlink message is too short for its header');
  return { command, attributes: decodeAttributes(payload, 4) };
}

/** Encodes a lookup of a family ID by name. The kernel replies ENOENT if no module provides the family. */
export function encodeFamilyRequest(name: string): Uint8Array {
  return encodeGeneric(CTRL_CMD_GETFAMILY, 1, (out) => out.text(CTRL_ATTR_FAMILY_NAME, name));
}

/**
 * Decodes the family ID from the kernel's reply to a lookup by name.
 * @throws MalformedError
 */
export function decodeFamilyId(payload: Uint8Array): number {
  return decodeGeneric(payload).attributes.u16(CTRL_ATTR_FAMILY_ID);
}
