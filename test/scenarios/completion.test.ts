/** Tests the completion scripts in real bash, zsh and fish shells. */
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { ROOT } from './lvsctl-runner.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-shell-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));
symlinkSync(resolve(ROOT, 'inventory/topologies/dr.yaml'), join(FOLDER, 'topology.yaml'));
const launcher = join(FOLDER, 'lvsctl');
writeFileSync(launcher, `#!/bin/sh\nexec '${process.execPath}' '${ROOT}/src/cli.ts' "$@"\n`, { mode: 0o755 });

/** For each shell, a script that loads the completion code and completes `lvsctl drain w` from ./topology.yaml. */
const COMPLETION_SCRIPTS = {
  bash: `source <(lvsctl completion bash); COMP_WORDS=(lvsctl drain w); COMP_CWORD=2; _lvsctl; printf '%s\\n' "\${COMPREPLY[@]}"`,
  zsh: `compadd() { shift; print -l -- "$@" }; source <(lvsctl completion zsh); words=(lvsctl drain w); CURRENT=3; _lvsctl`,
  fish: `lvsctl completion fish | source; complete -C 'lvsctl drain w'`,
} as const;

it.each(Object.entries(COMPLETION_SCRIPTS))(
  '%s completes realserver names',
  { tags: ['zsh', 'fish'] },
  async (shell, script) => {
    const flags = { bash: ['--norc'], zsh: ['-f'], fish: ['--no-config'] }[shell] ?? [];
    const { stdout } = await execa(shell, [...flags, '-c', script], {
      cwd: FOLDER,
      env: { PATH: `${FOLDER}:${process.env['PATH']}`, HOME: FOLDER, LVSCTL_TOPOLOGY: undefined },
    });
    expect(stdout.split('\n').map((line) => line.trim())).toEqual(expect.arrayContaining(['web1', 'web2']));
  },
);
