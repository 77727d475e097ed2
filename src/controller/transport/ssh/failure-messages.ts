/** Messages and hints for connection failures. */
import { extractErrorCause, suggestRemedy } from '../shell/error-cause.ts';
import type { FailureDetails, FailureReason } from './connection-failure.ts';

/** Example: `lb1 (10.0.0.11:22): connection refused`. */
export function formatFailureMessage(facts: FailureDetails): string {
  return `${facts.host} (${facts.target}): ${formatCause(facts)}`;
}

const PHASE_MESSAGES = {
  resolve: 'its settings cannot be used',
  connect: 'cannot be reached',
  hostkey: 'its host key cannot be checked',
  auth: 'the login failed',
  become: 'becoming root failed',
  channel: 'no channel could be opened on the connection',
  command: 'the script failed',
  lost: 'the connection was lost',
} as const;

const WAITED_FOR = {
  resolve: 'its settings',
  connect: 'the login',
  hostkey: 'its host key',
  auth: 'the login',
  become: 'the root shell (does sudo hang?)',
  channel: 'a channel',
  command: 'the script to end',
  lost: 'an answer',
} as const;

type ReasonFormatters = {
  readonly [K in FailureReason['kind']]: (reason: Extract<FailureReason, { kind: K }>, facts: FailureDetails) => string;
};

const REASON_FORMATTERS: ReasonFormatters = {
  other: (_reason, { phase, cause }) =>
    cause instanceof Error ? `${PHASE_MESSAGES[phase]}: ${extractErrorCause(cause.message)}` : PHASE_MESSAGES[phase],
  timeout: ({ afterMs }, { phase }) => `no answer within ${afterMs / 1000} s while waiting for ${WAITED_FOR[phase]}`,
  aborted: () => 'interrupted',
  refused: () => 'connection refused: nothing listens on this port',
  'no-route': () => 'no route to it',
  'unknown-name': () => 'its name cannot be resolved',
  'not-ssh': (_reason, { cause }) =>
    `what answers there does not speak SSH as it should${cause instanceof Error ? ` (${extractErrorCause(cause.message)})` : ''}`,
  closed: (_reason, { phase }) =>
    phase === 'connect' ? 'the connection was closed before the login was over' : 'the connection was lost',
  'no-way': ({ through }) => `the jump host ${through} cannot reach it`,
  // Show the command's error output if there is any, otherwise the command itself.
  proxy: ({ command, stderr }) =>
    stderr
      ? `its ProxyCommand finds no way: ${stripSocatPrefix(extractErrorCause(stderr))}`
      : `its ProxyCommand ended without a connection (${command})`,
  algorithms: (_reason, { cause }) =>
    `no common SSH algorithm${cause instanceof Error ? `: ${extractErrorCause(cause.message)}` : ''}`,
  'hostkey-unknown': ({ type, fingerprint, lookup, files }) =>
    `its host key is not known: ${type} ${fingerprint}, and no ${lookup} in ${files.join(', ') || 'any known_hosts file'}`,
  'hostkey-changed': ({ type, fingerprint, places }) =>
    `its host key has changed: it shows ${type} ${fingerprint}, but another one stands in ${places.join(', ')}`,
  'hostkey-revoked': ({ fingerprint, place }) => `its host key ${fingerprint} is revoked in ${place}`,
  'auth-refused': ({ user, tried }) =>
    tried.length === 0
      ? `there is nothing to log in with as ${user}: no usable key file, no agent, no password`
      : `the login as ${user} was refused (tried ${tried.join(', ')})`,
  'key-unusable': ({ file, why }) => `the key file ${file} ${why}`,
  'become-password': (_reason, { become }) => `${become} asks for a password`,
  'become-password-refused': (_reason, { become }) => `${become} refused the password`,
  'become-forbidden': (_reason, { become }) => `the user may not become root by ${become}`,
  'become-tty': (_reason, { become }) => `${become} wants a terminal (requiretty)`,
  'become-missing': (_reason, { become }) => `${become} is not installed`,
  'shell-ended': ({ step, exitCode, stderr }) => {
    const how = exitCode === null ? 'was killed' : `ended with ${exitCode}`;
    const during = step === null ? '' : ` during "${step}"`;
    return `the program on the host ${how}${during}${stderr ? `: ${extractErrorCause(stderr)}` : ''}`;
  },
  upload: ({ path, stderr }, { cause }) => {
    const why = stderr || (cause instanceof Error ? cause.message : '');
    return `${path} could not be uploaded${why ? `: ${extractErrorCause(why)}` : ''}`;
  },
  settings: ({ why }) => why,
  file: ({ file, why }) => `${file}: ${why}`,
};

const TIMEOUT_HINTS: Partial<Record<FailureDetails['phase'], string>> = {
  become: 'Try sudo there by hand: it may wait for a name server or a directory service.',
  channel: 'See there what keeps it busy, and apply again.',
  command: 'See there what hangs (ps, dmesg), and apply again.',
};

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
        `Log in once by ssh and compare the fingerprint; or trust first contact: StrictHostKeyChecking accept-new in ssh_config.`,
      ];
    case 'hostkey-changed':
      return [
        'If the host was set up anew, remove the old key; if not, somebody may stand between you and it.',
        `ssh-keygen -R ${quoteForPaste(reason.lookup)} -f ${quoteForPaste(reason.places[0]?.replace(/:\d+$/, '') ?? '')}`,
      ];
    case 'auth-refused':
      return [`Add your key to ${reason.user}'s authorized_keys on ${host}, or name another key (ssh.identity).`];
    case 'key-unusable':
      return reason.needsPassphrase ? [`Load it into the agent: ssh-add ${quoteForPaste(reason.file)}`] : [];
    case 'become-password':
      return [
        become === 'doas'
          ? 'Permit it without a password in doas.conf (nopass), or give ansible_become_password in the inventory; that needs script(1) of util-linux there.'
          : 'Permit it without a password (NOPASSWD in sudoers), or give ansible_become_password in the inventory.',
      ];
    case 'become-tty':
      return ['Remove "Defaults requiretty" from its sudoers.'];
    case 'refused':
    case 'no-route':
    case 'unknown-name':
    case 'not-ssh':
      return ['Check its address and port, and that sshd runs there.'];
    case 'timeout':
      return [
        TIMEOUT_HINTS[phase] ?? 'Check that it is up and can be reached from here, its address, and its firewall.',
      ];
    case 'proxy':
      return ['Check that it is up and can be reached from here, its address, and its firewall.'];
    case 'closed':
      return ['Check the network, and that the host is still up.'];
    case 'no-way':
      return [`Check its address, and that ${reason.through} may forward to it.`];
    case 'become-password-refused':
      return ['Correct ansible_become_password in the inventory.'];
    case 'become-forbidden':
    case 'become-missing':
      return [`Let the user become root there, or log in as root (ansible_user: root).`];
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

/** Quotes a word for a command that the user may paste. Unquoted brackets would be a shell pattern. */
function quoteForPaste(text: string): string {
  return /^[\w@%+:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
