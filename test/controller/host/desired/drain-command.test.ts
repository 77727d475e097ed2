/** Runs the real `lvs-drain` script. Small scripts stand in for systemctl and ss, and a file for the uptime. */
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { renderDrainCommand } from '../../../../src/controller/host/desired/drain-command.ts';
import { readDrainSettings } from '../../../../src/controller/host/desired/restart-settings.ts';
import { formatDrainQuestion, parseDrainAnswer } from '../../../../src/model/config/self-drain-protocol.ts';
import { waitUntil } from '../../../wait.ts';

const [LB1, LB2] = ['10.0.0.1', 'fd00::2'];
const RECORDS = ['drain for 30', 'drain 10.0.0.100 80 10.0.0.21', `from ${LB1}`, `from ${LB2}`];

function setUpHost({ system = 'running', records = RECORDS } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'lvs-drain-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const write = (name, text) => {
    writeFileSync(join(folder, 'new'), text, { mode: 0o755 });
    renameSync(join(folder, 'new'), join(folder, name));
  };
  mkdirSync(join(folder, 'polls'));
  write('systemctl', `#!/bin/sh\n[ "$1" != is-system-running ] || echo ${system}\n`);
  write('ss', `#!/bin/sh\ncat ${folder}/sockets\n`);
  write('id', '#!/bin/sh\necho 0\n');
  write('sleep', `#!/bin/sh\n: >${folder}/polls/$$\nexec /bin/sleep 0.01\n`);
  write('sockets', '');
  write('uptime', '100.00 0\n');
  const script = renderDrainCommand(readDrainSettings(records))
    .replace('PATH=', `PATH=${folder}:`)
    .replace('/proc/uptime', `${folder}/uptime`)
    .replace(/^translates\(\) \{/m, '$& return 1;')
    .replaceAll('/run/lvs-drain', `${folder}/run`);
  write('lvs-drain', script);
  const run = (args, options = {}) => execa('sh', [join(folder, 'lvs-drain'), ...args], { reject: false, ...options });
  const ask = (peer, input) => run(['answer'], { env: { REMOTE_ADDR: peer }, input, stripFinalNewline: false });
  const countPolls = () => readdirSync(join(folder, 'polls')).length;
  let uptimeS = 100;
  return {
    run,
    ask,
    write,
    readStatus: async () => (await run(['status'])).stdout,
    /** Starts a drain. `pass` lets seconds go by in which the directors ask, and returns whether the drain still waits. */
    async start(...args) {
      const result = run(args);
      onTestFinished(() => void result.kill('SIGKILL'));
      let isOver = false;
      void result.then(() => (isOver = true));
      const settle = async () => {
        const before = countPolls();
        await waitUntil('the script has looked again', () => isOver || countPolls() > before + 1);
        return !isOver;
      };
      const pass = async (seconds, decisions = {}, connections = 0) => {
        for (let left = seconds; left > 0; left -= 3) {
          uptimeS += Math.min(left, 3);
          write('uptime', `${uptimeS}.00 0\n`);
          for (const [peer, decision] of Object.entries(decisions))
            await ask(peer, formatDrainQuestion({ decision, connections }));
        }
        return settle();
      };
      await settle();
      return { result, pass };
    },
  };
}

describe('lvs-drain', () => {
  it('waits until every director has released the host for a while, and its clients have gone', async () => {
    const host = setUpHost();
    const { result, pass } = await host.start('start');
    expect(await pass(6, { [LB1]: 'released', [LB2]: 'needed' })).toBe(true);
    expect(await pass(1, { [LB1]: 'released', [LB2]: 'released' })).toBe(true);
    host.write('sockets', 'a client\n');
    expect(await pass(3, { [LB1]: 'released', [LB2]: 'released' })).toBe(true);
    expect(await host.readStatus()).toBe('draining');
    host.write('sockets', '');
    expect(await result).toMatchObject({ exitCode: 0, stdout: '', stderr: expect.stringMatching(/is drained$/) });
    const { stdout } = await host.ask(`::ffff:${LB1}`, formatDrainQuestion({ decision: 'released', connections: 0 }));
    expect(parseDrainAnswer(stdout)).toMatchObject({ reason: 'command', hasLeft: true });
    await host.run(['end']);
    expect(await host.readStatus()).toBe('serving');
  });

  it.each([
    [['start'], 'running', 3, 'serving'],
    [['start', '--force'], 'running', 0, 'drained'],
    [['shutdown'], 'stopping', 0, 'drained'],
  ])('ends %j at its limit if a service needs the host', async (args, system, exitCode, status) => {
    const host = setUpHost({ system });
    const { result, pass } = await host.start(...args);
    expect(await pass(27, { [LB1]: 'needed' })).toBe(true);
    await pass(3, { [LB1]: 'needed' });
    expect(await result).toMatchObject({
      exitCode,
      stderr: expect.stringContaining('still needs this host after 30 s'),
    });
    expect(await host.readStatus()).toBe(status);
  });

  it('lets a shutdown go on soon after the last director has fallen silent', async () => {
    const { result, pass } = await setUpHost({ system: 'stopping' }).start('shutdown');
    expect(await pass(3, { [LB1]: 'needed' })).toBe(true);
    expect(await pass(6)).toBe(false);
    expect((await result).stderr).toContain('no director has asked');
  });

  it('does not drain when its unit is only stopped', async () => {
    const host = setUpHost();
    expect((await host.run(['shutdown'])).exitCode).toBe(0);
    expect(await host.readStatus()).toBe('serving');
  });

  it("uses the directors' count where it cannot recognise the clients' sockets", async () => {
    const host = setUpHost({ records: RECORDS.with(1, 'drain 10.0.0.21 1-65535 10.0.0.21') });
    const { pass } = await host.start('start');
    expect(await pass(6, { [LB1]: 'released' }, 2)).toBe(true);
    expect(await pass(1, { [LB1]: 'released' }, 0)).toBe(false);
  });

  it('answers neither a stranger nor a malformed question, and names the stranger', async () => {
    const host = setUpHost();
    const { result, pass } = await host.start('start');
    expect((await host.ask('10.0.0.22', 'lvs-drain/1 needed 0\n')).stdout).toBe('');
    for (const line of ['lvs-drain/1 needed x[$(id)]', 'lvs-drain/1 needed', 'lvs-drain/1 * 1', 'GET / HTTP/1.1', ''])
      expect((await host.ask(LB1, `${line}\n`)).stdout).toBe('');
    await pass(6);
    expect(await result).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('but 10.0.0.22 has') });
  });

  it('keeps serving after an interruption', async () => {
    const host = setUpHost();
    const { result } = await host.start('start');
    result.kill('SIGTERM');
    expect((await result).exitCode).toBe(130);
    expect(await host.readStatus()).toBe('serving');
  });

  it('prints its usage for a wrong command', async () => {
    expect(await setUpHost().run(['stop'])).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('Usage:') });
  });
});
