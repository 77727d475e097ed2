import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createConnection, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { LinkServer, listenOn, parseMessage } from '../../../../src/agent/vrrp/process/supervisor-socket.ts';
import type { FromVrrp, ToVrrp } from '../../../../src/agent/vrrp/protocol/supervisor-messages.ts';

let dir: string;
let server: LinkServer;
const sockets: Socket[] = [];
const received: ToVrrp[] = [];
const GREETING: FromVrrp = { type: 'report', latenessMs: { last: 0, worst: 0 }, instances: [] };

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'link-'));
  received.length = 0;
  writeFileSync(join(dir, 'vrrp.sock'), 'left over');
  const handlers = {
    report: () => GREETING,
    onMessage: (message: ToVrrp, answer: (message: FromVrrp) => void) => {
      received.push(message);
      if (message.type === 'config') answer({ type: 'configured', error: null });
    },
  };
  server = new LinkServer(
    listenOn(join(dir, 'vrrp.sock'), () => undefined),
    handlers,
    () => undefined,
  );
});

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await server.close();
  rmSync(dir, { recursive: true });
});

/** Connects as a supervisor and collects the received text. */
function connectSupervisor(): { socket: Socket; output: () => string } {
  const socket = createConnection(join(dir, 'vrrp.sock'));
  sockets.push(socket);
  let text = '';
  socket.setEncoding('utf8').on('data', (more: string) => {
    text += more;
  });
  socket.on('error', () => undefined);
  return { socket, output: () => text };
}

describe('the supervisor socket', () => {
  it('replaces a stale socket file, has mode 0600 and sends a report on connection', async () => {
    const { output } = connectSupervisor();
    await vi.waitFor(() => expect(output()).toBe(`${JSON.stringify({ ...GREETING, offersChanges: true })}\n`));
    expect(statSync(join(dir, 'vrrp.sock')).mode & 0o777).toBe(0o600);
  });

  it('parses messages split across chunks or sharing a chunk, and skips invalid lines', async () => {
    const { socket } = connectSupervisor();
    const text = '{"type":"ready"}\nrubbish\n{"type":"yield"}\n\n{"type":"yield","instance":"public"}\n{"type":"re';
    for (const character of text) socket.write(character);
    socket.write('ady"}\n');
    await vi.waitFor(() => expect(received.length).toBe(3));
    expect(received).toEqual([{ type: 'ready' }, { type: 'yield', instance: 'public' }, { type: 'ready' }]);
  });

  it('sends replies to the requester only and broadcasts to all clients', async () => {
    const [one, two] = [connectSupervisor(), connectSupervisor()];
    await vi.waitFor(() => expect(two.output()).not.toBe(''));
    one.socket.write('{"type":"config","config":{}}\n');
    await vi.waitFor(() => expect(one.output()).toContain('configured'));
    server.broadcast([{ type: 'transition', instance: 'public', from: 'BACKUP', to: 'MASTER', cause: 'x', at: 1 }]);
    await vi.waitFor(() => expect(two.output()).toContain('transition'));
    expect(two.output()).not.toContain('configured');
  });

  it('sends changes only to a client that asks for them', async () => {
    const [old, current] = [connectSupervisor(), connectSupervisor()];
    const listTypes = ({ output }: typeof old) => [...output().matchAll(/"type":"(\w+)"/g)].map(([, type]) => type);
    current.socket.write('{"type":"send-changes"}\n');
    await vi.waitFor(() => expect(listTypes(current)).toEqual(['report', 'report']));
    server.broadcast([]);
    await vi.waitFor(() =>
      expect([old, current].map(listTypes)).toEqual([
        ['report', 'report'],
        ['report', 'report', 'changes'],
      ]),
    );
  });

  it('does not keep the configuration that an older supervisor sends', async () => {
    const config = { services: 'x'.repeat(20 * 1024 * 1024) };
    connectSupervisor().socket.write(`${JSON.stringify({ type: 'config', config })}\n{"type":"ready"}\n`);
    await vi.waitFor(() => expect(received).toEqual([{ type: 'config', config: {} }, { type: 'ready' }]), 5000);
  });

  it('disconnects a client that exceeds the maximum line length', async () => {
    const { socket } = connectSupervisor();
    let isClosed = false;
    socket.on('close', () => {
      isClosed = true;
    });
    const piece = 'x'.repeat(1024 * 1024);
    for (let count = 0; count < 17; count++) socket.write(piece);
    await vi.waitFor(() => expect(isClosed).toBe(true));
  });
});

describe('parseMessage', () => {
  it.each([
    '',
    'null',
    '[]',
    '1',
    '{}',
    '{"type":1}',
    '{"type":"config"}',
    '{"type":"tracking","scripts":{}}',
    '{"type":"tracking","scripts":{},"services":{},"files":[]}',
    '{"type":"tracking","scripts":{"x":true},"services":{}}',
    '{"type":"record"}',
    '{"type":"relay-ready"}',
    '{"type":"end-lame-duck","instance":1}',
    '{"type":"x"}',
    '{"type":"holds"}',
    '{"type":"holds","holds":[{"instance":null,"reason":"x","untilMs":"soon","endsAlone":false}]}',
  ])('rejects %s', (line) => {
    expect(parseMessage(line)).toBeUndefined();
  });

  it.each([
    '{"type":"tracking","scripts":{},"services":{"http":"unknown"}}',
    '{"type":"tracking","scripts":{"x":"up"},"services":{},"files":{"/run/hold":"down"}}',
    '{"type":"relay-ready","instance":"public"}',
    '{"type":"end-lame-duck","instance":"public"}',
  ])('accepts %s', (line) => {
    expect(parseMessage(line)).toEqual(JSON.parse(line));
  });
});
