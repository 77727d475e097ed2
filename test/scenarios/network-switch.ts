/** A bridge in its own network namespace, which connects the test hosts of one cluster. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';

export interface NetworkSwitch {
  /** The path of the switch's network namespace. */
  readonly namespace: string;
  /** Blocks or allows all traffic between the hosts with these addresses. Both still reach the other hosts. */
  isolate(addresses: readonly string[], isIsolated: boolean): void;
  stop(): void;
}

/** `cat` keeps the namespace alive, and ends when the test process does. */
const SCRIPT = 'ip link add switch type bridge && ip link set switch up && echo ready && exec cat';

export function getPortName(address: string): string {
  return `port${address.split('.').at(-1)}`;
}

export async function startNetworkSwitch(): Promise<NetworkSwitch> {
  const holder = spawn('unshare', ['--net', 'sh', '-c', SCRIPT], { stdio: ['pipe', 'pipe', 'inherit'] });
  await once(holder.stdout, 'data', { signal: AbortSignal.timeout(60_000) });
  const namespace = `/proc/${holder.pid}/ns/net`;
  return {
    namespace,
    isolate(addresses, isIsolated) {
      for (const port of addresses.map(getPortName)) {
        const setting = ['type', 'bridge_slave', 'isolated', isIsolated ? 'on' : 'off'];
        execFileSync('nsenter', [`--net=${namespace}`, 'ip', 'link', 'set', port, ...setting]);
      }
    },
    stop: () => void holder.stdin.end(),
  };
}
