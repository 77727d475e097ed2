/** Other programs change a director's firewall, sysctls and interfaces while the cluster runs. */
import { expect, it, onTestFinished } from 'vitest';
import { apply, findVipOwners, lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { DIRECTORS, failOver, requireSuccess, runOnAll, withEdited } from './layout-commands.ts';

const lab = labForTests();
const [NAT, VIP] = [topologyPath('nat'), '10.77.1.101'];
const SOON = { timeout: 45_000, interval: 1_000 };
const DROP = 'iptables-legacy -P FORWARD DROP';
const ACCEPT = 'iptables-legacy -P FORWARD ACCEPT';

const listAlarms = async () => JSON.parse((await lvsctl(lab(), ['status', NAT, '--json'])).stdout).alarms;
const listAnswers = () => sendRequests(lab(), `http://${VIP}:8080/`, 2).then(Object.keys, String);
const expectServed = () => expect.poll(listAnswers, SOON).toEqual([expect.stringMatching(/^web[12]$/)]);
const tryFailover = (to, path = NAT) => lvsctl(lab(), ['failover', '-t', path, '--to', to, '--allow-loss', '99']);

it.each([
  ['a firewall', DROP, ACCEPT, /the firewall \(iptables-legacy, chain FORWARD\) drops/],
  ['a sysctl', 'sysctl -qw net.ipv4.ip_forward=0', 'sysctl -qw net.ipv4.ip_forward=1', /ip_forward is 0, must be 1/],
])(
  'a director whose host stops NAT with %s gets no clients, and gives up those that it has',
  async (_, cause, repair, text) => {
    await apply(lab(), 'nat');
    onTestFinished(async () => void (await runOnAll(lab(), DIRECTORS, repair)));
    const [master] = await findVipOwners(lab(), VIP);
    const backup = DIRECTORS.find((name) => name !== master);
    await sh(lab(), backup, cause);
    const refused = await tryFailover(backup);
    expect([refused.exitCode, refused.stderr]).toEqual([3, expect.stringMatching(text)]);
    await expect.poll(listAlarms, SOON).toEqual([expect.stringMatching(new RegExp(`^${backup}: ${text.source}`))]);
    await sh(lab(), backup, repair);
    await expect.poll(listAlarms, SOON).toEqual([]);

    await sh(lab(), master, cause);
    await expect.poll(() => findVipOwners(lab(), VIP), SOON).toEqual([backup]);
    await expectServed();
    expect(await listAlarms()).toContainEqual(expect.stringMatching(new RegExp(`^${master}: ${text.source}`)));
    await sh(lab(), master, repair);
    await expect.poll(listAlarms, SOON).toEqual([]);
  },
);

it('with `firewall: manage`, the agent opens the firewall until an apply has saved the rules', () =>
  withEdited(
    'nat',
    (text) => `${text}\nfirewall: manage\n`,
    async (path) => {
      const applyManaged = async () => requireSuccess(await lvsctl(lab(), ['apply', path, '--yes']));
      const listRules = async () => (await runOnAll(lab(), DIRECTORS, 'iptables-legacy -S FORWARD')).join();
      await applyManaged();
      onTestFinished(async () => void (await runOnAll(lab(), DIRECTORS, ACCEPT)));
      const [master] = await findVipOwners(lab(), VIP);
      const backup = DIRECTORS.find((name) => name !== master);
      await sh(lab(), backup, DROP);
      const { exitCode, stderr } = await tryFailover(backup, path);
      // The command refuses unless the agent has been faster.
      expect([0, 3], stderr).toContain(exitCode);
      expect(await listAnswers()).toEqual([expect.stringMatching(/^web[12]$/)]);

      await sh(lab(), master, DROP);
      const repaired = expect.stringMatching(
        /would drop .* so the agent has added rules that accept it; run lvsctl apply/,
      );
      await expect.poll(listAlarms, SOON).toEqual([repaired, repaired]);
      await expectServed();
      await failOver(lab(), 'nat', exitCode === 0 ? master : backup);
      await expectServed();

      await applyManaged();
      await expect
        .poll(listRules, SOON)
        .toSatisfy((rules) => rules.includes('lvsctl-') && !rules.includes('lvs-agent-'));
      await expect.poll(listAlarms, SOON).toEqual([]);
      await expectServed();
    },
  ));

it.each([
  [
    'br0',
    'ip link add br0 type bridge && ip link set eth1 master br0 && ip link set br0 up && ip address del 10.77.1.12/24 dev eth1 && ip address add 10.77.1.12/24 dev br0',
    'ip link del br0 && ip address add 10.77.1.12/24 dev eth1',
  ],
  [
    'sync0',
    'ip link set eth1 down && ip link set eth1 name sync0 && ip link set sync0 up',
    'ip link set sync0 down && ip link set sync0 name eth1 && ip link set eth1 up',
  ],
])('every message says that an address is now on %s', async (device, change, undo) => {
  await apply(lab(), 'nat');
  if (!(await findVipOwners(lab(), VIP)).includes('lb1')) await failOver(lab(), 'nat', 'lb1');
  await sh(lab(), 'lb2', change);
  onTestFinished(async () => void (await sh(lab(), 'lb2', undo)));
  const moved = `lb2: the topology expects 10.77.1.12 on eth1, but that address is now on ${device}`;
  const readSilence = async () => {
    const { directors } = JSON.parse((await lvsctl(lab(), ['status', NAT, '--json'])).stdout);
    return directors[1].state.vrrp.instances.every(({ state }) => state === 'FAULT') && directors[1].state.alarms;
  };
  await expect.poll(readSilence, SOON).toContainEqual(expect.stringContaining(`now on ${device}`));
  expect(await listAlarms()).toEqual([expect.stringContaining(moved)]);
  for (const args of [
    ['plan', NAT],
    ['doctor', NAT],
    ['failover', '-t', NAT, '--to', 'lb2'],
  ]) {
    const { exitCode, stdout, stderr } = await lvsctl(lab(), args);
    expect([exitCode > 0, stdout + stderr]).toEqual([true, expect.stringContaining(moved)]);
    expect(stdout + stderr).not.toMatch(/8112|clocks/);
  }
});
