/** Schema of the topology section `metrics`. */

import { optional, record } from '../parser/combinators.ts';
import { interfaceName, port } from '../parser/network-values.ts';
import { text } from '../parser/scalars.ts';

export const metrics = record('{ port, interface, textfile }', {
  port: optional(
    port,
    'no port is opened',
    "The TCP port on which each agent serves GET /metrics for Prometheus. The agent listens only on the director's own address. There is no authentication.",
    '9184',
    'No port is opened by default, because metrics are also available over SSH (`lvsctl metrics`) and as a file for node_exporter (`textfile`).',
  ),
  interface: optional(
    interfaceName,
    "the last interface listed under each director's `dip`",
    "The interface on which the agent serves metrics. The agent listens on the director's own address (`dip`) on that interface. Do not use an interface on the client network.",
    'eth1',
  ),
  textfile: optional(
    text('an absolute path that ends in .prom', /^\/\S+\.prom$/),
    'no file is written',
    "The file to which each agent writes its metrics every 15s, for node_exporter's textfile collector. The folder must exist.",
    '/var/lib/prometheus/node-exporter/lvs.prom',
  ),
});
