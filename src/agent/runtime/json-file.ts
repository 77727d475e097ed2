/** Reads and writes JSON files. Writes are crash-safe: write a temporary file, fsync it, then rename it. */
import type * as nodeFs from 'node:fs';
import { dirname } from 'node:path';

export type FileSystem = typeof nodeFs;

/**
 * Returns the parsed content, or undefined if the file does not exist.
 * @throws SyntaxError, or the I/O error
 */
export function readJson(fs: FileSystem, path: string): unknown {
  let text: string;
  try {
    text = fs.readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  return parseJson(text);
}

/** @throws SyntaxError */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The message of JSON.parse quotes the text, which may contain a secret key.
    throw new SyntaxError('the file is not valid JSON');
  }
}

/**
 * Writes a value to a JSON file. The file gets mode 0600, because a configuration contains secret keys.
 * @throws the I/O error, for example when the disk is full
 */
export function writeJson(fs: FileSystem, path: string, value: unknown): void {
  writeParts(fs, path, [Buffer.from(`${JSON.stringify(value)}\n`)]);
}

/** Like {@link writeJson}, for a text that is too long to be built as one string. */
export function writeParts(fs: FileSystem, path: string, parts: readonly Uint8Array[]): void {
  fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const temporaryPath = `${path}.new`;
  const file = fs.openSync(temporaryPath, 'w', 0o600);
  try {
    let written = fs.writevSync(file, parts);
    // A full disk ends writev early, without an error. Writing the rest reports that error.
    for (const part of parts) {
      if (written < part.length) fs.writeFileSync(file, part.subarray(written));
      written = Math.max(0, written - part.length);
    }
    fs.fsyncSync(file);
  } catch (error) {
    fs.rmSync(temporaryPath, { force: true });
    throw error;
  } finally {
    fs.closeSync(file);
  }
  fs.renameSync(temporaryPath, path);
}

/** Like {@link writeJson}, but does not block the event loop. Writes to the same file must not overlap. */
export async function writeJsonAsync(fs: FileSystem, path: string, value: unknown): Promise<void> {
  await fs.promises.mkdir(dirname(path), { recursive: true, mode: 0o700 });
  const temporaryPath = `${path}.new`;
  const file = await fs.promises.open(temporaryPath, 'w', 0o600);
  try {
    await file.writeFile(`${JSON.stringify(value)}\n`);
    await file.sync();
  } catch (error) {
    await fs.promises.rm(temporaryPath, { force: true });
    throw error;
  } finally {
    await file.close();
  }
  await fs.promises.rename(temporaryPath, path);
}
