/** Tests that source NAT in one service does not delay the clients of another that reuse their source ports. */
import { beforeAll, expect, it } from 'vitest';
import { reboot } from '../../vm-lab/faults.ts';
import { eventually } from '../wait.ts';
import { lvsctl, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { DIRECTORS, listAgentRules, requireSuccess } from './layout-commands.ts';
import { expectVerifiedUnderLoad } from './repeated-verification.ts';

const lab = labForTests();
const TOPOLOGY = situationPath('data-path/dr-and-source-nat');
const VIPS = { dr: '10.77.1.140', nat: '10.77.1.141', sourceNat: '10.77.1.142' };

/** Byte 100 of struct tcp_info is tcpi_total_retrans, which counts a repeated SYN. */
const CLIENT = `import json, socket, struct, sys, time
results = []
for _ in range(3):
    for port in range(int(sys.argv[2]), int(sys.argv[2]) + 6):
        with socket.socket() as s:
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            s.bind(("10.77.1.254", port)); s.settimeout(5); s.connect((sys.argv[1], 80))
            repeats = struct.unpack_from("I", s.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 104), 100)[0]
            s.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
            results.append([s.makefile().read().split()[-1], repeats])
    time.sleep(0.4)
print(json.dumps(results))`;

async function connectFromFixedPorts(vip: string, firstPort: number) {
  const results = JSON.parse(await sh(lab(), 'client', `python3 -c '${CLIENT}' ${vip} ${firstPort}`));
  return {
    delayed: results.filter(([, repeats]) => repeats > 0).length,
    servers: [...new Set(results.map(([server]) => server))].sort(),
  };
}

const run = async (...args: string[]) => requireSuccess(await lvsctl(lab(), [...args, '-t', TOPOLOGY]));
const PROMPT = { delayed: 0, servers: ['web1', 'web2'] };

beforeAll(() => run('apply', '--yes').then(() => {}));

it('passes the verification under load', () =>
  expectVerifiedUnderLoad(
    lab(),
    TOPOLOGY,
    Object.values(VIPS).map((vip) => `http://${vip}/`),
  ));

it.each(Object.entries(VIPS).map(([mode, vip], index) => [mode, vip, 21_000 + 10 * index] as const))(
  'no client of the %s service repeats a SYN',
  async (_, vip, port) => expect(await connectFromFixedPorts(vip, port)).toEqual(PROMPT),
);

it('reused ports avoid a drained realserver', async () => {
  await run('drain', 'web1');
  expect(await connectFromFixedPorts(VIPS.dr, 21_000)).toEqual({ delayed: 0, servers: ['web2'] });
  await run('undrain', 'web1');
});

it('the delay returns without the rule, and the agent restores the rule', async () => {
  const signal = (name: string) => sh(lab(), 'lb1', `systemctl kill --kill-whom=main -s ${name} lvs-agent`);
  await signal('STOP');
  await sh(lab(), 'lb1', 'iptables-legacy -t raw -F');
  const slow = await sh(lab(), 'client', `python3 -c '${CLIENT.replace('+ 6', '+ 1')}' ${VIPS.dr} 21100`).finally(() =>
    signal('CONT'),
  );
  expect(JSON.parse(slow).map(([, repeats]) => repeats)).toEqual([0, 1, 1]);
  await eventually(
    () => listAgentRules(lab(), 'lb1'),
    (rules) => rules.includes('-j LVS-AGENT-NOTRACK'),
    30_000,
  );
});

it('a rebooted director has the rule when it takes over', async () => {
  await reboot(lab(), 'lb2');
  await eventually(
    () => lvsctl(lab(), ['failover', '-t', TOPOLOGY, '--to', 'lb2', '--allow-loss', '99']),
    ({ exitCode }) => exitCode === 0,
    60_000,
  );
  expect(await connectFromFixedPorts(VIPS.dr, 21_200)).toEqual(PROMPT);
});

it('destroy removes the rule', async () => {
  await run('destroy', '--yes');
  for (const director of DIRECTORS) expect(await listAgentRules(lab(), director)).toBe('');
});
