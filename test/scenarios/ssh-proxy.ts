/** A TCP proxy in front of a local sshd, so that tests can cut SSH connections. */
import { writeFileSync } from 'node:fs';
import { createServer, connect as dial, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Sshd } from '../controller/transport/ssh/sshd-fixture.ts';

export interface SshProxy {
  /** Returns the entry for this host in an inventory's `hosts` map. */
  inventoryLine(name: string): string;
  /** Cuts all open connections. */
  cut(): void;
  /** Makes each new connection drop all data once the host has sent this many bytes. It is never closed. */
  silenceAfter(bytes: number): void;
  /** For each connection so far, the number of bytes that the host has sent. */
  readonly received: readonly number[];
  end(): void;
}

/** Formats an inventory entry that works for both lvsctl and Ansible. */
export function formatInventoryHost(
  name: string,
  { port, folder }: Pick<Sshd, 'port' | 'folder'>,
  knownHostsFile = join(folder, 'known_hosts'),
): string {
  const login = `ansible_host: 127.0.0.1, ansible_port: ${port}, ansible_user: root, ansible_private_key_file: ${folder}/id`;
  return `${name}: { ${login}, ansible_ssh_common_args: '-o UserKnownHostsFile=${knownHostsFile}' }`;
}

export async function startSshProxy({ port: to, folder, hostKey }: Sshd): Promise<SshProxy> {
  const sockets = new Set<Socket>();
  const track = (socket: Socket): Socket => {
    sockets.add(socket);
    return socket.on('error', () => socket.destroy()).on('close', () => sockets.delete(socket));
  };
  const received: number[] = [];
  let maxBytes = Infinity;
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const upstream = track(dial(to, '127.0.0.1'));
    const [index, limit] = [received.push(0) - 1, maxBytes];
    track(client).on('close', () => upstream.destroy());
    upstream.on('close', () => received[index] <= limit && client.destroy());
    upstream.on('data', (chunk) => {
      received[index] += chunk.length;
      if (received[index] <= limit) client.write(chunk);
      else client.unpipe(upstream).pause();
    });
    client.pipe(upstream);
  });
  const port = await new Promise<number>((done) => {
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      done(typeof address === 'object' && address !== null ? address.port : 0);
    });
  });
  const knownHostsFile = join(folder, 'known_hosts_proxy');
  writeFileSync(knownHostsFile, `[127.0.0.1]:${port} ${hostKey}\n`);
  const cut = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  return {
    inventoryLine: (name) => formatInventoryHost(name, { port, folder }, knownHostsFile),
    cut,
    silenceAfter(bytes) {
      maxBytes = bytes;
    },
    received,
    end() {
      server.close();
      cut();
    },
  };
}
