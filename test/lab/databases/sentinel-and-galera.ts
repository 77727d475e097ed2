/** Starts Debian's Redis with Sentinel, or its MariaDB with Galera, on the realservers. web1 is the first node. */
import { eventually } from '../../wait.ts';
import { installFile, sh } from '../cluster-commands.ts';
import { front, HOSTS } from './steps.ts';

const SENTINEL_CONFIG = `protected-mode no
dir /var/lib/redis
sentinel monitor lab ${front('web1')} 6379 2
sentinel down-after-milliseconds lab 5000
sentinel failover-timeout lab 20000
`;

export async function startSentinel(lab) {
  for (const host of HOSTS) {
    const source = host === 'web1' ? '' : `replicaof ${front('web1')} 6379\n`;
    await installFile(lab, host, '/etc/redis/redis.conf', `protected-mode no\nsave ""\ndir /var/lib/redis\n${source}`);
    await installFile(lab, host, '/etc/redis/sentinel.conf', SENTINEL_CONFIG);
    await sh(lab, host, 'chown redis: /etc/redis/*.conf; systemctl start redis-server redis-sentinel; sync');
  }
  const isComplete = (text) => text.includes('slaves=2,sentinels=3');
  for (const host of HOSTS)
    await eventually(() => sh(lab, host, 'redis-cli -p 26379 info sentinel'), isComplete, 90_000);
}

/** The small buffers are for emulated machines. */
const toGaleraConfig = (host) => `[mysqld]
bind-address = 0.0.0.0
skip_name_resolve
binlog_format = row
innodb_autoinc_lock_mode = 2
innodb_buffer_pool_size = 16M
innodb_buffer_pool_size_max = 16M
innodb_log_file_size = 8M
innodb_use_native_aio = 0
key_buffer_size = 1M
aria_pagecache_buffer_size = 2M
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_provider_options = "gcache.size=16M"
wsrep_node_address = ${front(host)}
wsrep_cluster_address = gcomm://${HOSTS.map(front)}
`;

export async function startGalera(lab, sql) {
  for (const host of HOSTS) {
    await installFile(lab, host, '/etc/mysql/mariadb.conf.d/60-galera.cnf', toGaleraConfig(host));
    const start = host === 'web1' ? 'galera_new_cluster' : 'systemctl start mariadb';
    await sh(lab, host, `${start} && sync || { journalctl -u mariadb -n 60 -o cat >&2; false; }`);
  }
  await sh(lab, 'web1', `mariadb -e "${sql}"`);
}
