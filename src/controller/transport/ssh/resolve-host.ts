/**
 * Resolves a host's connection settings. Settings from the inventory and the topology have the highest precedence,
 * followed by ssh_config and then OpenSSH's defaults. This file does I/O only through the SshEnvironment that the
 * caller passes in.
 */
import type { HostConnection, HostKeyPolicy } from './connection.ts';
import { ConnectionFailure } from './connection-failure.ts';
import type { HostSettings } from './host-settings.ts';
import { formatKnownHostsName } from './known-hosts.ts';
import { createLocalHost } from './local-host.ts';
import { buildOpenSshArguments } from './openssh-arguments.ts';
import type { HostKeywords, SshConfigFiles } from './ssh-config.ts';

export interface SshEnvironment {
  readonly sshConfig: SshConfigFiles;
  readonly home: string;
  /** The local user name, which is OpenSSH's default login name. */
  readonly localUser: string;
  /** The path of the SSH agent's socket, from SSH_AUTH_SOCK. */
  readonly agentSocket: string | null;
  /** Checks whether a file exists. If this function is omitted, every file is treated as missing. */
  readonly exists?: (path: string) => boolean;
}

/**
 * The maximum nesting depth of jump hosts. A jump host may have its own ProxyJump in ssh_config, so a loop would
 * otherwise cause endless recursion.
 */
const MAX_JUMP_DEPTH = 8;

const DEFAULT_IDENTITIES = ['~/.ssh/id_ed25519', '~/.ssh/id_ecdsa', '~/.ssh/id_rsa'];
const DEFAULT_KNOWN_HOSTS = ['~/.ssh/known_hosts', '~/.ssh/known_hosts2'];

/**
 * Returns the final connection settings of a host, with ssh_config and the defaults applied.
 * @throws ConnectionFailure (phase `resolve`) for settings that cannot be used
 */
export function resolveHost(settings: HostSettings, environment: SshEnvironment): HostConnection {
  return settings.transport === 'local'
    ? createLocalHost(settings, environment.localUser)
    : resolve(settings, environment, 0);
}

function resolve(settings: HostSettings, environment: SshEnvironment, depth: number): HostConnection {
  const alias = settings.address ?? settings.name;
  const keywords = environment.sshConfig.keywordsFor(alias, settings.user ?? undefined);
  const getKeyword: KeywordLookup = (keyword) => keywords[keyword]?.[0];
  const address =
    getKeyword('hostname')?.replaceAll('%h', alias) ?? settings.address ?? settings.fallbackAddress ?? alias;
  const port = settings.port ?? parsePort(getKeyword('port')) ?? 22;
  const user = settings.user ?? getKeyword('user') ?? environment.localUser;
  const tokens: Tokens = {
    h: address,
    n: alias,
    p: String(port),
    r: user,
    u: environment.localUser,
    d: environment.home,
  };
  const proxy = resolveProxy(settings, getKeyword);
  const problem = validateTarget(address, proxy.proxyCommand === null ? null : user, depth);
  if (problem !== undefined) throw createSettingsFailure(settings.name, `${address}:${port}`, problem);
  const path = (text: string): string => expandTokens(expandTilde(text, environment.home), tokens);
  const login = resolveLogin(settings, keywords, environment, path);
  return {
    name: settings.name,
    address,
    port,
    user,
    ...login,
    proxyCommand: proxy.proxyCommand === null ? null : expandTokens(proxy.proxyCommand, tokens),
    ...(shouldUseSystemSsh(settings, getKeyword, hasUsableCertificate(login, environment, depth))
      ? // ssh(1) handles the jump hosts itself.
        { jumps: [], openssh: buildOpenSshArguments(settings, address, path) }
      : { jumps: resolveJumpHosts(proxy.jump, settings, environment, depth) }),
    knownHostsFiles: resolveKnownHostsFiles(settings, keywords).map(path),
    hostKeyName:
      (settings.hostKeyAlias ?? getKeyword('hostkeyalias'))?.toLowerCase() ?? formatKnownHostsName(address, port),
    hostKeyPolicy: settings.hostKeyPolicy ?? parseHostKeyPolicy(getKeyword('stricthostkeychecking')),
    become: user === 'root' ? 'none' : (settings.become ?? 'sudo'),
    becomePassword: settings.becomePassword ?? null,
  };
}

type KeywordLookup = (name: string) => string | undefined;

/**
 * Whether the login should use an SSH certificate (`KEY-cert.pub` next to a private key). Certificates require ssh(1),
 * because the ssh2 library does not support them. Returns false if a password is set or if the host is a jump host
 * (`depth` above 0).
 */
function hasUsableCertificate(
  { identities, password }: ReturnType<typeof resolveLogin>,
  environment: SshEnvironment,
  depth: number,
): boolean {
  return depth === 0 && password === null && identities.some((key) => environment.exists?.(`${key}-cert.pub`));
}

function shouldUseSystemSsh({ transport }: HostSettings, getKeyword: KeywordLookup, hasCertificate: boolean): boolean {
  return (transport ?? (hasCertificate || getKeyword('certificatefile') ? 'openssh' : 'ssh2')) === 'openssh';
}

/**
 * Validates the address and the user name as OpenSSH does, because they are inserted into the shell command line of
 * ProxyCommand. Returns an error message, or undefined if they are valid.
 */
function validateTarget(address: string, shellUser: string | null, depth: number): string | undefined {
  if (!/^[\w.:%-]+$/.test(address) || address.startsWith('-'))
    return `"${address}" is not a valid host name or address`;
  if (shellUser !== null && !/^[\w.@+-]+$/.test(shellUser))
    return `"${shellUser}" is not a valid user name for a ProxyCommand`;
  return depth > MAX_JUMP_DEPTH ? 'the jump hosts form a loop; check ProxyJump in ssh_config' : undefined;
}

function createSettingsFailure(host: string, target: string, why: string): ConnectionFailure {
  return new ConnectionFailure({ host, target, phase: 'resolve', reason: { kind: 'settings', why } });
}

function resolveLogin(
  settings: HostSettings,
  keywords: HostKeywords,
  environment: SshEnvironment,
  path: (text: string) => string,
): Pick<HostConnection, 'identities' | 'identitiesOnly' | 'agentSocket' | 'password'> {
  const identities = settings.identity ? [settings.identity] : (keywords['identityfile'] ?? DEFAULT_IDENTITIES);
  return {
    identities: identities.filter((file) => file !== 'none').map(path),
    identitiesOnly: settings.identitiesOnly ?? isYes(keywords['identitiesonly']?.[0]),
    agentSocket: resolveAgentSocket(keywords['identityagent']?.[0], environment, path),
    password: settings.password ?? null,
  };
}

/**
 * Returns the ProxyCommand or the ProxyJump of a host, but never both. Settings from the inventory and the topology
 * take precedence over ssh_config.
 */
function resolveProxy(
  settings: HostSettings,
  getKeyword: KeywordLookup,
): { readonly proxyCommand: string | null; readonly jump: string | null } {
  const unlessNone = (text: string | null | undefined): string | null =>
    text && text.toLowerCase() !== 'none' ? text : null;
  if (settings.proxyCommand || settings.jump) {
    const jump = unlessNone(settings.jump);
    return { proxyCommand: jump ? null : unlessNone(settings.proxyCommand), jump };
  }
  const jump = unlessNone(getKeyword('proxyjump'));
  return { proxyCommand: jump ? null : unlessNone(getKeyword('proxycommand')), jump };
}

/**
 * Resolves the connection settings of the jump hosts. A jump host inherits the target host's explicit identity file,
 * known_hosts files and host key policy. Settings in ssh_config for the jump host take precedence over the inherited
 * ones.
 */
function resolveJumpHosts(
  jump: string | null,
  target: HostSettings,
  environment: SshEnvironment,
  depth: number,
): HostConnection[] {
  if (jump === null) return [];
  const hops = jump.split(',').map((text) => parseHop(text.trim()));
  return hops
    .filter(({ address }) => address !== (target.address ?? target.name))
    .flatMap((hop, index) => {
      const own = environment.sshConfig.keywordsFor(hop.address);
      const settings: HostSettings = {
        ...hop,
        name: hop.address,
        identity: own['identityfile'] ? null : target.identity,
        knownHostsFiles: own['userknownhostsfile'] ? null : target.knownHostsFiles,
        hostKeyPolicy: own['stricthostkeychecking'] ? null : target.hostKeyPolicy,
        become: 'none',
        ...(index > 0 ? { proxyCommand: 'none' } : {}),
      };
      const resolved = resolve(settings, environment, depth + 1);
      return [...resolved.jumps, { ...resolved, jumps: [] }];
    });
}

/** Parses `[user@]host[:port]`, with IPv6 addresses in brackets, or an ssh:// URI (ssh_config(5) ProxyJump). */
function parseHop(text: string): {
  readonly address: string;
  readonly user: string | null;
  readonly port: number | null;
} {
  const plain = text.replace(/^ssh:\/\//, '');
  const at = plain.lastIndexOf('@');
  const hostAndPort = plain.slice(at + 1);
  const match = /^(?:\[([^\]]+)\]|([^:]+))(?::(\d+))?$/.exec(hostAndPort);
  return {
    user: at === -1 ? null : plain.slice(0, at),
    address: match?.[1] ?? match?.[2] ?? hostAndPort,
    port: parsePort(match?.[3]) ?? null,
  };
}

function resolveKnownHostsFiles(settings: HostSettings, keywords: HostKeywords): readonly string[] {
  const own = settings.knownHostsFiles ?? keywords['userknownhostsfile'] ?? DEFAULT_KNOWN_HOSTS;
  const global = keywords['globalknownhostsfile'] ?? ['/etc/ssh/ssh_known_hosts'];
  return [...own, ...global].filter((file) => file !== 'none');
}

function resolveAgentSocket(
  keyword: string | undefined,
  environment: SshEnvironment,
  path: (text: string) => string,
): string | null {
  if (keyword === undefined || keyword === 'SSH_AUTH_SOCK') return environment.agentSocket;
  return keyword === 'none' ? null : path(keyword);
}

/**
 * Converts a StrictHostKeyChecking value to a host key policy. `ask` is treated as `strict`, because lvsctl does not
 * prompt for host keys. `no` accepts any key, as in OpenSSH.
 */
function parseHostKeyPolicy(keyword: string | undefined): HostKeyPolicy {
  if (keyword === 'accept-new') return 'accept-new';
  return keyword === 'no' || keyword === 'off' ? 'off' : 'strict';
}

function isYes(keyword: string | undefined): boolean {
  return keyword?.toLowerCase() === 'yes';
}

function parsePort(text: string | undefined): number | undefined {
  const port = Number(text);
  return Number.isInteger(port) && port > 0 && port < 65536 ? port : undefined;
}

type Tokens = Readonly<Record<'h' | 'n' | 'p' | 'r' | 'u' | 'd', string>>;

function expandTokens(text: string, tokens: Tokens): string {
  return text.replace(/%([hnprud%])/g, (_all, token: keyof Tokens | '%') => (token === '%' ? '%' : tokens[token]));
}

function expandTilde(path: string, home: string): string {
  return path === '~' || path.startsWith('~/') ? home + path.slice(1) : path;
}
