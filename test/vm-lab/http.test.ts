import { expect, it } from 'vitest';
import { formatRequest, parseResponse } from '../../vm-lab/load/http.ts';

/** A response from nginx 1.22. */
const RESPONSE = 'HTTP/1.1 200 OK\r\nServer: nginx/1.22.1\r\nContent-Length: 5\r\nX-Host: web1\r\n\r\nweb1\n';

it('parses a response and excludes the bytes of the next one', () => {
  expect(parseResponse(RESPONSE)).toEqual({ status: 200, body: 'web1\n', length: RESPONSE.length });
  expect(parseResponse(`${RESPONSE}HTTP/1.1 404`)?.length).toBe(RESPONSE.length);
  expect(parseResponse(RESPONSE.replace('200 OK', '502 Bad Gateway'))?.status).toBe(502);
});

it('returns undefined for a response truncated at any position', () => {
  for (let length = 0; length < RESPONSE.length; length += 1)
    expect(parseResponse(RESPONSE.slice(0, length))).toBeUndefined();
});

it.each([
  'SSH-2.0-OpenSSH_9.2\r\n',
  '\0\0\0',
  'HTTP/1.1 200 OK\r\n\r\n',
  `HTTP/1.1 200 OK\r\nX: ${'x'.repeat(20_000)}`,
])('rejects data that is not an HTTP response with a Content-Length: %j', (bytes) => {
  expect(() => parseResponse(bytes)).toThrow('not HTTP');
});

it('formats a GET request', () => {
  expect(formatRequest('10.77.1.100', '/index.html', 'close')).toBe(
    'GET /index.html HTTP/1.1\r\nHost: 10.77.1.100\r\nConnection: close\r\n\r\n',
  );
});
