/**
 * How a host is reached: what inventory and topology say first, then ssh_config, then OpenSSH's defaults. Pure but for
 * what is passed in.
 */
import type { HostConnection, HostKeyPolicy } from './connection.ts';
import { ConnectionFailure } from './connection-failure.ts';
import { formatKnownHostsName } from './known-hosts.ts';
import { createLocalHost } from './local-host.ts';
import { buildOpenSshArguments } from './openssh-arguments.ts';
import type { HostKeywords, SshConfigFiles } from './ssh-config.ts';

/** What inventory and topology may say; null and undefined: nothing. Paths may begin with `~/`. */
export interface HostSettings {
  readonly name: string;
  /** Written by somebody: looked up in ssh_config as it stands. */
  readonly address?: string | null | undefined;
  /** Used when neither `address` nor a HostName of ssh_config is there: the host's own address in the topology. */
  readonly fallbackAddress?: string | null | undefined;
  readonly port?: number | null | undefined;
  readonly user?: string | null | undefined;
  readonly identity?: string | null | undefined;
  readonly identitiesOnly?: boolean | null | undefined;
  readonly password?: string | null | undefined;
  /** As in ssh_config, tokens %h %p %r %n %% in it; `none` overrides ssh_config. */
  readonly proxyCommand?: string | null | undefined;
  /** `[user@]host[:port]`, several joined by commas; `none` overrides ssh_config. */
  readonly jump?: string | null | undefined;
  readonly knownHostsFiles?: readonly string[] | null | undefined;
  readonly hostKeyAlias?: string | null | undefined;
  readonly hostKeyPolicy?: HostKeyPolicy | null | undefined;
  /**
   * Who speaks SSH: the library, or the system's ssh(1); local: nobody, it is this machine.
   * @default ssh2, or openssh where there is a certificate
   */
  readonly transport?: 'ssh2' | 'openssh' | 'local' | null | undefined;
  /** @default sudo, or none for root */
  readonly become?: 'none' | 'sudo' | 'doas' | null | undefined;
  readonly becomePassword?: string | null | undefined;
}

export interface SshEnvironment {
  readonly sshConfig: SshConfigFiles;
  readonly home: string;
  /** The user of this machine: whom OpenSSH logs in as by default. */
  readonly localUser: string;
  /** SSH_AUTH_SOCK. */
  readonly agentSocket: string | null;
  /** Whether a file is there; absent: none is. */
  readonly exists?: (path: string) => boolean;
}

/** Jump hosts have ssh_config entries, which may have jump hosts. */
const MAX_JUMP_DEPTH = 8;

const DEFAULT_IDENTITIES = ['~/.ssh/id_ed25519', '~/.ssh/id_ecdsa', '~/.ssh/id_rsa'];
const DEFAULT_KNOWN_HOSTS = ['~/.ssh/known_hosts', '~/.ssh/known_hosts2'];

/** @throws ConnectionFailure (phase `resolve`) for settings that cannot be used. */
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
      ? // It finds its own way.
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

/** ssh(1) finds a certificate beside its key; but it cannot be given a password, nor be one of our own hops. */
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

/** Both go into a command line that a shell reads (ProxyCommand), as OpenSSH checks them. */
function validateTarget(address: string, shellUser: string | null, depth: number): string | undefined {
  if (!/^[\w.:%-]+$/.test(address) || address.startsWith('-')) return `"${address}" is no host name or address`;
  if (shellUser !== null && !/^[\w.@+-]+$/.test(shellUser)) return `"${shellUser}" is no user name for a ProxyCommand`;
  return depth > MAX_JUMP_DEPTH ? 'its jump hosts lead back to each other' : undefined;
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

/** Of ProxyCommand and ProxyJump one holds: what was written for the host before what ssh_config says. */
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

/** A hop takes the target's written key and known_hosts files where ssh_config gives it none of its own. */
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

/** `[user@]host[:port]`, an IPv6 address in brackets, or an ssh:// URI (ssh_config(5) ProxyJump). */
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

/** `ask` is strict: lvsctl asks nobody. `no` lets anything in, as OpenSSH's does. */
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
