/** Starts Debian's Patroni and PostgreSQL on the realservers. web1 becomes the primary. */
import { tryRun } from '../../../vm-lab/exec.ts';
import { eventually } from '../../wait.ts';
import { installFile, sh } from '../cluster-commands.ts';
import { front, HOSTS } from './steps.ts';

const toEtcdSettings = (etcd) => `ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_ADVERTISE_CLIENT_URLS=http://${front(etcd)}:2379
ETCD_ENABLE_V2=true
`;

/** The long timeouts are for emulated machines. */
const toPatroniConfig = (name, etcd) => ({
  scope: 'lab',
  name,
  restapi: { listen: '0.0.0.0:8008', connect_address: `${front(name)}:8008` },
  etcd: { host: `${front(etcd)}:2379` },
  bootstrap: {
    dcs: {
      ttl: 90,
      loop_wait: 5,
      retry_timeout: 30,
      postgresql: { parameters: { shared_buffers: '16MB', fsync: 'off' } },
    },
    initdb: ['no-sync'],
    pg_hba: ['host all all 10.77.0.0/16 trust', 'host replication all 10.77.0.0/16 trust'],
  },
  postgresql: {
    listen: '0.0.0.0:5432',
    connect_address: `${front(name)}:5432`,
    data_dir: '/var/lib/postgresql/lab',
    bin_dir: '/usr/lib/postgresql/15/bin',
    authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
  },
});

/** Refuses Patroni's API for 15 seconds, as during its restart. The database keeps working. */
export function hidePatroniApi(lab, host) {
  const rule = 'INPUT -p tcp --dport 8008 -j REJECT --reject-with tcp-reset';
  return sh(lab, host, `iptables-legacy -I ${rule} && sleep 15 && iptables-legacy -D ${rule}`);
}

/** One etcd serves, on a machine that the test leaves running. */
export async function startPatroni(lab, etcd) {
  await installFile(lab, etcd, '/etc/default/etcd', toEtcdSettings(etcd));
  await sh(lab, etcd, 'systemctl start etcd');
  for (const host of HOSTS) {
    await installFile(lab, host, '/etc/patroni/config.yml', JSON.stringify(toPatroniConfig(host, etcd)));
    await sh(lab, host, 'systemctl start patroni');
    const ask = () => tryRun(lab, 'client', ['curl', '-sf', '-m', '5', `http://${front(host)}:8008/health`]);
    await eventually(ask, ({ exitCode }) => exitCode === 0, 300_000);
  }
}
