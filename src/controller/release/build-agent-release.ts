/**
 * Builds the agent release from the output of `npm run build`: a Node binary of a fixed version, two JavaScript bundles
 * and the native programs. A release is identified by the hash of its contents. Hashes and archives are kept in the
 * user's cache folder, because the Node binary alone is over 100 MB.
 */
import { createHash } from 'node:crypto';
import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { getCacheFolder } from '../cache-folder.ts';
import { type ArchiveEntry, generateArchive } from '../host/operations/release-archive.ts';
import {
  type Architecture,
  cacheNodeBinary,
  findInstalledNode,
  getCachedNodePath,
  hashFile,
  NODE_SHA256,
} from './node-binary.ts';
import { findPackageRoot } from './package-root.ts';

export interface ReleaseFile {
  /** File name inside the release. */
  readonly name: string;
  /** The local path of the file. If null, the content of the file is given in `text`. */
  readonly path: string | null;
  readonly text: string;
  readonly mode: number;
  readonly sha256: string;
}

export interface Release {
  readonly architecture: Architecture;
  /** SHA-256 of the release's manifest. */
  readonly hash: string;
  /** SHA-256 of the Node binary. */
  readonly node: string;
  /**
   * SHA-256 of the manifest lines for the VRRP process's files. If an upgrade does not change this hash, the VRRP
   * process is not restarted.
   */
  readonly vrrpParts: string;
  /** The manifest in the format of sha256sum(1). */
  readonly manifest: string;
  readonly files: readonly ReleaseFile[];
}

/** Thrown when a file of the agent release is missing. The error message says how to get that file. */
export class ReleaseMissingError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'ReleaseMissingError';
  }
}

/** The `lvs-agent` command on a director, used by operators and by lvsctl. SELinux may forbid Node's JIT compiler. */
const AGENT_WRAPPER_SCRIPT = `#!/bin/sh
# lvs-agent stdio   connects stdin and stdout to the agent's control socket
# lvs-agent ctl     controls the agent locally, for use when lvsctl is not available
here=/opt/lvs-agent/current
case \${1:-} in
  stdio) exec "$here/stdio" /run/lvs-agent/control.sock ;;
  ctl) exec "$here/node" --jitless "$here/agent.mjs" "$@" ;;
  *)
    echo "usage: lvs-agent stdio | lvs-agent ctl COMMAND" >&2
    exit 64
    ;;
esac
`;

/**
 * The release files that the VRRP process uses: the programs that `lvs-vrrp.service` runs, and the native Node addon.
 */
const VRRP_PARTS: readonly string[] = ['node', 'rawio.node', 'twin', 'vrrp.mjs'];

/**
 * Collects the files of the agent release for one CPU architecture and computes their hashes.
 * @throws ReleaseMissingError if a file is not built
 */
export async function buildRelease(architecture: Architecture, root = findPackageRoot()): Promise<Release> {
  const sources = listSourceFiles(architecture, root);
  const found = await Promise.all([
    describeNode(architecture, root),
    ...sources.map(([name, path, mode]) => describeFile(name, path, mode)),
  ]);
  const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8')) as { readonly version: string };
  const generated = [
    describeTextFile('lvs-agent', AGENT_WRAPPER_SCRIPT, 0o755),
    describeTextFile('version', `${version}\n`, 0o644),
  ];
  const files = [...found, ...generated].sort((a, b) => (a.name < b.name ? -1 : 1));
  const lines = files.map(({ sha256, name }) => ({ name, line: `${sha256}  ${name}\n` }));
  const manifest = lines.map(({ line }) => line).join('');
  const vrrp = lines.filter(({ name }) => VRRP_PARTS.includes(name)).map(({ line }) => line);
  const node = files.find(({ name }) => name === 'node')?.sha256 ?? '';
  return { architecture, hash: hashText(manifest), node, vrrpParts: hashText(vrrp.join('')), manifest, files };
}

function listSourceFiles(
  architecture: Architecture,
  root: string,
): (readonly [name: string, path: string, mode: number])[] {
  const native = join(root, 'dist/native', architecture);
  if (existsSync(join(root, 'dist/agent.mjs')) && !existsSync(native)) {
    throw new ReleaseMissingError(
      `this lvsctl has no agent for ${architecture} directors, because it was built without a C compiler for them. Install the compiler and then lvsctl again, or install a tarball that was built with it.`,
    );
  }
  return [
    ['agent.mjs', join(root, 'dist/agent.mjs'), 0o644],
    ['vrrp.mjs', join(root, 'dist/vrrp.mjs'), 0o644],
    ['rawio.node', join(native, 'rawio.node'), 0o644],
    ['stdio', join(native, 'stdio'), 0o755],
    ['lvs-run', join(native, 'lvs-run'), 0o755],
    ['twin', join(native, 'twin'), 0o755],
  ];
}

/** A binary that is not installed is known by its pinned checksum, so that a plan needs no download. */
async function describeNode(architecture: Architecture, root: string): Promise<ReleaseFile> {
  const installed = findInstalledNode(architecture, root);
  if (installed !== undefined) return describeFile('node', installed, 0o755);
  return {
    name: 'node',
    path: getCachedNodePath(architecture),
    text: '',
    mode: 0o755,
    sha256: NODE_SHA256[architecture],
  };
}

async function describeFile(name: string, path: string, mode: number): Promise<ReleaseFile> {
  if (!existsSync(path))
    throw new ReleaseMissingError(`the agent is not built (${path} is missing); run: npm run build`);
  return { name, path, text: '', mode, sha256: await hashFileCached(path) };
}

function describeTextFile(name: string, text: string, mode: number): ReleaseFile {
  return { name, path: null, text, mode, sha256: hashText(text) };
}

export function hashText(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/**
 * Returns the hash of a file. For a large file, the hash is cached under the file's path, size, modification time and
 * inode. Small files are hashed every time.
 */
async function hashFileCached(path: string): Promise<string> {
  const { size, mtimeMs, ino } = await stat(path);
  if (size < 4_000_000) return hashBytes(await readFile(path));
  const memo = join(getCacheFolder(), 'hashes', hashText(`${path} ${size} ${mtimeMs} ${ino}`));
  const known = await readFile(memo, 'utf8').catch(() => '');
  if (/^[0-9a-f]{64}$/.test(known)) return known;
  const digest = await hashFile(path);
  await writeCache(memo, digest).catch(() => undefined);
  return digest;
}

function hashBytes(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

async function writeCache(path: string, text: string): Promise<void> {
  await mkdir(join(path, '..'), { recursive: true });
  const temporary = `${path}.${process.pid}`;
  await writeFile(temporary, text);
  await rename(temporary, path);
}

export interface Archive {
  readonly path: string;
  readonly size: number;
}

/** Packs the release into a cached archive. Pass `withNode: false` if the host already has the same Node binary. */
export async function packRelease(release: Release, withNode: boolean): Promise<Archive> {
  const path = join(getCacheFolder(), 'releases', `${release.hash}${withNode ? '' : '-without-node'}.gz`);
  if (!existsSync(path)) {
    const cachedNode = getCachedNodePath(release.architecture);
    if (withNode && release.files.some((file) => file.path === cachedNode)) await cacheNodeBinary(release.architecture);
    await mkdir(join(path, '..'), { recursive: true });
    const temporary = `${path}.${process.pid}`;
    try {
      const entries = await Promise.all(
        release.files.filter(({ name }) => withNode || name !== 'node').map(toArchiveEntry),
      );
      entries.push({ name: 'manifest', mode: 0o644, content: new TextEncoder().encode(release.manifest) });
      // Compression level 1 is enough on a LAN. Higher levels take seconds longer and save only about 10 %.
      await pipeline(Readable.from(generateArchive(entries)), createGzip({ level: 1 }), createWriteStream(temporary));
      await rename(temporary, path);
    } finally {
      await rm(temporary, { force: true });
    }
  }
  return { path, size: (await stat(path)).size };
}

export interface ReleaseBuilder {
  readonly build: (architecture: Architecture) => Promise<Release>;
  readonly pack: (release: Release, withNode: boolean) => Promise<Archive>;
}

export const RELEASE_BUILDER: ReleaseBuilder = { build: buildRelease, pack: packRelease };

async function toArchiveEntry({ name, path, text, mode, sha256 }: ReleaseFile): Promise<ArchiveEntry> {
  const content = path === null ? new TextEncoder().encode(text) : await readFile(path);
  if (hashBytes(content) !== sha256)
    throw new ReleaseMissingError(`${basename(path ?? name)} changed while the agent release was being packed`);
  return { name, mode, content };
}
