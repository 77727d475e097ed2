/** The templates of `lvsctl init`. Each has a section with its name in docs/recipes.md. */

export interface Template {
  readonly purpose: string;
  /** The name of its topology in inventory/topologies. */
  readonly example: string;
  /** Replaces `web` in the names of the realservers. */
  readonly hostPrefix?: string;
}

export const TEMPLATES = {
  web: { purpose: "web servers on the directors' network, with direct routing", example: 'dr' },
  nat: { purpose: 'servers on a private network behind the directors', example: 'nat' },
  'https-quic': { purpose: 'HTTPS and QUIC, over IPv4 and IPv6', example: 'https-quic' },
  'blue-green': { purpose: 'two groups of web servers that share the traffic', example: 'blue-green' },
  'proxy-pair': { purpose: 'one VIP for HAProxy or nginx on two hosts', example: 'proxy-pair' },
  'kubernetes-api': { purpose: 'the API servers of a Kubernetes cluster', example: 'kubernetes-api', hostPrefix: 'cp' },
  postgres: { purpose: 'the primary of a PostgreSQL cluster with Patroni', example: 'postgres', hostPrefix: 'db' },
  redis: { purpose: 'the primary of Redis servers with Sentinel', example: 'redis', hostPrefix: 'db' },
  galera: { purpose: 'one writer of a MariaDB Galera cluster', example: 'galera', hostPrefix: 'db' },
  dns: { purpose: 'DNS servers, over UDP and TCP', example: 'dns', hostPrefix: 'ns' },
  mail: { purpose: 'mail servers, with one server for all ports of a client', example: 'mail', hostPrefix: 'mx' },
  syslog: { purpose: 'syslog servers, over UDP and TCP', example: 'syslog', hostPrefix: 'log' },
  'cloud-address': { purpose: "an address that a cloud provider's API moves", example: 'cloud-address' },
  gateway: { purpose: 'two routers that masquerade a private network', example: 'gateway' },
  bgp: { purpose: 'three active directors behind a BGP router', example: 'bgp' },
} satisfies Readonly<Record<string, Template>>;

export type TemplateName = keyof typeof TEMPLATES;
