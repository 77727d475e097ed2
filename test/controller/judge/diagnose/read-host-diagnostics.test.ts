import { execaSync } from 'execa';
import { describe, expect, it } from 'vitest';
import {
  fetchArpAnswers,
  fetchRecentEvents,
  readDiagnostics,
} from '../../../../src/controller/judge/diagnose/read-host-diagnostics.ts';
import { createDirectorAgent } from '../../../../src/controller/reach/director-agent.ts';

const WEB1 = { host: 'web1', director: null };
const answering = (changes) => {
  const step = { name: 'vitals', exitCode: 0, stdout: 'tracked 7 64\n', stderr: '', truncated: false, ...changes };
  return { runScript: async () => ({ steps: [step], failed: step.exitCode === 0 ? null : step }) };
};

describe('the diagnostics of a host', () => {
  it('are complete if the script succeeds', async () => {
    expect(await readDiagnostics(WEB1, answering({}))).toMatchObject({
      value: { tracked: { count: 7, most: 64 } },
      unverified: [],
    });
  });

  it.each([
    ['works', '', []],
    ['fails', 'df() { return 1; }', ['cannot check the free space of /dev on web1: df gave no result']],
  ])('name the existing folders that were not measured if df %s', async (_, prelude, messages) => {
    const shell = {
      runScript: ([{ text }]) =>
        answering({
          stdout: execaSync('sh', [
            '-c',
            `${prelude}\n${text.replace('/var/lib/lvs-agent', '/dev').replace('/run/lvs-agent', '/no-such-folder')}`,
          ]).stdout,
        }).runScript(),
    };
    const { unverified } = await readDiagnostics({ host: 'web1', director: {} }, shell);
    expect(unverified.map(({ message }) => message)).toEqual(messages);
  });

  it.each([
    ['a command failed: sh: Cannot fork', answering({ exitCode: 2, stderr: 'sh: Cannot fork\n' })],
    ['the output is too long', answering({ truncated: true })],
    ['the connection was lost', { runScript: () => Promise.reject(new Error('the connection was lost')) }],
  ])('are not verified if %s', async (cause, connection) => {
    const { value, unverified } = await readDiagnostics(WEB1, connection);
    expect(value.tracked).toBeNull();
    expect(unverified).toMatchObject([
      {
        code: 'host.diagnostics_not_read',
        severity: 'not-verified',
        realserver: 'web1',
        message: expect.stringContaining(`on web1: ${cause}`),
      },
    ]);
  });
});

describe('the recent events of an agent', () => {
  const agent = (end) => ({
    director: 'lb1',
    storedEvents: async () => end(),
  });

  it('are complete if the stream ends', async () => {
    expect(await fetchRecentEvents(agent(() => []))).toEqual({ value: [], unverified: [] });
  });

  it('are not verified if the stream fails', async () => {
    const { unverified } = await fetchRecentEvents(
      agent(() => {
        throw new Error('the connection was lost');
      }),
    );
    expect(unverified).toMatchObject([
      {
        code: 'host.events_not_read',
        director: 'lb1',
        message: expect.stringContaining('on lb1: the connection was lost'),
      },
    ]);
  });
});

it.each([
  [404, '{"error":"unknown API path"}', 'its agent is too old'],
  [500, '{"error":"eth1 is down"}', 'the agent request failed: eth1 is down (status 500)'],
  [200, '{}', 'the agent did not list the ARP answers'],
])('does not take the response %i %s for a lack of ARP answers', async (status, body, cause) => {
  const agent = createDirectorAgent('lb1', answering({ stdout: `HTTP/1.1 ${status} Status\r\n\r\n${body}` }));
  const { unverified } = await fetchArpAnswers(agent, [{ interface: 'eth1', address: '10.77.1.100' }]);
  expect(unverified.map(({ message }) => message)).toEqual([
    `cannot list the hosts that answer ARP for the VIPs on lb1: ${cause}`,
  ]);
});
