/**
 * Builds the C components in src/agent/native into dist/native/<arch>/, for each architecture whose
 * compiler is installed. Uses plain `cc`, or a cross compiler, with the headers of the pinned Node. Run
 * `node bin/build-native.ts` to build only these components.
 */
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import { execa } from 'execa';
import { listUnportableNeeds, OLDEST_GLIBC } from './portability.ts';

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

/** A compiler can be installed without the headers of the C library. */
async function canCompile({ compiler }: Target): Promise<boolean> {
  const input = '#include <stdio.h>';
  return process.platform === 'linux' && !(await execa(compiler, ['-E', '-'], { input, reject: false })).failed;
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
  '-fstack-protector-strong',
  // start.h says why.
  '-nostartfiles',
  '-s',
  '-Wl,--build-id=none',
];

/** A compiler's default can be a newer processor than a director has. */
const BASELINE_PROCESSOR = { x64: '-march=x86-64', arm64: '-march=armv8-a' };

const PROGRAMS = ['stdio', 'lvs-run', 'twin', 'vrrp-capture'];

/** The message is complete, so it needs no stack trace. */
export class UnportableBuildError extends Error {}

async function compile({ arch, compiler }: Target, name: string, args: readonly string[]): Promise<void> {
  const folder = resolve(ROOT, 'dist/native', arch);
  await mkdir(folder, { recursive: true });
  const temporary = resolve(folder, `.${name}.${process.pid}`);
  await execa(compiler, [...COMPILER_FLAGS, BASELINE_PROCESSOR[arch], '-o', temporary, ...args]);
  const needs = await listUnportableNeeds(temporary);
  if (needs.length === 0) return rename(temporary, resolve(folder, name));
  await rm(temporary);
  throw new UnportableBuildError(
    `cannot build ${name} for ${arch} directors: ${compiler} makes it depend on ${needs.join(', ')}, which a director with glibc ${OLDEST_GLIBC} lacks. Run \`npm pack\` on another system, such as Debian 12, and install that tarball here.`,
  );
}

async function buildTarget(target: Target, flags: readonly string[]): Promise<void> {
  const addonFlags = ['-shared', '-fPIC', '-isystem', findNodeHeaders()];
  await Promise.all([
    compile(target, 'rawio.node', [...flags, ...addonFlags, resolve(SOURCES, 'rawio.c')]),
    ...PROGRAMS.map((name) => compile(target, name, [...flags, resolve(SOURCES, `${name}.c`)])),
  ]);
}

/**
 * Returns a message for each architecture that was not built.
 * @param isStrict - makes compiler warnings errors. A user's newer compiler must not fail the installation.
 * @throws UnportableBuildError if a result would not start on every supported director
 */
export async function buildNative(isStrict = false): Promise<string[]> {
  const skipped: string[] = [];
  for (const target of listTargets()) {
    if (await canCompile(target)) await buildTarget(target, isStrict ? ['-Werror'] : []);
    else
      skipped.push(
        `the agent for ${target.arch} directors was not built, because ${target.compiler} for Linux or its C library is missing (Debian packages: ${target.packages.join(' ')})`,
      );
  }
  return skipped;
}

if (process.argv[1] === import.meta.filename) await buildNative();
