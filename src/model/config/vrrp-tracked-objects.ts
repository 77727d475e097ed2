/** Lists the scripts, services, files and processes that one director tracks. Announcements watch their own files. */

import { listAnnouncementsOf } from './bgp.ts';
import type { Config } from './config.ts';
import type { TrackedProcessConfig } from './schema/vrrp-tracked-process.ts';
import type { ServiceConfig } from './virtual-service.ts';
import type { InstanceConfig, TrackScriptConfig } from './vrrp-instance.ts';

export interface TrackedObjects {
  readonly scripts: readonly TrackScriptConfig[];
  readonly services: readonly ServiceConfig[];
  readonly files: readonly string[];
  readonly processes: readonly TrackedProcessConfig[];
}

export function listTrackedObjects(config: Config, director: string): TrackedObjects {
  const tracks = config.instances
    .filter(({ speakers }) => speakers.some((speaker) => speaker.director === director))
    .map(({ track }) => track);
  const announced = listAnnouncementsOf(config, director).map(({ track }) => track);
  const scripts = new Set([
    ...tracks.flatMap((track) => track.scripts.map(({ name }) => name)),
    ...announced.flatMap((track) => track.scripts ?? []),
  ]);
  const services = new Set(tracks.flatMap((track) => track.services.map(({ name }) => name)));
  return {
    scripts: config.scripts.filter(({ name }) => scripts.has(name)),
    services: config.services.filter(({ name }) => services.has(name)),
    files: [...new Set(tracks.flatMap((track) => track.files.map(({ path }) => path)))],
    processes: [...tracks, ...announced].flatMap((track): readonly TrackedProcessConfig[] => track.processes ?? []),
  };
}

export function hasTrackerWith(key: 'onFail' | 'role', { track }: InstanceConfig): boolean {
  const { interfaces, scripts, services, files, processes = [] } = track;
  return [...interfaces, ...scripts, ...services, ...files, ...processes].some((own) => own[key] !== undefined);
}
