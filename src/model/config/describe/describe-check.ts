/** Converts a health check of a Config back to the keys of the topology file. */
import type { CheckConfig } from '../health-check.ts';
import { toNamedSettings } from './setting.ts';

/** Returns the keys of a check. The first key is the kind of the check. */
export function describeCheckKeys(check: CheckConfig): object {
  const { address, ...target } = check.target;
  return {
    ...describeCheckKind(check),
    ...target,
    connect: address && { address },
    ...check.timing,
    kind: null,
    timing: null,
    target: null,
  };
}

function describeCheckKind(check: CheckConfig): object {
  switch (check.kind) {
    case 'http':
    case 'https':
      return {
        [check.kind]: check.path,
        ...check,
        path: null,
        headers: toNamedSettings(Object.entries(check.headers)),
        status: check.status.map(([low, high]) => (low === high ? low : `${low}-${high}`)),
      };
    case 'dns':
      return { dns: check.name, ...check, name: null };
    case 'udp':
      return { udp: { hex: check.sendHex }, expect: check.expectHex, ...check, sendHex: null, expectHex: null };
    case 'script':
      return { script: check.run, ...check, run: null };
    case 'file':
      return { file: check.path, ...check, path: null };
    case 'tcp': {
      const { send, expect, tls } = check;
      // Beside `send: { hex }`, a plain `expect` would be read as hex. The list form keeps it as text.
      const isOneText = send?.length === 1 && !(typeof send[0] === 'object' && 'hex' in send[0]);
      return { tcp: true, send: isOneText ? send[0] : send, expect, tls: tls && true, ...tls };
    }
    case 'ping':
    case 'smtp':
      return { [check.kind]: true, ...check };
  }
}
