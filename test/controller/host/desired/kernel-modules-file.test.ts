/** systemd loads the required modules at boot. The director's boot script also loads the optional ones. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { renderDirectorScript } from '../../../../src/controller/host/desired/build-managed-files.ts';
import { renderModulesFile } from '../../../../src/controller/host/desired/kernel-modules-file.ts';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'modules-'));
afterAll(() => rmSync(folder, { recursive: true }));

const MODULES = [
  { name: 'ip_vs', required: true },
  { name: 'xt_mark', required: false },
];

describe('modules-load.d file', () => {
  it('hides optional modules from systemd, which would fail if they are missing', () => {
    const lines = renderModulesFile(MODULES).split('\n');
    expect(lines.filter((line) => line !== '' && !/^[#;]/.test(line))).toEqual(['ip_vs']);
    expect(renderModulesFile([])).toBe('');
  });

  it('lets the director script load all modules and ignore a missing optional one', () => {
    const [file, log, modprobe] = ['lvsctl.conf', 'log', 'modprobe'].map((name) => join(folder, name)) as [string, string, string]; // biome-ignore format: short
    writeFileSync(file, `# Managed\n${renderModulesFile(MODULES)}`);
    writeFileSync(modprobe, `#!/bin/sh\necho "$@" >>${log}\n[ "$2" != xt_mark ]\n`);
    chmodSync(modprobe, 0o755);
    const body = renderDirectorScript().replaceAll(MANAGED_PATHS.modules, file).replaceAll('/systemd-sysctl', '/none');
    execFileSync('sh', ['-c', body], { env: { PATH: `${folder}:${process.env['PATH']}` } });
    expect(readFileSync(log, 'utf8')).toBe('-q ip_vs\n-q xt_mark\n');
  });
});
