/** Lists the scripts, services, files and processes that the VRRP instances of one director track. */
import type { Config } from './config.ts';
import type { TrackedProcessConfig } from './schema/vrrp-tracked-process.ts';
import type { ServiceConfig } from './virtual-service.ts';
import type { TrackScriptConfig } from './vrrp-instance.ts';

export interface TrackedObjects {
  readonly scripts: readonly TrackScriptConfig[];
  readonly services: readonly ServiceConfig[];
  /** The absolute paths of the tracked files. */
  readonly files: readonly string[];
  readonly processes: readonly TrackedProcessConfig[];
}

export function listTrackedObjects(config: Config, director: string): TrackedObjects {
  const tracks = config.instances
    .filter(({ speakers }) => speakers.some((speaker) => speaker.director === director))
    .map(({ track }) => track);
  const scripts = new Set(tracks.flatMap((track) => track.scripts.map(({ name }) => name)));
  const services = new Set(tracks.flatMap((track) => track.services.map(({ name }) => name)));
  return {
    scripts: config.scripts.filter(({ name }) => scripts.has(name)),
    services: config.services.filter(({ name }) => services.has(name)),
    files: [...new Set(tracks.flatMap((track) => track.files.map(({ path }) => path)))],
    processes: tracks.flatMap((track) => track.processes ?? []),
  };
}
