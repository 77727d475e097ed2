/**
 * `npm run build`: builds the native components, the bundles and the man page in dist/. The CLI is split into lazily
 * loaded chunks; each of the agent's two processes is one file. dist/ is not emptied first, so a running lvsctl can
 * still load its chunks. With `--release`, the build fails unless it is complete for both architectures.
 */
import { chmod, glob, readFile, rm, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild';
import { buildNative, UnportableBuildError } from './build-native.ts';
import { renderManPage } from './reference/man-page.ts';
import { renderNotices } from './third-party-notices.ts';

const ROOT = resolve(import.meta.dirname, '..');

/** ssh2 and netlink are CommonJS packages that need `require`, `__filename` and `__dirname` at load time. */
const BANNER = `import { createRequire as __createRequire } from 'node:module';
import { dirname as __dirnameOf } from 'node:path';
import { fileURLToPath as __fileURLToPath } from 'node:url';
const require = __createRequire(import.meta.url);
const __filename = __fileURLToPath(import.meta.url);
const __dirname = __dirnameOf(__filename);`;

const { version } = JSON.parse(await readFile(resolve(ROOT, 'package.json'), 'utf8')) as { version: string };

/**
 * Loads Node's modules as CommonJS. An ES import reads every export, which loads all that Node would load on demand:
 * `node:http` alone then brings a whole HTTP client.
 */
const lazyBuiltins: Plugin = {
  name: 'lazy-builtins',
  setup(bundler) {
    bundler.onResolve({ filter: /^node:/ }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace: 'builtin' } : undefined,
    );
    bundler.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule('${path}');`,
    }));
  },
};

/** lvsctl does not use ssh2's HTTP agents. They would load `node:tls`, which parses all root certificates. */
const withoutHttpAgents: Plugin = {
  name: 'without-http-agents',
  setup(bundler) {
    bundler.onLoad({ filter: /ssh2\/lib\/http-agents\.js$/ }, () => ({ contents: 'module.exports = {};' }));
  },
};

const sharedOptions: BuildOptions & { readonly metafile: true } = {
  absWorkingDir: ROOT,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node26',
  define: { 'process.env.NODE_ENV': '"production"', 'process.env.LVSCTL_VERSION': JSON.stringify(version) },
  external: ['*.node', 'cpu-features'],
  alias: {
    // ink imports this package only in development, and it is not installed.
    'react-devtools-core': resolve(ROOT, 'bin/empty-module.ts'),
    // The Node.js build reads $LOG_TOKENS for every token, which is slow, and prints the file if the variable is set.
    yaml: resolve(ROOT, 'node_modules/yaml/browser/index.js'),
  },
  plugins: [lazyBuiltins, withoutHttpAgents],
  banner: { js: BANNER },
  outdir: 'dist',
  metafile: true,
  logLevel: 'warning',
};

const isRelease = process.argv.includes('--release');
const [cli, agent, skipped] = await Promise.all([
  build({ ...sharedOptions, entryPoints: ['src/cli.ts'], splitting: true, chunkNames: 'chunks/[name]-[hash]' }),
  build({
    ...sharedOptions,
    entryPoints: { agent: 'src/agent.ts', vrrp: 'src/vrrp-process.ts' },
    outExtension: { '.js': '.mjs' },
    // V8 keeps the source in memory, with two bytes per character if a single comment is not ASCII.
    minifyWhitespace: true,
    lineLimit: 120,
  }),
  buildNative(isRelease).catch(reportUnportableBuild),
]);
await chmod(resolve(ROOT, 'dist/cli.js'), 0o755);
await removeStaleChunks(cli.metafile, agent.metafile);
const inputs = [cli, agent].flatMap(({ metafile }) => Object.keys(metafile.inputs));
await writeFile(resolve(ROOT, 'dist/THIRD-PARTY-NOTICES.txt'), await renderNotices(ROOT, inputs));
await writeFile(resolve(ROOT, 'dist/lvsctl.1'), await renderManPage(version));
for (const message of skipped) console.error(`${isRelease ? 'error' : 'warning'}: ${message}`);
if (isRelease && skipped.length > 0) process.exitCode = 1;

function reportUnportableBuild(error: unknown): string[] {
  if (!(error instanceof UnportableBuildError)) throw error;
  console.error(`error: ${error.message}`);
  process.exitCode = 1;
  return [];
}

/** Deletes the chunks of earlier builds. Chunk names contain a content hash, so they would accumulate. */
async function removeStaleChunks(...metafiles: readonly Metafile[]): Promise<void> {
  const current = new Set(metafiles.flatMap(({ outputs }) => Object.keys(outputs)));
  for await (const file of glob('dist/chunks/*.js', { cwd: ROOT })) {
    if (!current.has(file)) await rm(resolve(ROOT, file), { force: true });
  }
}
