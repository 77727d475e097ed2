/**
 * Gives the VRRP process its part of config.json, which can have tens of megabytes of services. The supervisor writes
 * that part to a second file. The second file is only a cache: it names the config.json that it was made from, and is
 * ignored after another release or an operator has replaced that file.
 */

import type { Config } from '../../../model/config/config.ts';
import { type FileSystem, parseJson, readJson, writeJson } from '../../runtime/json-file.ts';
import { toVrrpConfig, type VrrpConfig } from '../protocol/vrrp-config.ts';
import { removeServices } from './remove-services.ts';

interface OwnConfig<Kind> {
  readonly self: string;
  readonly config: Kind;
}

interface Cache extends OwnConfig<VrrpConfig> {
  readonly format: number;
  readonly source: string | undefined;
}

/** Raise this when {@link VrrpConfig} changes. */
const FORMAT = 1;

function getCachePath(configPath: string): string {
  return `${configPath.replace(/\.json$/, '')}-vrrp.json`;
}

/** Returns undefined if the file does not exist. */
function identify(fs: FileSystem, path: string): string | undefined {
  const stats = fs.statSync(path, { throwIfNoEntry: false, bigint: true });
  return stats && `${stats.ino} ${stats.size} ${stats.mtimeNs}`;
}

/**
 * Call this after each change of config.json.
 * @param stored - the content of config.json, or null if there is no such file
 * @throws the I/O error
 */
export function writeVrrpConfig(fs: FileSystem, configPath: string, stored: OwnConfig<Config> | null): void {
  if (stored === null) {
    fs.rmSync(getCachePath(configPath), { force: true });
    return;
  }
  const { self, config } = stored;
  const cache: Cache = { format: FORMAT, source: identify(fs, configPath), self, config: toVrrpConfig(config, self) };
  writeJson(fs, getCachePath(configPath), cache);
}

/**
 * Returns undefined if config.json does not exist.
 * @throws SyntaxError, or the I/O error
 */
export function readVrrpConfig(fs: FileSystem, configPath: string): OwnConfig<VrrpConfig> | undefined {
  const source = identify(fs, configPath);
  if (source === undefined) return undefined;
  const cache = readCache(fs, configPath);
  if (cache?.format === FORMAT && cache.source === source) return cache;
  const { self, config } = readWithoutServices(fs, configPath) as OwnConfig<Config>;
  return { self, config: toVrrpConfig(config, self) };
}

/**
 * Reads config.json or last-good.json with one empty service in place of all services. Returns undefined if the file
 * does not exist.
 * @throws SyntaxError, or the I/O error
 */
export function readWithoutServices(fs: FileSystem, path: string): unknown {
  return identify(fs, path) === undefined ? undefined : parseJson(removeServices(fs.readFileSync(path)));
}

function readCache(fs: FileSystem, configPath: string): Cache | undefined {
  try {
    return readJson(fs, getCachePath(configPath)) as Cache | undefined;
  } catch {
    return undefined; // config.json has the same data.
  }
}
