/** Which modules are loaded at boot: the required ones by systemd, those and the optional ones by the director's script. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { renderDirectorScript } from '../../../../src/controller/host/desired/director-boot-script.ts';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import { renderModulesFile } from '../../../../src/controller/host/desired/modules-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'modules-'));
afterAll(() => rmSync(folder, { recursive: true }));

const MODULES = [
  { name: 'ip_vs', required: true },
  { name: 'xt_mark', required: false },
];

describe('the file of modules', () => {
  it('keeps optional ones from systemd, to which a module that is not there is a failed unit', () => {
    const lines = renderModulesFile(MODULES).split('\n');
    expect(lines.filter((line) => line !== '' && !/^[#;]/.test(line))).toEqual(['ip_vs']);
    expect(renderModulesFile([])).toBe('');
  });

  it("is read whole by the director's script, in which an optional one that is not there is nothing", () => {
    const [file, log, modprobe] = ['lvsctl.conf', 'log', 'modprobe'].map((name) => join(folder, name)) as [string, string, string]; // biome-ignore format: short
    writeFileSync(file, `# Managed\n${renderModulesFile(MODULES)}`);
    writeFileSync(modprobe, `#!/bin/sh\necho "$@" >>${log}\n[ "$2" != xt_mark ]\n`);
    chmodSync(modprobe, 0o755);
    const body = renderDirectorScript().replaceAll(MANAGED_PATHS.modules, file).replaceAll('/systemd-sysctl', '/none');
    execFileSync('sh', ['-c', body], { env: { PATH: `${folder}:${process.env['PATH']}` } });
    expect(readFileSync(log, 'utf8')).toBe('-q ip_vs\n-q xt_mark\n');
  });
});
