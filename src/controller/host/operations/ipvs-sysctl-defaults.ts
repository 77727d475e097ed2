/**
 * The values that the IPVS sysctls have when the ip_vs module is loaded (net/netfilter/ipvs/ip_vs_ctl.c,
 * ip_vs_control_net_init_sysctl). lvsctl cannot record an original value on a host where it loads that module itself.
 * sync_qlen_max is missing, because it depends on the host's memory.
 */
const DEFAULTS: Readonly<Record<string, string>> = {
  am_droprate: '10',
  amemthresh: '1024',
  backup_only: '0',
  cache_bypass: '0',
  conn_reuse_mode: '1',
  conntrack: '0',
  drop_entry: '0',
  drop_packet: '0',
  expire_nodest_conn: '0',
  expire_quiescent_template: '0',
  ignore_tunneled: '0',
  nat_icmp_send: '0',
  pmtu_disc: '1',
  run_estimation: '1',
  schedule_icmp: '0',
  secure_tcp: '0',
  sloppy_sctp: '0',
  sloppy_tcp: '0',
  snat_reroute: '1',
  sync_persist_mode: '0',
  sync_ports: '1',
  sync_refresh_period: '0',
  sync_retries: '0',
  sync_sock_size: '0',
  sync_threshold: '3 50',
  sync_version: '1',
};

export const IPVS_SYSCTL_DEFAULTS: ReadonlyMap<string, string> = new Map(
  Object.entries(DEFAULTS).map(([name, value]) => [`net.ipv4.vs.${name}`, value]),
);
