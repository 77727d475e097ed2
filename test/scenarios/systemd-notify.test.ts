import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadRawio } from '../../src/agent/kernel/rawio.ts';
import { encodeUnixSockaddr } from '../../src/agent/kernel/socket-address.ts';
import { openServiceManager } from '../../src/agent/kernel/systemd-notify.ts';

const rawio = loadRawio();
const [AF_UNIX, SOCK_DGRAM] = [1, 2];

/** Binds a socket at `path`, calls `send`, and returns the datagrams. Unix datagrams are queued synchronously. */
function captureDatagrams(path: string, send: () => void): string[] {
  const fd = rawio.socket(AF_UNIX, SOCK_DGRAM, 0);
  expect(rawio.bind(fd, encodeUnixSockaddr(path))).toBe(0);
  send();
  const into = new Uint8Array(200);
  const lines: string[] = [];
  for (let length = 0; length >= 0;) {
    length = rawio.recvmsg(fd, into, null, null, 0);
    if (length >= 0) lines.push(Buffer.from(into.subarray(0, length)).toString());
  }
  rawio.close(fd);
  return lines;
}

it.each(['path', 'abstract'])('sends notifications to the %s socket in NOTIFY_SOCKET', async (kind) => {
  const folder = await mkdtemp(join(tmpdir(), 'notify-'));
  try {
    const path = kind === 'path' ? join(folder, 'sock') : `@lvsctl-notify-${process.pid}`;
    const manager = openServiceManager(rawio, { NOTIFY_SOCKET: path, WATCHDOG_USEC: '10000000' });
    expect(manager.watchdogIntervalMs).toBe(5000);
    const lines = captureDatagrams(path, () => {
      manager.ready();
      manager.watchdog();
      manager.status('2 MASTER,\n1 BACKUP');
      manager.stopping();
    });
    expect(lines).toEqual(['READY=1', 'WATCHDOG=1', 'STATUS=2 MASTER, 1 BACKUP', 'STOPPING=1']);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});

it('does nothing if NOTIFY_SOCKET is unset or has no listener', () => {
  const withoutSystemd = openServiceManager(rawio, {});
  withoutSystemd.ready();
  expect(withoutSystemd.watchdogIntervalMs).toBeNull();
  openServiceManager(rawio, { NOTIFY_SOCKET: '/nonexistent/sock' }).ready();
});
