/**
 * Builds the C components (rawio.node, stdio, lvs-run, twin) into dist/native/<arch>/ for x64 and arm64. Uses plain
 * `cc`, or a cross compiler for the other architecture, with the headers of the pinned Node. Missing compilers are
 * installed when running as root on Debian; otherwise the install command is printed. Run `node bin/build-native.ts` to
 * build only these components.
 */
import { existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { resolve } from 'node:path';
import { execa } from 'execa';

const ROOT = resolve(import.meta.dirname, '..');
const SOURCES = resolve(ROOT, 'src/agent/native');

interface Target {
  readonly arch: 'x64' | 'arm64';
  readonly compiler: string;
  /** Debian packages that provide the compiler. */
  readonly packages: readonly string[];
}

/** Returns the host architecture and the cross-compiled one. Each needs a compiler and the matching libc headers. */
function listTargets(): readonly Target[] {
  const hostArch = process.arch === 'arm64' ? 'arm64' : 'x64';
  const cross = { x64: 'x86_64-linux-gnu', arm64: 'aarch64-linux-gnu' };
  const crossArch = hostArch === 'x64' ? 'arm64' : 'x64';
  return [
    { arch: hostArch, compiler: 'cc', packages: ['gcc', 'libc6-dev'] },
    {
      arch: crossArch,
      compiler: `${cross[crossArch]}-gcc`,
      packages: [
        `gcc-${cross[crossArch].replace('_', '-')}`,
        `libc6-dev-${crossArch === 'x64' ? 'amd64' : 'arm64'}-cross`,
      ],
    },
  ];
}

async function isInstalled(compiler: string): Promise<boolean> {
  return !(await execa(compiler, ['--version'], { reject: false })).failed;
}

/**
 * Installs missing compilers.
 * @throws Error with the install command if they cannot be installed automatically
 */
async function ensureCompilers(targets: readonly Target[]): Promise<void> {
  const missing: string[] = [];
  for (const target of targets) if (!(await isInstalled(target.compiler))) missing.push(...target.packages);
  if (missing.length === 0) return;
  const install = ['apt-get', 'install', '-y', '--no-install-recommends', ...missing];
  const advice = `C compilers are required to build the native components; run: ${process.getuid?.() === 0 ? '' : 'sudo '}${install.join(' ')}`;
  if (process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) throw new Error(advice);
  const [program = '', ...args] = install;
  const env = { DEBIAN_FRONTEND: 'noninteractive' };
  const result = await execa(program, args, { env, reject: false, all: true });
  if (result.failed) throw new Error(`${advice}\n${result.all}`);
}

function findNodeHeaders(): string {
  const found = ['x64', 'arm64']
    .map((arch) => resolve(ROOT, `node_modules/node-linux-${arch}/include/node`))
    .find(existsSync);
  if (found === undefined) throw new Error('cannot find the Node headers in node_modules/node-linux-*; run: npm ci');
  return found;
}

const COMPILER_FLAGS = [
  '-std=gnu11',
  '-O2',
  '-Wall',
  '-Wextra',
  '-Werror',
  '-fstack-protector-strong',
  '-s',
  '-Wl,--build-id=none',
];

async function compile(target: Target, name: string, args: readonly string[]): Promise<void> {
  const folder = resolve(ROOT, 'dist/native', target.arch);
  await mkdir(folder, { recursive: true });
  const temporary = resolve(folder, `.${name}.${process.pid}`);
  await execa(target.compiler, [...COMPILER_FLAGS, '-o', temporary, ...args]);
  await rename(temporary, resolve(folder, name));
}

async function buildTarget(target: Target): Promise<void> {
  const source = (name: string): string => resolve(SOURCES, name);
  await Promise.all([
    compile(target, 'rawio.node', [
      '-shared',
      '-fPIC',
      '-nostdlib',
      '-fno-stack-protector',
      '-isystem',
      findNodeHeaders(),
      source('rawio.c'),
    ]),
    compile(target, 'stdio', ['-nostartfiles', source('stdio.c')]),
    compile(target, 'lvs-run', ['-nostartfiles', source('lvs-run.c')]),
    compile(target, 'twin', ['-nostartfiles', source('twin.c')]),
  ]);
}

export async function buildNative(): Promise<void> {
  const targets = listTargets();
  await ensureCompilers(targets);
  for (const target of targets) await buildTarget(target);
}

if (process.argv[1] === import.meta.filename) await buildNative();
