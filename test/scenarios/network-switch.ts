/** A bridge in its own network namespace, which connects the test hosts of one cluster. */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';

export interface NetworkSwitch {
  /** The path of the switch's network namespace. */
  readonly namespace: string;
  /** Blocks or allows all traffic between the hosts with these addresses. Both still reach the other hosts. */
  isolate(addresses: readonly string[], isIsolated: boolean): void;
  stop(): void;
}

export function getPortName(address: string): string {
  return `port${address.split('.').at(-1)}`;
}

export function startNetworkSwitch(): NetworkSwitch {
  const name = `switch-${randomUUID()}`;
  execFileSync('ip', ['netns', 'add', name]);
  execFileSync('ip', ['-n', name, 'link', 'add', 'switch', 'up', 'type', 'bridge']);
  const namespace = `/run/netns/${name}`;
  return {
    namespace,
    isolate(addresses, isIsolated) {
      for (const port of addresses.map(getPortName)) {
        const setting = ['type', 'bridge_slave', 'isolated', isIsolated ? 'on' : 'off'];
        execFileSync('nsenter', [`--net=${namespace}`, 'ip', 'link', 'set', port, ...setting]);
      }
    },
    stop: () => void execFileSync('ip', ['netns', 'delete', name]),
  };
}
