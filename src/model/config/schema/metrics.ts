/** Schema of `metrics`. */

import { optional, record } from '../parser/combinators.ts';
import { interfaceName, port } from '../parser/network-values.ts';
import { text } from '../parser/scalars.ts';

export const metrics = record('{ port, interface, textfile }', {
  port: optional(
    port,
    'nothing listens',
    'TCP port at which each agent answers GET /metrics for Prometheus, on its own address only. Anybody who reaches it can read it.',
    '9184',
    'They can be had over SSH (`lvsctl metrics`), or through a file that node_exporter reads.',
  ),
  interface: optional(
    interfaceName,
    'that of the last `dip` of each director',
    "The interface whose `dip` the port is on: rather not the clients' network.",
    'eth1',
  ),
  textfile: optional(
    text('an absolute path that ends in .prom', /^\/\S+\.prom$/),
    'no file is written',
    "A file that each agent writes every 15s, for node_exporter's textfile collector. Its folder must be there.",
    '/var/lib/prometheus/node-exporter/lvs.prom',
  ),
});
