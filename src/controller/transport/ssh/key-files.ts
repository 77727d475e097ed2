/** Reads what can be known about identity files and the SSH agent's keys without a passphrase and without ssh2. */
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';

const AGENT_TIMEOUT_MS = 5000;
/** SSH_AGENTC_REQUEST_IDENTITIES with its length, and the type of its answer (draft-miller-ssh-agent). */
const REQUEST_IDENTITIES = Buffer.from([0, 0, 0, 1, 11]);
const IDENTITIES_ANSWER = 12;
const OPENSSH_KEY_MAGIC = 'openssh-key-v1\0';

/** Splits data into its length-prefixed strings (RFC 4251 section 5), as far as they are complete. */
function splitStrings(data: Buffer): Buffer[] {
  const strings: Buffer[] = [];
  for (let at = 0; at + 4 <= data.length;) {
    const end = at + 4 + data.readUInt32BE(at);
    if (end > data.length) break;
    strings.push(data.subarray(at + 4, end));
    at = end;
  }
  return strings;
}

/** Returns the type of a public key, which is its first string (RFC 4253 section 6.6). */
export function readKeyType(key: Buffer): string {
  const [type] = splitStrings(key.subarray(0, 68));
  return type?.toString('latin1') || 'unknown';
}

/** Returns the text of a file, or an empty text if it cannot be read. The login reports such a file. */
export function readKeyText(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}

/** Returns the public key of an identity file: from the file itself, which may be a public key, or from `FILE.pub`. */
export function readPublicKey(file: string): Buffer | undefined {
  return parsePublicKey(readKeyText(file)) ?? parsePublicKey(readKeyText(`${file}.pub`));
}

function parsePublicKey(text: string): Buffer | undefined {
  const line = /^\s*(?:ssh|ecdsa|sk)-\S+\s+(\S+)/.exec(text)?.[1];
  if (line !== undefined) return Buffer.from(line, 'base64');
  const body = /-----BEGIN OPENSSH PRIVATE KEY-----([^-]*)/.exec(text)?.[1];
  if (body === undefined) return undefined;
  // The public key is not encrypted. It follows three strings and the number of keys (OpenSSH's PROTOCOL.key).
  const data = Buffer.from(body, 'base64').subarray(OPENSSH_KEY_MAGIC.length);
  const header = splitStrings(data).slice(0, 3);
  return splitStrings(data.subarray(header.reduce((length, field) => length + 4 + field.length, 4)))[0];
}

/** Returns the public keys and certificates in the SSH agent. As for ssh, an agent that does not answer has none. */
export function listAgentKeys(path: string | null): Promise<Buffer[]> {
  if (path === null) return Promise.resolve([]);
  return new Promise((resolve) => {
    const socket = connect({ path, timeout: AGENT_TIMEOUT_MS });
    let received = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      const [answer] = splitStrings(received);
      if (answer === undefined) return;
      // The type and the number of keys are followed by each key and its comment.
      const fields = answer[0] === IDENTITIES_ANSWER ? splitStrings(answer.subarray(5)) : [];
      resolve(fields.filter((_field, index) => index % 2 === 0));
      socket.destroy();
    });
    socket.on('timeout', () => socket.destroy());
    socket.on('error', () => {});
    socket.on('close', () => resolve([]));
    socket.write(REQUEST_IDENTITIES);
  });
}
