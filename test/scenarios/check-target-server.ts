/**
 * Runs a real server (nginx, unbound, OpenSMTPD) as a health check target, with its own configuration, /run and process
 * group.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createProbeFactory } from '../../src/agent/checks/probes/probe-factory.ts';
import { openProbeSockets } from '../../src/agent/kernel/probe-sockets.ts';
import { loadRawio } from '../../src/agent/kernel/rawio.ts';
import { createTcpConnector } from '../../src/agent/kernel/tcp-connector.ts';
import type { CheckConfig } from '../../src/model/config/health-check.ts';
import { buildSpec } from '../agent/checks/probes/probe-builders.ts';
import { signalGroup } from '../signal-process.ts';

/**
 * Runs a check once against a loopback port.
 * @returns 'passed', or the error without the address
 */
export async function runCheck(check: CheckConfig, port: number): Promise<string> {
  const sockets = openProbeSockets(loadRawio());
  const runScript = () => Promise.resolve({ exitCode: null, problem: 'no scripts here' });
  const result = await createProbeFactory({ sockets, streams: createTcpConnector(loadRawio()), runScript })(
    buildSpec(check, port),
  )(new AbortController().signal);
  return result.ok ? 'passed' : result.error.replace(/^127\.0\.0\.1:\d+ /, '');
}

/** OpenSMTPD confines its processes to this folder. */
const SMTPD_ROOT = '/var/lib/opensmtpd/empty';

export class CheckTargetServer {
  readonly port: number;
  readonly #child: ChildProcess;
  readonly #folder: string;
  #output = '';

  private constructor(port: number, folder: string, command: string) {
    this.port = port;
    this.#folder = folder;
    // Hide these folders: the machine's own service or a concurrent test may be using them.
    const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
    const hide = ['/run', '/var/lib', '/var/spool/smtpd'].map(
      (path) => `mount -t tmpfs -o mode=711 tmpfs ${path} 2>/dev/null`,
    );
    this.#child = spawn(
      'unshare',
      [
        ...user,
        '--mount',
        '--pid',
        '--fork',
        '--kill-child',
        'sh',
        '-c',
        `${hide.join('; ')}; mkdir -p ${SMTPD_ROOT}; exec ${command}`,
      ],
      {
        cwd: folder,
        detached: true,
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#output += text;
      });
  }

  /**
   * @param isReady - polled until it returns true
   * @throws Error with the server's output if it exits or is not ready within 30 s
   */
  static async start(
    { command, config }: { command: string; config: (port: number) => string },
    isReady: (port: number) => Promise<boolean>,
  ): Promise<CheckTargetServer> {
    const port = await findFreePort();
    const folder = mkdtempSync(join(tmpdir(), 'probed-'));
    writeFileSync(join(folder, 'conf'), config(port));
    const server = new CheckTargetServer(port, folder, command);
    const endMs = performance.now() + 30_000;
    while (!(await isReady(port))) {
      if (performance.now() < endMs && server.#child.exitCode === null) continue;
      await server.stop();
      throw new Error(`${command} did not become ready: ${server.#output}`);
    }
    return server;
  }

  /** Sends a signal to the server's process group. */
  signal(name: NodeJS.Signals): void {
    signalGroup(this.#child.pid, name);
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const exited = once(this.#child, 'exit');
      this.signal('SIGKILL');
      await exited;
    }
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** Returns a free TCP port. It is not reserved, so the caller must bind it promptly. */
async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  server.close();
  await once(server, 'close');
  if (address === null || typeof address === 'string') throw new Error('no port');
  return address.port;
}
