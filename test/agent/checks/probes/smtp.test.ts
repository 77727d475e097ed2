import type { Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { ReplyReader } from '../../../../src/agent/checks/probes/smtp.ts';
import { LoopbackServers } from './loopback-servers.ts';
import { buildCheck, buildSpec, createTestProbe } from './probe-builders.ts';

const servers = new LoopbackServers();
afterEach(() => servers.close());

const runProbe = (port: number) =>
  createTestProbe(buildSpec(buildCheck({ kind: 'smtp', helo: 'lb.example' }, { timeoutMs: 200 }), port))(
    new AbortController().signal,
  );

/** Sends the greeting, then one reply per client command, and closes the connection when no replies are left. */
function replying(greeting: string, ...replies: string[]) {
  return (socket: Socket): void => {
    socket.write(greeting);
    socket.on('data', () => {
      const reply = replies.shift();
      if (reply === undefined) socket.end();
      else socket.write(reply);
    });
  };
}

const READY = '220 mail ESMTP\r\n';

describe('smtp', () => {
  it.each<[string, (socket: Socket) => void]>([
    ['in single lines', replying(READY, '250 hello\r\n', '221 bye\r\n')],
    ['in many lines', replying('220-mail\r\n220-no spam\r\n220 here\r\n', '250-mail\r\n250 SIZE\r\n', '221 bye\r\n')],
    ['without a text', replying('220\r\n', '250\r\n', '221\r\n')],
    ['everything except QUIT and then closes', replying(READY, '250 hello\r\n')],
  ])('passes a server that answers %s', async (_title, behave) => {
    expect(await runProbe(await servers.serve(behave))).toMatchObject({ ok: true });
  });

  it('sends HELO with the configured name and then QUIT, each after the previous reply', async () => {
    const received: string[] = [];
    const port = await servers.serve((socket) => {
      socket.on('data', (data) => received.push(data.toString()));
      replying(READY, '250 hello\r\n', '221 bye\r\n')(socket);
    });
    expect(await runProbe(port)).toMatchObject({ ok: true });
    expect(received).toEqual(['HELO lb.example\r\n', 'QUIT\r\n']);
  });

  it.each<[string, (socket: Socket) => void, RegExp]>([
    ['accepts but sends nothing', () => {}, /did not answer within 200 ms \(connected, waiting for the greeting\)$/],
    [
      'is busy',
      replying('421 4.3.2 too many connections\r\n'),
      /answered 421 4\.3\.2 too many connections as its greet/,
    ],
    ['rejects all mail', replying('554 go away\r\n'), /answered 554 go away as its greeting$/],
    ['rejects HELO', replying(READY, '550 who?\r\n'), /answered 550 who\? to HELO$/],
    ['rejects QUIT', replying(READY, '250 hello\r\n', '500 what?\r\n'), /answered 500 what\? to QUIT$/],
    ['does not reply to HELO', (socket) => socket.write(READY), /did not answer within 200 ms \(after HELO\)$/],
    ['stops in the greeting', (socket) => socket.write('220-mail\r\n22'), /did not answer within 200 ms/],
    ['answers after the timeout', late, /did not answer within 200 ms/],
    [
      'closes without sending anything',
      (socket) => socket.end(),
      /closed the connection \(connected, waiting for the greeting/,
    ],
    ['closes in the middle', replying(READY), /closed the connection \(after HELO\)$/],
    ['closes in its greeting', (socket) => socket.end('220-mail\r\n22'), /closed the connection \(connected, waiting/],
    ['resets', (socket) => socket.resetAndDestroy(), /reset the connection|closed the connection/],
    ['speaks SSH', (socket) => socket.write('SSH-2.0-OpenSSH_9.2\r\n'), /sent a reply that is not SMTP \(/],
    ['sends an endless greeting', (socket) => socket.write('220-mail\r\n'.repeat(1_000)), /more than 8192 bytes \(/],
  ])('fails a server that %s', async (_title, behave, error) => {
    const port = await servers.serve(behave);
    const result = await runProbe(port);
    expect(result).toMatchObject({ ok: false, error: expect.stringMatching(error) });
    expect(result).toMatchObject({ error: expect.stringMatching(new RegExp(`^127\\.0\\.0\\.1:${port} `)) });
  });

  function late(socket: Socket): void {
    setTimeout(() => socket.write(READY), 400);
  }

  it('leaves no connection behind', async () => {
    await runProbe(await servers.serve(() => {}));
    await expect.poll(() => servers.sockets.size).toBe(0);
  });
});

it('parses a reply the same wherever it is split', () => {
  const text = '220-a\r\n220-b\r\n220 c d\r\n';
  for (let at = 1; at < text.length; at++) {
    const reader = new ReplyReader();
    const first = reader.push(Buffer.from(text.slice(0, at)));
    expect(first ?? reader.push(Buffer.from(text.slice(at)))).toEqual({ code: 220, text: 'c d' });
  }
});
