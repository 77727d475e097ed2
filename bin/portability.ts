/** Finds what would keep a compiled program from starting on the oldest director that lvsctl supports. */
import { execa } from 'execa';

/** The pinned Node.js needs glibc 2.28 too. */
export const OLDEST_GLIBC = '2.28';

const LOADERS = ['/lib64/ld-linux-x86-64.so.2', '/lib/ld-linux-aarch64.so.1'];
const LIBRARIES = ['libc.so.6', 'ld-linux-x86-64.so.2', 'ld-linux-aarch64.so.1'];

/** Returns the loaders, libraries and symbols that the ELF file needs and such a director lacks. */
export async function listUnportableNeeds(path: string): Promise<string[]> {
  const sections = ['--program-headers', '--dynamic', '--dyn-syms', '--version-info'];
  const { stdout } = await execa('readelf', ['--wide', ...sections, path], { env: { LC_ALL: 'C' } });
  const find = (pattern: RegExp): string[] => stdout.match(pattern) ?? [];
  const symbols = find(/\S+@\S+/g);
  const newerVersions = find(/(?<=Name: )\S+/g).filter((version) => !isInOldestGlibc(version));
  return [
    ...find(/(?<=program interpreter: )[^\]]+/g).filter((loader) => !LOADERS.includes(loader)),
    ...find(/(?<=Shared library: \[)[^\]]+/g).filter((library) => !LIBRARIES.includes(library)),
    ...newerVersions.map((version) => symbols.filter((name) => name.endsWith(`@${version}`)).join(', ') || version),
  ];
}

/** A version without a number, such as GLIBC_ABI_DT_RELR, marks a feature of a newer loader. */
function isInOldestGlibc(version: string): boolean {
  const number = /^GLIBC_([\d.]+)$/.exec(version)?.[1];
  return number !== undefined && number.localeCompare(OLDEST_GLIBC, 'en', { numeric: true }) <= 0;
}
