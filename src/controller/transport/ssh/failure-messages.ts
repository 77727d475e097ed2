/** Messages and hints for connection failures. */
import { formatByteLimit } from '../../../model/input-limits.ts';
import { extractErrorCause, suggestRemedy } from '../shell/error-cause.ts';
import { type FailureDetails, type FailureReason, NOT_ALLOWED_ANSWER } from './failure-details.ts';

/** Formats the message for a connection failure, for example `lb1 (10.0.0.11:22): connection refused`. */
export function formatFailureMessage(facts: FailureDetails): string {
  return `${facts.isJumpHost ? 'jump host ' : ''}${facts.host} (${facts.target}): ${formatCause(facts)}`;
}

const PHASE_MESSAGES = {
  resolve: 'invalid SSH settings',
  connect: 'cannot connect',
  hostkey: 'cannot verify the host key',
  auth: 'SSH login failed',
  become: 'cannot become root',
  channel: 'cannot open an SSH channel',
  command: 'the remote script failed',
  lost: 'the SSH connection was lost',
} as const;

const WAITED_FOR = {
  resolve: 'the SSH settings',
  connect: 'the SSH login',
  hostkey: 'the host key',
  auth: 'the SSH login',
  become: 'the root shell to start',
  channel: 'an SSH channel',
  command: 'the remote script to finish',
  lost: 'a response',
} as const;

type ReasonFormatters = {
  readonly [K in FailureReason['kind']]: (reason: Extract<FailureReason, { kind: K }>, facts: FailureDetails) => string;
};

const REASON_FORMATTERS: ReasonFormatters = {
  other: (_reason, { phase, cause }) =>
    cause instanceof Error ? `${PHASE_MESSAGES[phase]}: ${extractErrorCause(cause.message)}` : PHASE_MESSAGES[phase],
  timeout: ({ afterMs }, { phase }) => `timed out after ${afterMs / 1000} s waiting for ${WAITED_FOR[phase]}`,
  aborted: () => 'interrupted',
  refused: () => 'connection refused: nothing is listening on this port',
  'no-route': () => 'no route to host',
  'unknown-name': () => 'cannot resolve the host name',
  'not-ssh': (_reason, { cause }) =>
    `the server did not send a valid SSH response${cause instanceof Error ? ` (${extractErrorCause(cause.message)})` : ''}`,
  'not-allowed': () => `sshd refuses connections from this address at present ("${NOT_ALLOWED_ANSWER}")`,
  closed: (_reason, { phase }) =>
    phase === 'connect' ? 'the connection was closed before the SSH login finished' : 'the SSH connection was lost',
  'no-way': ({ through }) => `cannot connect from jump host ${through}`,
  // The command's arguments are left out, because they can contain a password or a token.
  proxy: ({ command, stderr }) =>
    stderr
      ? `cannot connect (via ProxyCommand): ${stripSocatPrefix(extractErrorCause(stderr))}`
      : `cannot connect: the ProxyCommand exited without an error message (${command.trim().split(/\s/)[0]})`,
  algorithms: (_reason, { cause }) =>
    `no SSH algorithm is supported by both sides${cause instanceof Error ? `: ${extractErrorCause(cause.message)}` : ''}`,
  'hostkey-unknown': ({ type, fingerprint, lookup, files }) =>
    `unknown host key ${type} ${fingerprint}: no entry for ${lookup} in ${files.join(', ') || 'any known_hosts file'}`,
  'hostkey-changed': ({ type, fingerprint, places }) =>
    `the host key has changed: the host sent ${type} ${fingerprint}, but a different key is saved in ${places.join(', ')}`,
  'hostkey-refused': ({ why }) => `ssh refused the host key: ${why}`,
  'hostkey-revoked': ({ fingerprint, place }) => `the host key ${fingerprint} is revoked in ${place}`,
  'auth-refused': ({ user, tried }) =>
    tried.length === 0
      ? `cannot log in as ${user}: no usable key file, SSH agent or password was found`
      : `SSH login as ${user} was rejected (tried ${tried.join(', ')})`,
  'key-unusable': ({ file, why }) => `the key file ${file} ${why}`,
  'become-password': (_reason, { become }) => `${become} requires a password`,
  'become-password-refused': (_reason, { become }) => `${become} rejected the password`,
  'become-forbidden': (_reason, { become }) => `the SSH user is not allowed to become root with ${become}`,
  'become-tty': (_reason, { become }) => `${become} requires a terminal (requiretty)`,
  'become-missing': (_reason, { become }) => `${become} is not installed`,
  'shell-ended': ({ step, exitCode, stderr }) => {
    const how = exitCode === null ? 'was killed' : `exited with code ${exitCode}`;
    const during = step === null ? '' : ` during step "${step}"`;
    return `the remote program ${how}${during}${stderr ? `: ${extractErrorCause(stderr)}` : ''}`;
  },
  'output-too-large': ({ step, limitBytes }) =>
    `the output of step "${step}" is larger than ${formatByteLimit(limitBytes)}, which is the limit`,
  upload: ({ path, stderr }, { cause }) => {
    const why = stderr || (cause instanceof Error ? cause.message : '');
    return `cannot upload ${path}${why ? `: ${extractErrorCause(why)}` : ''}`;
  },
  settings: ({ why }) => why,
  file: ({ file, why }) => `${file}: ${why}`,
};

const TIMEOUT_HINTS: Partial<Record<FailureDetails['phase'], string>> = {
  become: 'Run sudo manually on the host. It may be waiting for DNS or a directory service.',
  channel: 'Check whether the host is overloaded, then run the command again.',
  command: 'Look for a hung process on the host (ps, dmesg), then run the command again.',
};

const USE_OPENSSH_HINT = 'This needs the ssh command of OpenSSH: install it, and do not set `transport: ssh2`.';

const NOT_REPEATED = 'Then start lvsctl again, because it does not keep trying.';

const GIVE_PASSWORD = 'use -K, or set ssh.become_password in the topology or ansible_become_password in the inventory';

function formatCause(facts: FailureDetails): string {
  const { reason } = facts;
  const format = REASON_FORMATTERS[reason.kind] as (reason: FailureReason, facts: FailureDetails) => string;
  return format(reason, facts);
}

/** Returns suggested fixes, one per line. */
export function getFailureHints({ host, phase, reason, become }: FailureDetails): readonly string[] {
  switch (reason.kind) {
    case 'hostkey-unknown':
      return [
        reason.hasAuthority
          ? `known_hosts has a certificate authority for this host. ${USE_OPENSSH_HINT}`
          : 'Log in once with ssh and verify the fingerprint. To trust new hosts automatically, set StrictHostKeyChecking accept-new in ssh_config.',
      ];
    case 'hostkey-refused':
      return ['Log in once with ssh, which shows the details, and verify the key or the certificate of the host.'];
    case 'algorithms':
      return [USE_OPENSSH_HINT];
    case 'hostkey-changed':
      return [
        'If the host was reinstalled, remove the old key. Otherwise this may be a man-in-the-middle attack.',
        `To remove the old key, run: ssh-keygen -R ${quoteForPaste(reason.lookup)} -f ${quoteForPaste(reason.places[0]?.replace(/:\d+$/, '') ?? '')}`,
      ];
    case 'auth-refused':
      return [
        `Add your public key to ${reason.user}'s authorized_keys on ${host}, or set ssh.identity to a different key. ${NOT_REPEATED}`,
        'To see which key files are missing and whether a certificate has expired, run ssh with -v.',
      ];
    case 'key-unusable':
      return reason.needsPassphrase ? [`Add the key to your SSH agent: ssh-add ${quoteForPaste(reason.file)}`] : [];
    case 'become-password':
      return [
        become === 'doas'
          ? `Set nopass in doas.conf, ${GIVE_PASSWORD}. Using a password requires script(1) from util-linux on the host.`
          : `Set NOPASSWD in sudoers, ${GIVE_PASSWORD}.`,
      ];
    case 'become-tty':
      return ['Remove "Defaults requiretty" from sudoers on the host.'];
    case 'refused':
    case 'no-route':
    case 'unknown-name':
    case 'not-ssh':
      return ['Check the address and port, and that sshd is running on the host.'];
    case 'not-allowed':
      return [
        'sshd does this for up to 10 minutes after failed logins (PerSourcePenalties), or while too many logins are open (MaxStartups). Correct the user name and the key, and wait.',
      ];
    case 'timeout':
      return [
        TIMEOUT_HINTS[phase] ??
          'Check that the host is up, that its address is correct, and that no firewall blocks SSH.',
      ];
    case 'proxy':
      return ['Check that the host is up, that its address is correct, and that no firewall blocks SSH.'];
    case 'closed':
      return ['Check the network, and that the host is still up.'];
    case 'no-way':
      return [`Check the address, and that ${reason.through} allows TCP forwarding to it.`];
    case 'become-password-refused':
      return [`Correct the password from -K, ssh.become_password or ansible_become_password. ${NOT_REPEATED}`];
    case 'become-forbidden':
    case 'become-missing':
      return ['Set up sudo or doas for this user on the host, or log in as root (ansible_user: root).'];
    case 'upload':
      return [suggestRemedy(extractErrorCause(reason.stderr)) ?? []].flat();
    default:
      return [];
  }
}

/** Removes the time, process ID and system call that socat(1) prints before the cause. */
function stripSocatPrefix(line: string): string {
  return line.replace(/^[\d/]+ [\d:.]+ socat\[\d+\] \w (?:\w+\([^)]*\): |connecting to AF=\d+ \S+: )?/, '');
}

/**
 * Quotes a word for a suggested command that the user may paste into a shell. Without quotes, the shell would treat
 * brackets as a glob pattern.
 */
function quoteForPaste(text: string): string {
  return /^[\w@%+:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
