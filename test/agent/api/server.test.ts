/** Tests the control socket with valid, invalid and random input. */
import { connect } from 'node:net';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runCtl } from '../../../src/agent/api/ctl-command.ts';
import { parseExposition } from '../../model/status/prometheus-parser.ts';
import { AgentFixture } from '../agent-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

const agent = new AgentFixture();
const good = storedConfig(webTopology({ ports: [1, 2] }));
beforeAll(() => agent.start());
afterAll(() => agent.end());

/** Sends raw bytes, half-closes the connection, and returns everything received until the agent closes it. */
function sendRaw(bytes: string | Uint8Array): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    const socket = connect({ path: agent.socket, allowHalfOpen: true });
    socket.on('connect', () => socket.end(bytes));
    socket.setEncoding('utf8').on('data', (part: string) => {
      text += part;
    });
    socket.on('close', () => resolve(text));
    socket.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EPIPE' || error.code === 'ECONNRESET' ? resolve(text) : reject(error),
    );
  });
}

describe('the control socket', () => {
  it.each<[string, string, unknown, number, string, RegExp]>([
    ['GET', '/v1/nope', undefined, 404, 'unknown_path', /unknown API path \/v1\/nope/],
    ['GET', '/constructor', undefined, 404, 'unknown_path', /unknown API path \/constructor/],
    [
      'DELETE',
      '/v1/state',
      undefined,
      405,
      'method_not_allowed',
      /method DELETE is not allowed for \/v1\/state; use GET/,
    ],
    ['PUT', '/v1/config', '{"generation":', 400, 'invalid_json', /the request body is not valid JSON/],
    ['PUT', '/v1/config', '', 400, 'invalid_request', /config: expected an object/],
    ['PUT', '/v1/config', '[]', 400, 'invalid_request', /config: expected an object/],
    ['PUT', '/v1/config', 'null', 400, 'invalid_request', /config: expected an object/],
    [
      'PUT',
      '/v1/config',
      { ...good, generation: -1 },
      400,
      'invalid_request',
      /config\.generation: expected a whole number/,
    ],
    ['PUT', '/v1/config', { ...good, hash: '../x' }, 400, 'invalid_request', /config\.hash: expected a hash/],
    [
      'PUT',
      '/v1/config',
      { ...good, self: 'lb9' },
      400,
      'invalid_request',
      /config\.self: expected the name of a director in this configuration/,
    ],
    [
      'PUT',
      '/v1/config',
      { ...good, config: { ...good.config, services: [{}] } },
      400,
      'invalid_request',
      /services\[0\]\.name: expected a name/,
    ],
    ['POST', '/v1/drain', { realservers: ['web1'] }, 400, 'invalid_request', /drain\.owner: expected a string/],
    [
      'POST',
      '/v1/drain',
      { realservers: [7], owner: 'x' },
      400,
      'invalid_request',
      /drain\.realservers\[0\]: expected a name/,
    ],
    [
      'POST',
      '/v1/drain',
      { realservers: ['web1'], owner: 'x', until: 'soon' },
      400,
      'invalid_request',
      /drain\.until: expected a number/,
    ],
    ['POST', '/v1/drain', 'x'.repeat(300_000), 413, 'body_too_large', /larger than 262144 bytes/],
    ['POST', '/v1/yield', {}, 400, 'invalid_request', /yield\.instance: expected a string/],
    ['POST', '/v1/record', { on: 'yes' }, 400, 'invalid_request', /record\.on: expected true or false/],
    ['POST', '/v1/record', { on: true }, 503, 'vrrp_unavailable', /the VRRP process is not responding/],
    ['GET', '/v1/events?since=x', undefined, 400, 'invalid_request', /since: expected an event sequence number/],
  ])('%s %s %.40j: %i', async (method, path, body, status, code, error) => {
    const response = await agent.request(method, path, body);
    expect(response.status).toBe(status);
    expect(response.json.code).toBe(code);
    expect(response.json.error).toMatch(error);
  });

  it('serves metrics in Prometheus format', async () => {
    const response = await sendRaw('GET /v1/metrics HTTP/1.1\r\nHost: x\r\n\r\n');
    const [head = '', body = ''] = response.split('\r\n\r\n');
    expect(head).toMatch(/^HTTP\/1\.1 200 OK\r\n[\s\S]*Content-Type: text\/plain; version=0\.0\.4; charset=utf-8/);
    const families = parseExposition(body);
    expect([...(families.get('lvs_vrrp_process_up')?.series.values() ?? [])]).toEqual([{ labels: {}, value: 0 }]);
    const printed: string[] = [];
    expect(await runCtl(agent.socket, ['metrics'], (_stream, text) => printed.push(text))).toBe(0);
    expect([...parseExposition(printed.join('')).keys()]).toEqual([...families.keys()]);
  });

  it('responds to a half-closed connection and to an HTTP/1.0 client', async () => {
    expect(await sendRaw('GET /v1/state HTTP/1.1\r\nHost: x\r\n\r\n')).toMatch(
      /^HTTP\/1\.1 200 OK\r\n[\s\S]*"schema":1/,
    );
    const old = await sendRaw('GET /v1/state HTTP/1.0\r\n\r\n');
    expect(old).toMatch(/^HTTP\/1\.1 200 OK\r\n/);
    expect(JSON.parse(old.slice(old.indexOf('\r\n\r\n')))).toMatchObject({ schema: 1 });
  });

  it('responds with status 400 to input that is not HTTP', async () => {
    expect(await sendRaw('\u0000\u0001\u0002\r\n\r\n')).toMatch(
      /^HTTP\/1\.1 400 Bad Request\r\n[\s\S]*"error":.*"code":"malformed_request"/,
    );
    expect(await sendRaw(`GET /${'x'.repeat(100_000)} HTTP/1.1\r\n\r\n`)).toMatch(/^HTTP\/1\.1 400 /);
  });

  it('survives arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), async (bytes) => {
        await sendRaw(bytes);
        await sendRaw(
          Buffer.concat([Buffer.from('PUT /v1/config HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n'), bytes]),
        );
      }),
      { numRuns: 60 },
    );
    expect((await agent.request('GET', '/v1/state')).status).toBe(200);
  });

  it('survives arbitrary changes to a configuration and rejects invalid ones', async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.jsonValue(), async (at, value) => {
        const body = mutate(good, at, value);
        const response = await agent.request('PUT', '/v1/config', body);
        expect([200, 400, 409, 422]).toContain(response.status);
        if (response.status !== 200) expect(response.json.error).toEqual(expect.any(String));
        expect((await agent.state()).schema).toBe(1);
      }),
      { numRuns: 150 },
    );
  });

  it.each([null, undefined])('reports its state if the unchecked field ipvs.sysctl is %s', async (sysctl) => {
    const body = { ...good, config: { ...good.config, ipvs: { ...good.config.ipvs, sysctl } } };
    const own = new AgentFixture();
    await own.start();
    onTestFinished(() => own.end());
    expect((await own.request('PUT', '/v1/config', body)).status).toBe(200);
    expect((await own.state()).drainSettings).toMatchObject({ reusesEntries: false });
  });

  it('streams past events and then new events as JSON lines', async () => {
    await agent.request('PUT', '/v1/config', { ...good, generation: 100_000 });
    const seen: { seq: number; message: string }[] = [];
    const socket = connect(agent.socket);
    socket.write('GET /v1/events?follow HTTP/1.0\r\n\r\n');
    let text = '';
    socket.setEncoding('utf8').on('data', (part: string) => {
      text += part;
      seen.splice(0, seen.length, ...parseEventLines(text));
    });
    await expect.poll(() => seen.some(({ message }) => message.includes('100000 is now active'))).toBe(true);
    await agent.request('POST', '/v1/drain', { realservers: ['web1'], owner: 'ann' });
    await expect.poll(() => seen.some(({ message }) => message === 'web1 is drained (ann)')).toBe(true);
    socket.destroy();
    expect(seen.map(({ seq }) => seq)).toEqual([...seen.map(({ seq }) => seq)].sort((a, b) => a - b));
  });
});

function parseEventLines(text: string): { seq: number; message: string }[] {
  const body = text.slice(text.indexOf('\r\n\r\n') + 4);
  return body
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}

/** Returns a copy in which the n-th value, in depth-first order, is replaced. */
function mutate(whole: object, place: number, value: unknown): unknown {
  const places: [object, string][] = [];
  const copy = structuredClone(whole);
  const walk = (node: object): void => {
    for (const [key, child] of Object.entries(node)) {
      places.push([node, key]);
      if (typeof child === 'object' && child !== null) walk(child);
    }
  };
  walk(copy);
  const [parent, key] = places[place % places.length]!;
  Object.assign(parent, { [key]: value });
  return copy;
}
