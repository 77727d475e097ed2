/** Renders a keepalived.conf with the same realservers, check kind and interval as the benchmark topology. */
import { getRip, getServicePort } from '../director/topology.ts';
import type { Kind } from './results.ts';

export function renderKeepalivedConfig(kind: Kind, services: number, realservers: number): string {
  const lines = (count: number, line: (index: number) => string) =>
    Array.from({ length: count }, (_, index) => line(index));
  return [
    'global_defs { router_id bench }',
    ...lines(services, (service) =>
      [
        `virtual_server 10.77.1.100 ${getServicePort(service)} {`,
        '  delay_loop 1',
        '  lb_algo wlc',
        '  lb_kind DR',
        '  protocol TCP',
        ...lines(realservers, (index) =>
          renderRealServer(kind, getRip(service * realservers + index), getServicePort(service)),
        ),
        '}',
      ].join('\n'),
    ),
    '',
  ].join('\n');
}

function renderRealServer(kind: Kind, rip: string, port: number): string {
  const timers = 'connect_timeout 2\n      retry 2\n      delay_before_retry 1\n      warmup 1';
  const check =
    kind === 'tcp'
      ? `TCP_CHECK {\n      connect_port 80\n      ${timers}\n    }`
      : `HTTP_GET {\n      url {\n        path /index.html\n        status_code 200\n      }\n      connect_port 80\n      ${timers}\n    }`;
  return `  real_server ${rip} ${port} {\n    weight 1\n    inhibit_on_failure\n    ${check}\n  }`;
}
