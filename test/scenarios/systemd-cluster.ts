/** A cluster of two directors and two realservers (see systemd-host.ts), with a generator of changing topologies. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import type { Connection } from '../../src/controller/transport/ssh/connection.ts';
import { type LvsctlProcess, startBuiltLvsctl } from './lvsctl-process.ts';
import { type NetworkSwitch, startNetworkSwitch } from './network-switch.ts';
import type { OverlayHost } from './overlay-host.ts';
import { type SshProxy, startSshProxy } from './ssh-proxy.ts';
import { startSystemdHost } from './systemd-host.ts';

const ADDRESSES = { lb1: '10.77.1.11', lb2: '10.77.1.12', web1: '10.77.1.21', web2: '10.77.1.22' } as const;

export type HostName = keyof typeof ADDRESSES;

interface Host {
  readonly name: string;
  readonly overlay: OverlayHost;
  readonly proxy: SshProxy;
}

export class SystemdCluster {
  readonly #folder = mkdtempSync(join(tmpdir(), 'lvsctl-cluster-'));
  readonly #hosts: readonly Host[];
  readonly #network: NetworkSwitch;
  #revision = 0;

  private constructor(hosts: readonly Host[], network: NetworkSwitch) {
    this.#network = network;
    this.#hosts = hosts;
    writeFileSync(
      join(this.#folder, 'hosts.yaml'),
      `all:\n  hosts:\n${hosts.map(({ name, proxy }) => `    ${proxy.inventoryLine(name)}\n`).join('')}`,
    );
  }

  static async start(): Promise<SystemdCluster> {
    const network = startNetworkSwitch();
    const hosts = Object.entries(ADDRESSES).map(async ([name, address]): Promise<Host> => {
      const overlay = await startSystemdHost(address, network);
      return { name, overlay, proxy: await startSshProxy(overlay.sshd) };
    });
    return new SystemdCluster(await Promise.all(hosts), network);
  }

  /**
   * Writes a new topology that requires a change on every host.
   * @returns its path
   */
  writeNextTopology(): string {
    this.#revision += 1;
    const path = join(this.#folder, `topology-${this.#revision}.yaml`);
    const sysctl = `sysctl: { net.core.somaxconn: ${4096 + this.#revision} }`;
    writeFileSync(
      path,
      `cluster: a
inventory: ${this.#folder}/hosts.yaml
directors:
  lb1: { dip: { eth1: ${ADDRESSES.lb1} } }
  lb2: { dip: { eth1: ${ADDRESSES.lb2} } }
realservers:
  web1: { rip: ${ADDRESSES.web1}, ${sysctl} }
  web2: { rip: ${ADDRESSES.web2}, ${sysctl} }
vrrp:
  web: { vrid: 91, advert_interval: ${100 + 10 * (this.#revision % 10)}ms, vips: [10.77.1.107], prefer: [lb1, lb2] }
`,
    );
    return path;
  }

  lvsctl(...args: readonly string[]): LvsctlProcess {
    return startBuiltLvsctl(args, { XDG_STATE_HOME: this.#folder });
  }

  /** Blocks or allows all traffic between the two directors. */
  isolateDirectors(isIsolated: boolean): void {
    this.#network.isolate([ADDRESSES.lb1, ADDRESSES.lb2], isIsolated);
  }

  /** Cuts all SSH connections that lvsctl has open. */
  cutConnections(): void {
    for (const { proxy } of this.#hosts) proxy.cut();
  }

  getProxy(name: HostName): SshProxy {
    return this.#hosts.find((host) => host.name === name).proxy;
  }

  /** Connects directly, bypassing the proxy, so {@link cutConnections} does not affect this connection. */
  async connect(name: HostName): Promise<Connection> {
    const host = this.#hosts.find((candidate) => candidate.name === name);
    if (host === undefined) throw new Error(`unknown host ${name}`);
    return createConnect()(host.overlay.sshd.host);
  }

  /**
   * Runs a shell script on a host.
   * @returns its stdout
   */
  async sh(name: HostName, text: string): Promise<string> {
    const connection = await this.connect(name);
    try {
      const { steps, failed } = await connection.runScript([{ name: 'test', text }]);
      if (failed) throw new Error(`${name}: ${failed.stderr}`);
      return steps[0]?.stdout ?? '';
    } finally {
      await connection.close();
    }
  }

  async stop(): Promise<void> {
    for (const { proxy } of this.#hosts) proxy.end();
    await Promise.all(this.#hosts.map(({ overlay }) => overlay.stop()));
    this.#network.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
