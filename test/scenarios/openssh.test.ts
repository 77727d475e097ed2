/**
 * Tests the transport that runs the system's ssh, here with a certificate login. It must behave like the ssh2
 * transport.
 */
// @module-tag sshd

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import type { HostConnection } from '../../src/controller/transport/ssh/connection.ts';
import { keygen, type Sshd, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-certificate-'));
const user = userInfo().username;
let sshd: Sshd;

beforeAll(async () => {
  for (const name of ['authority', 'person', 'stranger']) keygen(join(folder, name), 'ed25519');
  execFileSync('ssh-keygen', [
    '-q',
    '-s',
    join(folder, 'authority'),
    '-I',
    'ann',
    '-n',
    user,
    join(folder, 'person.pub'),
  ]);
  sshd = await startSshd({ config: [`TrustedUserCAKeys ${folder}/authority.pub`] });
});
afterAll(async () => {
  await sshd?.stop();
  rmSync(folder, { recursive: true, force: true });
});

function hostWith(change: Partial<HostConnection> = {}): HostConnection {
  return {
    name: 'h1',
    address: '127.0.0.1',
    port: sshd.port,
    user,
    identity: join(folder, 'person'),
    knownHostsFiles: [join(sshd.folder, 'known_hosts')],
    hostKeyPolicy: 'strict',
    identitiesOnly: true,
    transport: 'openssh',
    become: 'none',
    ...change,
  };
}

const listControlFolders = () => readdirSync(tmpdir()).filter((name) => name.startsWith('lvsctl-ssh-'));

describe('the openssh transport', () => {
  it('uses one certificate login for scripts, programs and uploads', async () => {
    vi.stubEnv('TMPDIR', folder);
    onTestFinished(() => void vi.unstubAllEnvs());
    const connection = await createConnect()(hostWith());
    const steps = [
      { name: 'one', text: 'echo "$SSH_CONNECTION"; echo complaint >&2' },
      { name: 'two', text: 'false' },
    ];
    const first = await connection.runScript(steps);
    expect(first).toMatchObject({ steps: [{ stderr: 'complaint\n' }, { exitCode: 1 }], failed: { name: 'two' } });
    const stream = await connection.open(['/bin/sh', '-c', 'cat; echo "$SSH_CONNECTION"']);
    stream.end('there and back\n');
    // The same client port shows that the login was reused.
    expect(Buffer.concat(await stream.toArray()).toString()).toBe(`there and back\n${first.steps[0]?.stdout}`);
    const path = join(folder, 'uploaded');
    const content = Buffer.alloc(3_000_000, 'x');
    await connection.upload(path, content, { size: content.length });
    expect(readFileSync(path).equals(content)).toBe(true);
    expect(listControlFolders()).toHaveLength(1);
    await connection.close();
    expect(listControlFolders()).toEqual([]);
  });

  it('reports connection failures like the ssh2 transport', async () => {
    const describeFailure = (host: HostConnection) =>
      createConnect()(host).then(
        () => 0,
        (error: { code: number; message: string }) => `${error.code} ${error.message}`,
      );
    expect(await describeFailure(hostWith({ identity: join(folder, 'stranger') }))).toMatch(
      /^7 h1 .* SSH login as \S+ was rejected/,
    );
    const emptyKnownHosts = join(folder, 'nobody');
    writeFileSync(emptyKnownHosts, '');
    expect(await describeFailure(hostWith({ knownHostsFiles: [emptyKnownHosts] }))).toMatch(
      /^7 h1 .*ssh refused the host key: No ED25519 host key is known/,
    );
    expect(await describeFailure(hostWith({ port: 1 }))).toMatch(/^4 h1 .*connection refused/);
  });

  it('fails when the connection is lost during a script', async () => {
    const connection = await createConnect()(hostWith());
    const script = connection.runScript([{ name: 'end', text: 'kill -9 $PPID' }]);
    await expect(script).rejects.toMatchObject({ code: 2 });
    await connection.close();
  });
});
