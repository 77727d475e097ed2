/** Starts the hosts of the fleet benchmark and writes inventories and topologies for them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { OverlayHost } from '../../scenarios/overlay-host.ts';
import { formatInventoryHost } from '../../scenarios/ssh-proxy.ts';
import { startSystemdHost } from '../../scenarios/systemd-host.ts';

/** Starting one host runs about two dozen programs. */
const START_CONCURRENCY = 4;

export class Fleet {
  readonly folder = mkdtempSync(join(tmpdir(), 'lvsctl-fleet-'));
  readonly #hosts: OverlayHost[] = [];

  async start(count: number): Promise<void> {
    const numbers = Array.from({ length: count }, (_item, index) => index + 1).values();
    const starting = Array.from({ length: START_CONCURRENCY }, async () => {
      for (const number of numbers) this.#hosts[number - 1] = await startSystemdHost(getHostAddress(number));
    });
    const [failed] = (await Promise.allSettled(starting)).filter(({ status }) => status === 'rejected');
    if (failed?.status === 'rejected') throw failed.reason;
  }

  /** Writes an inventory of the first `count` hosts and returns its path. */
  writeInventory(count: number): string {
    const path = join(this.folder, `hosts-${count}.yaml`);
    const lines = this.#hosts
      .slice(0, count)
      .map(({ sshd }, index) => `    ${formatInventoryHost(`web${index + 1}`, sshd)}\n`);
    // The director does not exist. Its port is closed, so the attempt to take its lock fails immediately.
    writeFileSync(path, `all:\n  hosts:\n${lines.join('')}    lb1: { ansible_host: 127.0.0.1, ansible_port: 1 }\n`);
    return path;
  }

  /** Writes a topology with the first `count` hosts as realservers of one service, and returns its path. */
  writeTopology(count: number, edition: number): string {
    const path = join(this.folder, `topology-${count}.yaml`);
    const sysctl = `sysctl: { net.core.somaxconn: ${4096 + edition} }`;
    const realservers = this.#hosts
      .slice(0, count)
      .map((_host, index) => `  web${index + 1}: { rip: ${getHostAddress(index + 1)}, ${sysctl} }\n`);
    writeFileSync(
      path,
      `cluster: fleet
directors: { lb1: { dip: { eth1: 10.77.1.254 } } }
realservers:
${realservers.join('')}vrrp: { public: { vrid: 51, vips: [10.77.1.253], prefer: [lb1] } }
services: { http: { listen: "10.77.1.253:80", mode: dr, checks: [{ tcp: 80 }] } }
`,
    );
    return path;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#hosts.map((host) => host.stop()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

function getHostAddress(number: number): string {
  return `10.77.1.${number}`;
}
