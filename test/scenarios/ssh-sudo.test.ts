/** Tests privilege escalation with the real sudo and doas. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import type { ResolvedHost } from '../../src/controller/transport/ssh/connection.ts';
import { ConnectionFailure } from '../../src/controller/transport/ssh/connection-failure.ts';
import type { Sshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { PASSWORD, startSshdWithAccounts } from './sudo-accounts.ts';

let sshd: Sshd;
let folder: string;

describe('sudo', { tags: ['hosts'] }, () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'lvsctl-sudo-'));
    sshd = await startSshdWithAccounts(folder);
  });

  afterAll(async () => {
    await sshd?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const asUser = (user: string, becomePassword: string | null = null): ResolvedHost => ({
    ...sshd.host,
    user,
    become: 'sudo',
    becomePassword,
  });

  async function getEffectiveUser(host: ResolvedHost): Promise<string | undefined> {
    const connection = await createConnect()(host);
    try {
      const { steps } = await connection.runScript([{ name: 'who', text: 'id -un; printf complaint >&2' }]);
      expect(steps[0]?.stderr).toBe('complaint');
      const stream = await connection.open(['cat', '/proc/self/loginuid', '/etc/shadow']);
      let read = 0;
      for await (const chunk of stream) read += chunk.length;
      expect(read).toBeGreaterThan(100);
      return steps[0]?.stdout.trim();
    } finally {
      await connection.close();
    }
  }

  async function expectRefusal(host: ResolvedHost): Promise<ConnectionFailure> {
    const error = await getEffectiveUser(host).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(ConnectionFailure);
    return error as ConnectionFailure;
  }

  it('becomes root without a password', async () => {
    expect(await getEffectiveUser(asUser('free'))).toBe('root');
  });

  it('ignores output from the login shell', async () => {
    expect(await getEffectiveUser(asUser('noisy'))).toBe('root');
  });

  it('sends the password only when sudo prompts for it', async () => {
    expect(await getEffectiveUser(asUser('asked', PASSWORD))).toBe('root');
    expect(await getEffectiveUser(asUser('free', PASSWORD))).toBe('root');
  });

  it('reports a missing password, a wrong password, a missing permission and requiretty', async () => {
    const missing = await expectRefusal(asUser('asked'));
    expect(missing.message).toMatch(/^h1 \(.*\): sudo requires a password$/);
    expect(missing.code).toBe(7);
    expect(missing.hints[0]).toContain('NOPASSWD');
    expect((await expectRefusal(asUser('asked', 'wrong'))).message).toMatch(/sudo rejected the password$/);
    expect((await expectRefusal(asUser('forbidden', PASSWORD))).message).toMatch(
      /is not allowed to become root with sudo$/,
    );
    expect((await expectRefusal(asUser('tty'))).message).toMatch(/requires a terminal/);
  });

  it('uploads as root', async () => {
    const connection = await createConnect()(asUser('asked', PASSWORD));
    const path = join(folder, 'by-root');
    await connection.upload(path, Buffer.from('x'), { size: 1 });
    expect(execFileSync('stat', ['-c', '%u %a', path], { encoding: 'utf8' })).toBe('0 600\n');
    await connection.close();
  });

  it('becomes root with doas, and reports a missing password or permission', async () => {
    expect(await getEffectiveUser({ ...asUser('free'), become: 'doas' })).toBe('root');
    const missing = await expectRefusal({ ...asUser('asked'), become: 'doas' });
    expect(missing.message).toMatch(/doas requires a password$/);
    expect(missing.hints[0]).toContain('nopass');
    expect((await expectRefusal({ ...asUser('forbidden'), become: 'doas' })).message).toMatch(
      /is not allowed to become root with doas$/,
    );
  });

  const asDoasUser = (user: string, password = PASSWORD): ResolvedHost => ({
    ...asUser(user, password),
    become: 'doas',
  });

  it('sends the password to doas, and reports why doas fails', async () => {
    expect(await getEffectiveUser(asDoasUser('asked'))).toBe('root');
    expect(await getEffectiveUser(asDoasUser('free'))).toBe('root');
    const wrong = await expectRefusal(asDoasUser('asked', 'wrong'));
    expect(wrong.message).toMatch(/doas rejected the password$/);
    expect(wrong.code).toBe(7);
    expect((await expectRefusal(asDoasUser('forbidden'))).message).toMatch(/is not allowed to become root with doas$/);
    expect((await expectRefusal(asDoasUser('bare'))).message).toMatch(/doas is not installed$/);
  });

  it('isolates data and programs from the terminal that doas needs, and hides the password from ps', async () => {
    const connection = await createConnect()(asDoasUser('asked'));
    onTestFinished(() => connection.close());
    const [path, data] = [join(folder, 'by-doas'), randomBytes(1_000_000)];
    await connection.upload(path, data, { size: data.length });
    expect(readFileSync(path).equals(data)).toBe(true);
    expect(Buffer.concat(await (await connection.open(['cat', path])).toArray()).equals(data)).toBe(true);
    await expect((await connection.open(['sh', '-c', 'exit 42'])).toArray()).rejects.toThrow(/\b42\b/);
    const { steps } = await connection.runScript([
      { name: 'terminal', text: 'ps -o tty= $$' },
      { name: 'processes', text: 'ps eww -U asked' },
    ]);
    expect(steps[0]?.stdout.trim()).toBe('?');
    expect(steps[1]?.stdout).toContain('script');
    expect(steps[1]?.stdout).not.toContain('$ecret');
  });

  it('reports that doas is not installed', async () => {
    expect((await expectRefusal({ ...asUser('bare'), become: 'doas' })).message).toMatch(/doas is not installed$/);
  });
});
