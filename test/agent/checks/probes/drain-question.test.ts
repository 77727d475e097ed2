import { afterEach, describe, expect, it } from 'vitest';
import { createDrainQuestioner } from '../../../../src/agent/checks/probes/drain-question.ts';
import { FakeTcpConnector } from '../../kernel/fakes/fake-tcp-connector.ts';
import { LoopbackServers } from './loopback-servers.ts';

const servers = new LoopbackServers();
afterEach(() => servers.close());
const ask = (port) =>
  createDrainQuestioner(new FakeTcpConnector(), port)('127.0.0.1', { decision: 'needed', connections: 2 });

describe('the question about a drain', () => {
  it.each([
    ['lvs-drain/1 left shutdown 1800000000\n', { reason: 'shutdown', hasLeft: true, until: 1_800_000_000_000 }],
    ['lvs-drain/1 waiting command 5 later\n', { reason: 'command', hasLeft: false, until: 5_000 }],
    ['HTTP/1.1 400 Bad Request\r\n', { problem: 'another program answers there' }],
    ['x'.repeat(9_000), { problem: 'another program answers there' }],
    ['', { problem: 'the connection was closed without an answer' }],
  ])('reads answer %#', async (answer, reply) => {
    const received = [];
    const port = await servers.serve((socket) =>
      socket.once('data', (data) => received.push(`${data}`) && socket.end(answer)),
    );
    expect(await ask(port)).toEqual(reply);
    expect(received).toEqual(['lvs-drain/1 needed 2\n']);
  });

  it('takes a closed port for no', async () => {
    const port = await servers.serve(() => {});
    await servers.close();
    expect(await ask(port)).toBe('denied');
  });
});
