/** A machine that can be a realserver, with its application and the sessions of its clients. */

import { toKernelAddress } from '../../src/model/ipvs-connection.ts';
import { serviceKey } from '../../src/model/table/ipvs.ts';
import { Host } from './host.ts';
import { SESSION_MS } from './kernel.ts';
import { SelfDrain } from './self-drain.ts';
import { CLIENT, MACHINES, REBOOT_MS } from './site.ts';

/** Formats an address as /proc/net/tcp does. */
const toSocketAddress = (address) =>
  toKernelAddress(address)
    .replaceAll(':', '')
    .toUpperCase()
    .replace(/(..)(..)(..)(..)/g, '$4$3$2$1');

const toSocketPort = (port) => port.toString(16).toUpperCase().padStart(4, '0');

function toSocketLine(listener, { forward, address, port }) {
  const local = forward === 'nat' ? { address, port: port || listener.port } : listener;
  const peer = toSocketAddress(local.address.includes(':') ? '2001:db8::7' : CLIENT);
  return `0: ${toSocketAddress(local.address)}:${toSocketPort(local.port)} ${peer}:C000 01 0:0 00:0 0 0 0 1`;
}

export class RealserverHost extends Host {
  isUp = true;
  /** Whether the application accepts connections. */
  isServing = true;
  /** The release that was installed last. */
  release;
  /** When it last got a new client. */
  clientMs = -Infinity;
  readonly selfDrain = new SelfDrain(this);

  /** The directors sync no connections, so a session needs the director that has its entry. */
  get hasSessions() {
    return this.isServing && this.cluster.time.nowMs - this.clientMs < SESSION_MS && this.#listSessions().length > 0;
  }

  /** Returns the lines of /proc/net/tcp for the entries that the directors have. */
  #listSessions() {
    const { directors, vips } = this.cluster;
    const isOwn = ({ active, destination }) => active > 0 && MACHINES[this.name].includes(destination.address);
    return directors
      .filter((own) => vips.some((vip) => own.accepts(vip)))
      .flatMap(({ kernel, setup }) =>
        kernel.ipvs.entries.flatMap(({ service: { id }, destinations }) => {
          const configured = setup.services.find(({ kernelKeys }) => kernelKeys.includes(serviceKey(id)))?.config
            .listen;
          return destinations.filter(isOwn).flatMap(({ destination }) => {
            const listeners = id.kind === 'mark' ? (configured ?? []) : [id];
            return listeners.map((listener) => toSocketLine(listener, destination));
          });
        }),
      );
  }

  /** Whether the answer to a request that a director forwards reaches the client. */
  answers(mode, vip) {
    if (!this.cluster.isProvisioned) return true;
    if (mode === 'nat') return this.via !== null;
    const hasVip = [...this.addresses].some((own) => own.startsWith(`${vip}/`));
    return hasVip && this.release?.flaw !== 'ignores the VIPs' && (mode !== 'tun' || this.linksUp.size > 0);
  }

  stopProgram() {
    this.release = undefined;
    this.clientMs = -Infinity;
    this.#setServing(false);
  }

  async install(release) {
    const { time } = this.cluster;
    this.release = release;
    if (release.reboots) {
      const drainsItself = this.cluster.stored.config.selfDrain !== undefined;
      if (drainsItself) await this.selfDrain.leave('shutdown');
      for (const session of this.sessions) session.drop();
      this.losePower();
      this.isUp = false;
      await time.sleep(REBOOT_MS);
      this.isUp = true;
      if (drainsItself) this.selfDrain.comeBack();
    }
    this.#setServing(!['fails to install', 'does not start'].includes(release.flaw));
    if (release.flaw === 'crashes') await time.sleep(release.lifeS * 1_000);
    if (release.flaw !== 'crashes' || this.release !== release) return;
    this.cluster.onCrash(this);
    this.#setServing(false);
  }

  /** Call this after the flaw of the release has been removed. */
  repair() {
    if (this.isUp && !this.work.record?.isRunning) this.#setServing(true);
  }

  listOwnAddresses() {
    const [ipv4, ipv6] = MACHINES[this.name];
    return [`${ipv4}/24 dev eth0`, `${ipv6}/64 dev eth0`];
  }

  override listLines(name, script) {
    if (name === 'socket visibility') return ['user 0', 'order 1'];
    if (name === 'listening sockets' || name === 'vitals') return this.#listListeners();
    if (name !== 'open sockets') return super.listLines(name, script);
    const pattern = new RegExp(/'(.*?)'/.exec(script)[1]);
    const sockets = this.hasSessions ? this.#listSessions() : [];
    return [...new Set(sockets.filter((line) => pattern.test(line))), 'status 0'];
  }

  #listListeners() {
    const addresses = this.release?.flaw === 'ignores the VIPs' ? MACHINES[this.name] : ['0.0.0.0', '::'];
    const ports = this.cluster.stored.config.services.flatMap(({ listen, realservers }) =>
      [...listen, ...realservers].flatMap(({ port }) => port || []),
    );
    return (this.isServing ? addresses : []).flatMap((address) =>
      [...new Set(ports)].flatMap((port) =>
        ['tcp', 'udp'].map((own) => `listens ${own} ${toSocketAddress(address)}:${toSocketPort(port)}`),
      ),
    );
  }

  #setServing(isServing) {
    if (isServing !== this.isServing)
      this.cluster.log(`the application on ${this.name} ${isServing ? 'starts' : 'stops'}`);
    this.isServing = isServing;
    this.cluster.onHostChange();
  }
}
