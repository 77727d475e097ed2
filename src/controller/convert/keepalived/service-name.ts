/** Chooses a topology service name for a keepalived virtual_server, which has no name. */
import type { KeepalivedListener } from './import/listen-addresses.ts';
import type { Statement } from './import/statement-parser.ts';

const WELL_KNOWN: Readonly<Record<string, string>> = {
  '21/tcp': 'ftp',
  '22/tcp': 'ssh',
  '25/tcp': 'smtp',
  '53/udp': 'dns',
  '53/tcp': 'dns-tcp',
  '80/tcp': 'http',
  '123/udp': 'ntp',
  '143/tcp': 'imap',
  '389/tcp': 'ldap',
  '443/tcp': 'https',
  '443/udp': 'quic',
  '514/udp': 'syslog',
  '3306/tcp': 'mysql',
  '5432/tcp': 'postgresql',
  '6379/tcp': 'redis',
  '8080/tcp': 'http-alt',
};

export function chooseServiceName(
  { words }: Statement,
  [first]: readonly KeepalivedListener[],
  protocol: string,
  mark: number | null,
): string {
  if (mark !== null) return `mark-${mark}`;
  if (words[1] === 'group') return words[2] ?? '';
  return getDefaultServiceName(first?.port, protocol);
}

/** Names a service after its port and protocol: `http`, `tcp-8443` or `udp-any`. */
export function getDefaultServiceName(port: number | undefined, protocol: string): string {
  return WELL_KNOWN[`${port}/${protocol}`] ?? `${protocol}-${port === 0 ? 'any' : port}`;
}
