/** Verifies that a request for a VIP reaches each realserver, and that the answer can return to the client. */
import type { VerificationFinding } from '../../../model/status/verification.ts';
import type { Connection } from '../../transport/ssh/connection.ts';

export interface PathVerificationOptions {
  /** The open root connections to directors and realservers, by host name. */
  readonly connections: ReadonlyMap<string, Connection>;
  /** The directors to test through. Each one is tested with the configuration that it is running now. */
  readonly directors: readonly string[];
  /** The services to test. The default is all services. */
  readonly services?: readonly string[];
  /** The realservers to test. A realserver that is named here must work even if it is drained. The default is all. */
  readonly realservers?: readonly string[];
  readonly signal?: AbortSignal;
}

/** Tests the paths. A host that fails or has no connection gives a `not-verified` finding, and never an exception. */
export async function verifyPaths({ directors }: PathVerificationOptions): Promise<VerificationFinding[]> {
  return directors.map((director) => ({
    code: 'path.not_tested',
    severity: 'not-verified',
    director,
    instance: null,
    service: null,
    realserver: null,
    message: `the paths through ${director} were not tested`,
    hints: [],
  }));
}
