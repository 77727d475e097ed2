/** Support for the tests of NAT layouts, port ranges and marks: servers, clients and checked lvsctl commands. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Host } from '../../vm-lab/hosts-and-addresses.ts';
import type { Lab } from '../../vm-lab/open-running-lab.ts';
import { type CommandResult, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { withoutFailedRequests } from './steady-load.ts';

export const DIRECTORS = ['lb1', 'lb2'] as const;
export const WEBS = ['web1', 'web2'] as const;

export function runOnAll(lab: Lab, hosts: readonly Host[], script: string): Promise<string[]> {
  return Promise.all(hosts.map((host) => sh(lab, host, script)));
}

/** Runs a command that must succeed, and returns everything that it has printed. */
export async function runCommand(lab: Lab, command: string, example: string, ...flags: string[]): Promise<string> {
  return requireSuccess(await lvsctl(lab, [command, '-t', topologyPath(example), ...flags]));
}

export function requireSuccess({ exitCode, stdout, stderr }: CommandResult): string {
  expect(exitCode, `${stdout}\n${stderr}`).toBe(0);
  return `${stdout}\n${stderr}`;
}

/** Calls `use` with the path of a temporary copy of an example topology, whose text `edit` has changed. */
export async function withEdited<Result>(
  example: string,
  edit: (text: string) => string,
  use: (path: string) => Promise<Result>,
): Promise<Result> {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-layout-'));
  try {
    const path = join(folder, 'topology.yaml');
    await writeFile(path, edit(await readFile(topologyPath(example), 'utf8')));
    return await use(path);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Applies an example topology after `edit` has changed its text. A second plan must then be empty. */
export function applyEdited(lab: Lab, example: string, edit: (text: string) => string): Promise<string> {
  return withEdited(example, edit, async (path) => {
    const printed = requireSuccess(await lvsctl(lab, ['apply', path, '--yes']));
    expect(requireSuccess(await lvsctl(lab, ['plan', path]))).not.toMatch(/^\s+[+~-] /m);
    return printed;
  });
}

/** Requires that `doctor` raises no false alarm about an example while clients use it. */
export async function expectHealthyUnderLoad(lab: Lab, example: string, vip: string): Promise<void> {
  const report = await withoutFailedRequests(lab, [`http://${vip}/`], () => runCommand(lab, 'doctor', example));
  expect(report).not.toContain('handshake');
}

/** Moves all VIPs to a director, and returns what the command has printed. */
export function failOver(lab: Lab, example: string, to: string): Promise<string> {
  return runCommand(lab, 'failover', example, '--to', to, '--allow-loss', '99');
}

/** Starts vsftpd on a port of both realservers. The file /name contains the host name. */
export async function startFtpServers(lab: Lab, port: number): Promise<void> {
  const settings = `listen=YES listen_port=${port} anonymous_enable=YES anon_root=/srv/ftp connect_from_port_20=YES pasv_min_port=30100 pasv_max_port=30999 seccomp_sandbox=NO secure_chroot_dir=/run/vsftpd/empty`;
  await runOnAll(
    lab,
    WEBS,
    `mkdir -p /srv/ftp /run/vsftpd/empty && uname -n >/srv/ftp/name && printf '%s\\n' ${settings} >/run/ftp-${port}.conf &&
systemd-run --quiet --unit ftp-${port} /usr/sbin/vsftpd /run/ftp-${port}.conf`,
  );
}

const FTP_OPTIONS = {
  // Without the second option, curl ignores the address in the server's answer.
  passive: '--disable-epsv --no-ftp-skip-pasv-ip',
  extended: '--epsv',
  active: '--disable-eprt --ftp-port 10.77.1.254',
} as const;

/** Downloads /name, and returns the FTP dialogue with the content of the file. */
export function downloadByFtp(lab: Lab, endpoint: string, mode: keyof typeof FTP_OPTIONS): Promise<string> {
  return sh(lab, 'client', `curl -sv -m 8 --noproxy '*' ${FTP_OPTIONS[mode]} ftp://${endpoint}/name 2>&1 || :`);
}

/** Starts a server that answers each connection or datagram with the output of a shell command. */
export function buildServerScript(unit: string, listener: string, command: string): string {
  return `printf '%s\\n' '${command}' >/run/${unit}.sh && systemd-run --quiet --unit ${unit} socat ${listener},fork,reuseaddr 'EXEC:sh /run/${unit}.sh'`;
}

/** Returns the agent's firewall rules on a director. The lab's kernel has only iptables-legacy. */
export function listAgentRules(lab: Lab, director: Host): Promise<string> {
  return sh(lab, director, '{ iptables-legacy-save; ip6tables-legacy-save; } | grep LVS-AGENT || :');
}

/** Like {@link listAgentRules}, without the rule that every director with connection sync has. */
export async function listServiceRules(lab: Lab, director: Host): Promise<string> {
  const rules = (await listAgentRules(lab, director)).split('\n');
  return rules.filter((rule) => !rule.includes('LVS-AGENT-SYNC')).join('\n');
}

export async function printDiagnostics(lab: Lab): Promise<void> {
  const script = 'uname -n; ipvsadm -Ln; iptables-legacy-save -c; journalctl -u lvs-agent -n 12 -o cat --no-pager; :';
  console.error((await runOnAll(lab, DIRECTORS, script)).join('\n'));
}
