/** Captures the VRRP advertisements on a director, and compares them with the topology. */
import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import { parseCapture } from './captured-advertisements.ts';
import { compareAdvertisements, listRouters, UNVERIFIED_ADVERTISEMENTS } from './compare-advertisements.ts';
import { combineFindings, type Findings } from './findings.ts';
import { runOrThrow, TrialError, type TrialHost, withTemporaryProgram } from './temporary-program.ts';

/** Added to the advertisement interval, for a busy MASTER. */
const MARGIN_MS = 1_000;
/** The length of a second capture. keepalived may run with a longer interval than its file has. */
const RETRY_MS = 10_000;

/** @throws ConnectionFailure */
export async function verifyAdvertisements(
  config: Config,
  director: string,
  host: TrialHost,
  ownAddresses: readonly Address[],
): Promise<Findings> {
  const intervals = listRouters(config, director).map(({ instance }) => instance.advertIntervalMs);
  const capture = async (program: string, durationMs: number) => {
    const argv = [program, String(Math.ceil(durationMs))];
    return parseCapture(await runOrThrow(host.connection, { kind: 'run', argv, extraTimeMs: durationMs }));
  };
  try {
    return await withTemporaryProgram(host, 'vrrp-capture', async (program) => {
      const packets = await capture(program, Math.max(1_000, ...intervals) + MARGIN_MS);
      const findings = compareAdvertisements(config, { director, ownAddresses, packets });
      if (!findings.losses.some(({ name }) => name === UNVERIFIED_ADVERTISEMENTS)) return findings;
      packets.push(...(await capture(program, RETRY_MS)));
      return compareAdvertisements(config, { director, ownAddresses, packets });
    });
  } catch (error) {
    if (!(error instanceof TrialError)) throw error;
    const message = `cannot capture the advertisements, so it is not verified that keepalived and lvs-agent understand each other: ${error.message}`;
    return combineFindings([{ losses: [{ name: UNVERIFIED_ADVERTISEMENTS, message }] }]);
  }
}
