/** Opens a login shell on a host with ssh(1), with the settings and the host key policy of lvsctl's own logins. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { listUnmanagedRealservers } from '../../../model/config/unmanaged-realservers.ts';
import type { LoadedCluster } from '../../load/load-cluster.ts';
import { HostError, toHostFailure } from '../../reach/host-failure.ts';
import type { HostConnection } from '../../transport/ssh/connection.ts';
import { createHostLookups } from '../../transport/ssh/look-up-host.ts';
import { buildRouteArguments } from '../../transport/ssh/openssh-arguments.ts';
import { resolveHost } from '../../transport/ssh/resolve-host.ts';
import { readSshEnvironment } from '../../transport/ssh/ssh-environment.ts';

/** ssh exits with this code if the connection itself fails. */
const SSH_ERROR_EXIT_CODE = 255;
const OPTIONS = ['ConnectTimeout=20', 'ServerAliveInterval=5', 'ServerAliveCountMax=4'].flatMap((own) => ['-o', own]);

/** @throws HostError if lvsctl does not log in to this host */
export function findHostConnection({ config, targets }: LoadedCluster, host: string): HostConnection {
  const connection = targets.find(({ wanted }) => wanted.host === host)?.connection;
  if (connection?.unusable) throw new HostError(host, connection.unusable);
  if (connection !== undefined) return connection;
  const isUnmanaged = listUnmanagedRealservers(config).includes(host);
  throw new HostError(
    host,
    `lvsctl does not log in to this host, because it is ${isUnmanaged ? 'unmanaged' : 'not in the topology'}`,
  );
}

/** @returns why the login has failed, or null. The promise never rejects. */
export async function openShell(cluster: LoadedCluster, host: string): Promise<string | null> {
  // Ink only stops listening, and Node would go on reading the keys that are meant for the shell. A pause has
  // no effect until the stream has noticed that its listener is gone.
  await setImmediate();
  process.stdin.pause();
  try {
    const resolved = await resolveHost(findHostConnection(cluster, host), createHostLookups(readSshEnvironment()));
    if (!resolved.isLocal && resolved.systemSsh === undefined)
      return `cannot open a shell on ${host}: install ssh on this machine`;
    const [program, args] = resolved.isLocal
      ? [process.env['SHELL'] ?? '/bin/sh', []]
      : ['ssh', buildRouteArguments(resolved, OPTIONS, ['-t'])];
    process.stderr.write(`Logging in to ${host}. Type exit to return to lvsctl top.\n`);
    const child = spawn(program, args, { stdio: ['inherit', 'inherit', resolved.isLocal ? 'inherit' : 'pipe'] });
    // top covers the terminal again as soon as ssh has ended, so its error must be repeated there.
    let errors = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      errors = (errors + text).slice(-1_000);
      process.stderr.write(text);
    });
    const [code] = await once(child, 'exit');
    child.stderr?.destroy();
    return code === SSH_ERROR_EXIT_CODE && !resolved.isLocal
      ? `shell on ${host}: ${errors.trim().split('\n').at(-1)}`
      : null;
  } catch (error) {
    return `cannot open a shell: ${toHostFailure(host, error).message}`;
  }
}
