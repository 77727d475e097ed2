/** A director that lvsctl can reach over SSH: an sshd on loopback and an agent with a fake kernel. Requires root. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { AgentFixture } from '../agent/agent-fixture.ts';
import { KEY, keyText } from '../agent/peer-sync/directors-fixture.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';
import { type Sshd, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';

const ROOT = resolve(import.meta.dirname, '../..');

export class SshDirector {
  readonly name: string;
  readonly agent = new AgentFixture();
  #sshd: Sshd | undefined;

  constructor(name: string) {
    this.name = name;
  }

  get ssh(): Sshd {
    if (this.#sshd === undefined) throw new Error(`${this.name} has no sshd yet: call listen() first`);
    return this.#sshd;
  }

  async start(topology: string): Promise<void> {
    writeFileSync(join(this.agent.folder, 'exchange.key'), keyText(KEY), { mode: 0o600 });
    await this.agent.startVrrp();
    await this.agent.start();
    await this.agent.request('PUT', '/v1/config', storedConfig(topology, { self: this.name }));
  }

  /** Starts sshd in a mount namespace that has the agent's files at their production paths. */
  async listen(): Promise<void> {
    const release = join(this.agent.folder, 'current');
    mkdirSync(release, { recursive: true });
    copyFileSync(resolve(ROOT, 'dist/native', process.arch, 'stdio'), join(release, 'stdio'));
    const prepare = `mount -t tmpfs none /opt && mkdir -p /opt/lvs-agent/current && mount --bind "$1" /opt/lvs-agent/current &&
      mount -t tmpfs none /run && mkdir /run/sshd && ln -s "$2" /run/lvs-agent && shift 2 && exec "$@"`;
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

/**
 * Writes the topology and the inventory.
 * @returns the -t and -i options for these files
 */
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
