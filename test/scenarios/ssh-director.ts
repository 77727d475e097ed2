/** A director as lvsctl meets it over SSH: sshd on loopback, and behind it an agent on a fake kernel. Needs root. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { AgentFixture } from '../agent/agent-fixture.ts';
import { KEY, keyText } from '../agent/peer-sync/directors-fixture.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';
import { type Sshd, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';

const ROOT = resolve(import.meta.dirname, '../..');

/** An agent, and the way to it. */
export class SshDirector {
  readonly name: string;
  readonly agent = new AgentFixture();
  #sshd: Sshd | undefined;

  constructor(name: string) {
    this.name = name;
  }

  get ssh(): Sshd {
    if (this.#sshd === undefined) throw new Error(`${this.name} is not there yet`);
    return this.#sshd;
  }

  async start(topology: string): Promise<void> {
    writeFileSync(join(this.agent.folder, 'exchange.key'), keyText(KEY), { mode: 0o600 });
    await this.agent.startVrrp();
    await this.agent.start();
    await this.agent.request('PUT', '/v1/config', storedConfig(topology, { self: this.name }));
  }

  /** In a mount namespace in which the agent is where a director has it, and root's shell starts as bare as there. */
  async listen(): Promise<void> {
    const release = join(this.agent.folder, 'current');
    mkdirSync(release, { recursive: true });
    copyFileSync(resolve(ROOT, 'dist/native', process.arch, 'stdio'), join(release, 'stdio'));
    const prepare = `mount -t tmpfs none /opt && mkdir -p /opt/lvs-agent/current && mount --bind "$1" /opt/lvs-agent/current &&
      { [ ! -e ~/.bashrc ] || mount --bind /dev/null ~/.bashrc; } && mount -t tmpfs none /run && mkdir /run/sshd && ln -s "$2" /run/lvs-agent && shift 2 && exec "$@"`;
    const wrap = [
      'unshare',
      '--mount',
      '--propagation',
      'private',
      'sh',
      '-c',
      prepare,
      'sh',
      release,
      this.agent.folder,
    ];
    this.#sshd = await startSshd({ wrap });
  }

  async end(): Promise<void> {
    await this.#sshd?.stop();
    await this.agent.end();
  }
}

/** Writes topology and inventory. @returns the options that name them */
export function writeClusterFiles(folder: string, topology: string, directors: readonly SshDirector[]): string[] {
  const hosts = directors.map(({ name, ssh: { port, folder: keys } }) => {
    const common = `-o UserKnownHostsFile=${keys}/known_hosts -o StrictHostKeyChecking=yes`;
    const login = `ansible_host: 127.0.0.1, ansible_port: ${port}, ansible_user: root, ansible_private_key_file: ${keys}/id`;
    return `    ${name}: { ${login}, ansible_ssh_common_args: '${common}' }\n`;
  });
  const [path, inventory] = [join(folder, 'topology.yaml'), join(folder, 'inventory.yaml')];
  writeFileSync(path, topology);
  writeFileSync(inventory, `all:\n  hosts:\n${hosts.join('')}    web1: {}\n    web2: {}\n`);
  return ['-t', path, '-i', inventory];
}
