/** Refuses a valid topology that is too large for a host, before anything is changed. */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import { formatByteLimit, formatCount, INPUT_LIMITS } from '../../../model/input-limits.ts';
import type { DesiredDirector } from '../desired/desired-host.ts';
import type { ManagedFile } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';

const MIB = 1024 * 1024;
/** Room for the generation, the hash and the headers of the request. */
const ENVELOPE_BYTES = 1024;
/** The memory that a director needs for its services (docs/capacity.md). */
const MEMORY = { baseMib: 256, kibPerDestination: 16 } as const;
/** Below this size, the services take little of the agent's memory. */
const SMALL_DESTINATIONS = 5_000;
const SPLIT_ADVICE = 'spread the services over several clusters';

export function checkDirectorSize(
  { configText, destinationCount }: DesiredDirector,
  { memoryKib, agent }: HostFacts,
): Finding[] {
  const configBytes = Buffer.byteLength(configText) + ENVELOPE_BYTES;
  if (configBytes > INPUT_LIMITS.agentConfigBytes)
    return [
      hostFinding(
        'host.too_large',
        `the agent's configuration would take ${Math.ceil(configBytes / MIB)} MiB, but the limit is ${formatByteLimit(INPUT_LIMITS.agentConfigBytes)}`,
        `Use fewer checks for each service, or ${SPLIT_ADVICE}.`,
      ),
    ];
  const neededMib = Math.ceil(MEMORY.baseMib + (MEMORY.kibPerDestination * destinationCount) / 1024);
  // A director that already runs this many is not refused, so that it can still be upgraded or made smaller.
  const running = agent?.state?.ipvs.services.reduce((sum, { destinations }) => sum + destinations.length, 0) ?? 0;
  if (destinationCount <= Math.max(SMALL_DESTINATIONS, running)) return [];
  if (memoryKib === undefined || memoryKib / 1024 >= neededMib) return [];
  return [
    hostFinding(
      'host.too_large',
      `${formatCount(destinationCount)} destinations need ${neededMib} MiB of memory, but this director has ${Math.floor(memoryKib / 1024)} MiB`,
      `Add memory, or ${SPLIT_ADVICE}.`,
    ),
  ];
}

/** lvsctl could not read a larger file back, so it would not know what it has set up. */
export function checkFileSizes(files: readonly ManagedFile[]): Finding[] {
  return files
    .filter(({ content }) => Buffer.byteLength(content) > INPUT_LIMITS.managedFileBytes)
    .map(({ path }) =>
      hostFinding(
        'host.too_large',
        `${path} would be larger than ${formatByteLimit(INPUT_LIMITS.managedFileBytes)}, which is the limit`,
        `Use port ranges in place of single ports, or ${SPLIT_ADVICE}.`,
      ),
    );
}
