/**
 * Logins with a smart card, a FIDO key and Kerberos against a real sshd. The card is SoftHSM, the key is OpenSSH's
 * software authenticator, and the KDC listens on loopback.
 */
// @module-tag hosts

import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import { createHostLookups } from '../../src/controller/transport/ssh/look-up-host.ts';
import { createHome } from '../controller/transport/ssh/home-fixture.ts';
import { freePort, type Sshd, type SshdOptions, startSshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { unpackPackages } from '../unpack-packages.ts';

let root: string;

beforeAll(async () => {
  root = await unpackPackages(['softhsm2', 'krb5-kdc', 'krb5-admin-server', 'openssh-tests']);
}, 600_000);

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-tokens-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function startServer(options: SshdOptions = {}): Promise<Sshd> {
  const sshd = await startSshd(options);
  onTestFinished(() => sshd.stop());
  return sshd;
}

const getLibraryFolder = (): string =>
  join(root, 'usr/lib', readdirSync(join(root, 'usr/lib')).find((name) => name.endsWith('-linux-gnu')) ?? '');

/** Logs in to two hosts, and returns the questions that the operator was asked. */
async function logIn({ port, folder }: Sshd, settings: string, variables: NodeJS.ProcessEnv = {}): Promise<string[]> {
  const config = `${settings}\nHostName 127.0.0.1\nPort ${port}\nUserKnownHostsFile ${folder}/known_hosts\n`;
  const questions: string[] = [];
  const connect = createConnect({
    lookups: createHostLookups(createHome({ config }, variables)),
    askSecret: async (question) => {
      questions.push(question);
      return '1234';
    },
  });
  for (const name of ['web1', 'web2']) {
    const connection = await connect({ name, become: 'none' });
    onTestFinished(() => connection.close());
    expect((await connection.runScript([{ name: 'x', text: 'echo in' }])).steps[0]?.stdout).toBe('in\n');
  }
  return questions;
}

it('logs in with a smart card, after one prompt for its PIN', async () => {
  const [folder, sshd] = [createFolder(), await startServer()];
  const module = join(getLibraryFolder(), 'softhsm/libsofthsm2.so');
  const env = { SOFTHSM2_CONF: join(folder, 'conf') };
  writeFileSync(env.SOFTHSM2_CONF, `directories.tokendir = ${folder}\n`);
  const run = execa({ env, cwd: folder });
  const util = [join(root, 'usr/bin/softhsm2-util'), '--module', module, '--pin', '1234', '--label', 'card'];
  await run`${util} --init-token --free --so-pin 5678`;
  await run`openssl genpkey -algorithm RSA -out key`;
  await run`${util} --import key --token card --id 01`;
  appendFileSync(join(sshd.folder, 'id.pub'), `${(await run`ssh-keygen -D ${module}`).stdout}\n`);
  expect(await logIn(sshd, `PKCS11Provider ${module}`, env)).toEqual([expect.stringContaining("PIN for 'card'")]);
});

it('logs in with a FIDO key', async () => {
  const [key, sshd] = [join(createFolder(), 'key'), await startServer()];
  const provider = join(root, 'usr/lib/openssh/regress/misc/sk-dummy/sk-dummy.so');
  await execa('ssh-keygen', ['-q', '-t', 'ed25519-sk', '-w', provider, '-N', '', '-f', key]);
  appendFileSync(join(sshd.folder, 'id.pub'), readFileSync(`${key}.pub`));
  expect(await logIn(sshd, `SecurityKeyProvider ${provider}\nIdentityFile ${key}`)).toEqual([]);
});

it('logs in with a Kerberos ticket', async () => {
  const [folder, port, { username }] = [createFolder(), await freePort(), userInfo()];
  const conf = join(folder, 'krb5.conf');
  const env = {
    KRB5_CONFIG: conf,
    KRB5_KDC_PROFILE: conf,
    KRB5CCNAME: join(folder, 'ticket'),
    KRB5_KTNAME: join(folder, 'keytab'),
    KRB5RCACHEDIR: folder,
  };
  writeFileSync(
    conf,
    `[libdefaults]
default_realm = TEST
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
[realms]
TEST = {
kdc = 127.0.0.1:${port}
kdc_listen = 127.0.0.1:${port}
kdc_tcp_listen = 127.0.0.1:${port}
database_name = ${folder}/database
key_stash_file = ${folder}/stash
}
[dbmodules]
db_module_dir = ${getLibraryFolder()}/krb5/plugins/kdb
`,
  );
  const run = execa({ env: { ...env, LD_LIBRARY_PATH: getLibraryFolder() } });
  const sbin = (name: string): string => join(root, 'usr/sbin', name);
  await run`${sbin('kdb5_util')} create -s -P master`;
  for (const principal of [username, 'host/127.0.0.1'])
    for (const query of [`addprinc -randkey ${principal}`, `ktadd -k ${env.KRB5_KTNAME} ${principal}`])
      await run`${sbin('kadmin.local')} -q ${query}`;
  const kdc = run({ reject: false })`${sbin('krb5kdc')} -n`;
  onTestFinished(() => void kdc.kill());
  const getTicket = async () => (await run({ reject: false })`${join(root, 'usr/bin/kinit')} -k ${username}`).stderr;
  await expect.poll(getTicket, { timeout: 30_000 }).toBe('');
  const wrap = ['env', ...Object.entries(env).map(([name, value]) => `${name}=${value}`)];
  const sshd = await startServer({ wrap, config: ['GSSAPIAuthentication yes', 'GSSAPIStrictAcceptorCheck no'] });
  expect(await logIn(sshd, 'GSSAPIAuthentication yes', env)).toEqual([]);
});
