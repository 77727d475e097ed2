/** Tests scripts, uploads and streams on the local machine, without SSH. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createConnect } from '../../../../src/controller/transport/ssh/connect.ts';
import type { Connection } from '../../../../src/controller/transport/ssh/connection.ts';
import { createLocalHost } from '../../../../src/controller/transport/ssh/local-host.ts';

const folder = mkdtempSync(join(tmpdir(), 'local-'));
let connection: Connection;
beforeAll(async () => {
  connection = await createConnect()(createLocalHost({ name: 'localhost', become: 'none' }, userInfo().username));
});
afterAll(async () => {
  await connection.close();
  rmSync(folder, { recursive: true });
});

it('runs scripts in one persistent shell and stops at the first failed step', async () => {
  const runTexts = async (...texts: string[]) => {
    const { steps, failed } = await connection.runScript(
      texts.map((item, index) => ({ name: `${index}`, text: item })),
    );
    return { out: steps.map(({ stdout }) => stdout), failed: failed?.name };
  };
  expect(await runTexts('kept=1; id -un', 'false', 'echo never')).toEqual({
    out: [`${userInfo().username}\n`, ''],
    failed: '1',
  });
  expect(await runTexts('echo "$kept"')).toEqual({ out: ['1\n'], failed: undefined });
});

it('uploads files and streams data through a program', async () => {
  const path = join(folder, 'file');
  await connection.upload(path, Buffer.from('content'), { size: 7 });
  expect(readFileSync(path, 'utf8')).toBe('content');
  const stream = await connection.open(['cat']);
  stream.end('through it');
  expect(await text(stream)).toBe('through it');
});
