import { expect, it } from 'vitest';
import { listMissingPorts } from '../../../../src/controller/judge/verify/vip-ports.ts';
import { judgeCommands } from '../../../../src/controller/steps/failover/judge-takeover.ts';

const failed = (command) => ({ failures: [{ command, problem: 'code 1' }] });
const answers = (answer) => ({ confirmation: { answer, at: 0, problem: 'code' } });

function toState(director, fields) {
  const own = {
    kind: 'instance',
    name: 'web',
    instances: ['web'],
    role: 'MASTER',
    progress: 'finished',
    running: null,
  };
  return { director, commands: fields && [{ ...own, failures: [], endedLate: null, confirmation: null, ...fields }] };
}

it.each([
  ['a success', {}, {}, 0, 0],
  ['a new failure', {}, failed('master'), 1, 0],
  ['a failure on both', failed('master'), failed('master'), 0, 1],
  ['a failure of another command', failed('any'), failed('master'), 1, 0],
  ['a failure beside an agent that reports no commands', undefined, failed('master'), 1, 0],
  ['an unknown answer after a success', answers('yes'), answers('unknown'), 0, 1],
  ['the answer no', answers('yes'), answers('no'), 1, 0],
  ['the answer no on both', answers('no'), answers('no'), 0, 0],
  [
    'an outage on both',
    { ...failed('master'), ...answers('unknown') },
    { ...failed('master'), ...answers('unknown') },
    1,
    1,
  ],
  ['a command without a time limit', {}, { progress: 'detached' }, 0, 1],
])('judges %s', (_case, old, next, problems, warnings) => {
  const verdict = judgeCommands(toState('lb1', old), toState('lb2', next), ['web']);
  expect([verdict.problems.length, verdict.warnings.length]).toEqual([problems, warnings]);
});

it('compares only the sockets that can get requests for the VIP', () => {
  const socket = (protocol, address, port, more = {}) => ({ protocol, address, port, ...more });
  const old = [
    socket('tcp', '10.0.0.100', 80),
    socket('tcp', '0.0.0.0', 443),
    socket('udp', '0.0.0.0', 443),
    socket('tcp', '127.0.0.1', 8_404),
    socket('udp', '0.0.0.0', 45_000),
  ];
  const next = [socket('tcp', '::', 80, { isIpv6Only: true }), socket('tcp', '::', 443)];
  expect(listMissingPorts(['10.0.0.100'], old, next).map(({ label }) => label)).toEqual([
    'TCP port 80',
    'UDP port 443',
  ]);
});
