/**
 * Listens to the VRRP multicast group on behalf of unicast instances, to detect another router on the link that uses
 * the same VRID. There is one receive-only socket per interface and address family.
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

  /** Opens the missing sockets and closes the unused ones. */
  update(setups: readonly InstanceSetup[]): void {
    const setupsBySocket = Map.groupBy(setups.filter(isUnicast), toSocketKey);
    for (const [key, { socket }] of this.#open) {
      if (setupsBySocket.has(key)) continue;
      socket.close();
      this.#open.delete(key);
    }
    for (const [key, socketSetups] of setupsBySocket) {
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
          // Ignore unicast packets: the instance's own socket receives them too.
          if (packet.destination === group) this.#onPacket(packet, this.#open.get(key)?.setups ?? []);
        },
        onError: ({ message }) =>
          this.#logChange(`listening for VRRP multicast on ${interfaceName}`, 'info', message, {
            interface: interfaceName,
          }),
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
