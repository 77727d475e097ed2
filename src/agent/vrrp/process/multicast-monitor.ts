/**
 * What is said by multicast where our instances speak by unicast: else nobody would know that somebody on the link uses the same
 * VRID. A socket an interface and family, which never sends.
 */
import type { VrrpNetwork, VrrpSocket } from '../../kernel/vrrp-socket.ts';
import type { InstanceSetup } from '../protocol/instance-setup.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import type { OnPacket } from './raw-sockets.ts';

interface OpenSocket {
  readonly socket: VrrpSocket;
  setups: readonly InstanceSetup[];
}

export class MulticastMonitor {
  readonly #network: VrrpNetwork;
  readonly #onPacket: OnPacket;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  readonly #open = new Map<string, OpenSocket>();

  constructor(network: VrrpNetwork, onPacket: OnPacket, log: Log) {
    this.#network = network;
    this.#onPacket = onPacket;
    this.#logChange = createChangeLogger(log);
  }

  /** Opens what is missing, closes what nobody needs. */
  update(setups: readonly InstanceSetup[]): void {
    const wanted = Map.groupBy(setups.filter(isUnicast), toSocketKey);
    for (const [key, { socket }] of this.#open) {
      if (wanted.has(key)) continue;
      socket.close();
      this.#open.delete(key);
    }
    for (const [key, socketSetups] of wanted) {
      const existing = this.#open.get(key);
      if (existing === undefined) this.#listen(key, socketSetups);
      else existing.setups = socketSetups;
    }
  }

  close(): void {
    this.update([]);
  }

  #listen(key: string, setups: readonly InstanceSetup[]): void {
    const { interface: interfaceName, family, source = null, group } = setups[0] ?? {};
    if (interfaceName === undefined || family === undefined || source === null || group === undefined) return;
    const socket = this.#network.open(
      { interface: interfaceName, family, source, transport: 'multicast', group },
      {
        onPacket: (packet) => {
          // what is sent to us comes to the socket that speaks, too
          if (packet.destination === group) this.#onPacket(packet, this.#open.get(key)?.setups ?? []);
        },
        onError: ({ message }) =>
          this.#logChange(`multicast on ${interfaceName}`, 'info', message, { interface: interfaceName }),
      },
    );
    this.#open.set(key, { socket, setups });
  }
}

function isUnicast({ transport, source }: InstanceSetup): boolean {
  return transport === 'unicast' && source !== null;
}

function toSocketKey({ interface: interfaceName, family, source, group }: InstanceSetup): string {
  return [interfaceName, family, source, group].join(' ');
}
