/** Creates the probe function for each kind of check. */

import type { ProbeSockets } from '../../kernel/probe-sockets.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { runDnsProbe } from './dns.ts';
import { runFileProbe } from './file.ts';
import { runHttpProbe, runHttpsProbe } from './http.ts';
import { runPingProbe } from './ping.ts';
import { type RunScript, runScriptProbe } from './script.ts';
import { runSmtpProbe } from './smtp.ts';
import { runTcpProbe } from './tcp.ts';
import { runUdpProbe } from './udp.ts';

/**
 * Runs the probe once. The promise never rejects, because every error becomes a failed result. The caller must ignore
 * the result of an aborted probe.
 */
export type Probe = (signal: AbortSignal) => Promise<ProbeResult>;

export interface ProbeDependencies {
  readonly sockets: ProbeSockets;
  readonly streams: TcpConnector;
  readonly runScript: RunScript;
}

export function createProbeFactory({ sockets, streams, runScript }: ProbeDependencies): (spec: ProbeSpec) => Probe {
  return (spec) => {
    const { check } = spec;
    switch (check.kind) {
      case 'tcp':
        return (signal) => runTcpProbe(spec, check, streams, signal);
      case 'http':
        return (signal) => runHttpProbe(spec, check, streams, signal);
      case 'https':
        return (signal) => runHttpsProbe(spec, check, streams, signal);
      case 'smtp':
        return (signal) => runSmtpProbe(spec, check.helo ?? '', streams, signal);
      case 'dns':
        return (signal) => runDnsProbe(spec, check, { sockets, streams }, signal);
      case 'udp':
        return (signal) => runUdpProbe(spec, check, sockets, signal);
      case 'ping':
        return (signal) => runPingProbe(spec, sockets, signal);
      case 'script':
        return (signal) => runScriptProbe(spec, check, runScript, signal);
      case 'file':
        return (signal) => runFileProbe(spec, check.path, signal);
    }
  };
}
