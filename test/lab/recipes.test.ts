/**
 * Applies each template of `lvsctl init`, and runs the two failure tests of its recipe. The applications are Debian's,
 * except that nginx plays the Kubernetes API server, socat plays the QUIC, mail and syslog servers, and a small program
 * plays the cloud provider.
 */
// @module-tag alone
// @module-tag manual
// @module-tag dig
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { run } from '../../vm-lab/exec.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { buildClientPrefix } from '../../vm-lab/namespace.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { installFile, sendRequests, sh } from './cluster-commands.ts';
import { hidePatroniApi, startPatroni } from './databases/patroni.ts';
import { startGalera, startSentinel } from './databases/sentinel-and-galera.ts';
import { HOSTS, LONG, VIP } from './databases/steps.ts';
import { toLabAddresses } from './recipes/fill-in.ts';
import { API_TOKEN, setUpRecipe } from './recipes/steps.ts';
import { DIRECTORS, waitForNextHops } from './scale-out/steps.ts';

const PAIR = ['lb1', 'lb2'];
const FOUR = { machines: [...PAIR, 'web1', 'web2'] };

describe('web', () => {
  const recipe = setUpRecipe('web', FOUR);

  it('serves without a realserver, and without the MASTER', LONG, async () => {
    await recipe.apply();
    expect(await recipe.ask()).toBe('web1,web2');
    await recipe.fault();
    await recipe.waitFor('web2');
    await recipe.repair();
    await recipe.losePower('lb1', 'web1,web2');
  });
});

describe('nat', () => {
  const recipe = setUpRecipe('nat', FOUR);

  it('moves a persistent client to the other realserver, and serves without the MASTER', LONG, async () => {
    await recipe.apply();
    const first = await recipe.ask();
    expect(first).toMatch(/^web[12]$/);
    await recipe.fault(first);
    const second = await recipe.waitFor(first === 'web1' ? 'web2' : 'web1');
    await recipe.repair(first);
    expect(await recipe.ask()).toBe(second);
    await recipe.losePower('lb1', second);
  });
});

/** Runs a shell script as a unit that a recipe can stop and start. */
async function startServer(lab, host, unit, script) {
  await installFile(lab, host, `/usr/local/bin/${unit}.sh`, script);
  await installFile(
    lab,
    host,
    `/etc/systemd/system/${unit}.service`,
    `[Service]\nExecStart=/bin/sh /usr/local/bin/${unit}.sh\n`,
  );
  await sh(lab, host, `systemctl daemon-reload && systemctl start ${unit}`);
}

describe('blue-green', () => {
  const recipe = setUpRecipe('blue-green');
  const URL = `http://${VIP}/`;
  const succeed = async (...args) => {
    const { exitCode, all } = await recipe.cli(...args);
    expect(exitCode, all).toBe(0);
    return all;
  };
  const setGroups = (groups) =>
    recipe.edit('inventory.yaml', (text) => {
      const { all } = parse(text);
      for (const [name, hosts] of Object.entries(groups))
        all.children[name] = {
          hosts: Object.fromEntries(hosts.map((host) => [host, { lan: `10.77.1.2${host.at(-1)}` }])),
        };
      return stringify({ all });
    });
  const count = () => sendRequests(recipe.lab(), URL, 200);
  const near = (expected) => expect.toSatisfy((found) => Math.abs(found - expected) <= 3);

  async function withoutFailure(work) {
    const traffic = startRequests(recipe.lab(), URL, { intervalMs: 50, timeoutMs: 5000 });
    await traffic.until(({ succeeded }) => succeeded > 10, 30_000);
    await work();
    const { succeeded, causes } = await traffic.stop();
    console.log(`blue-green: ${succeeded} requests succeeded`);
    expect(causes).toEqual({});
  }

  it('keeps the shares without a realserver, and without the MASTER', LONG, async () => {
    await recipe.apply();
    expect(await count()).toEqual({ web1: near(90), web2: near(90), web3: near(20) });
    await recipe.fault();
    await recipe.waitFor('web2|web2,web3');
    await expect.poll(count, { timeout: 30_000 }).toEqual({ web2: near(180), web3: near(20) });
    await recipe.repair();
    await recipe.losePower('lb1', 'web1,web2(,web3)?');
  });

  it('shifts a tenth and then all traffic without a failed request', LONG, async () => {
    await withoutFailure(() => succeed('weight', 'blue', '100%'));
    expect(await count()).toEqual({ web1: near(100), web2: near(100) });
    await withoutFailure(() => succeed('weight', 'green', '10%'));
    expect(await count()).toEqual({ web1: near(90), web2: near(90), web3: near(20) });
    await withoutFailure(async () => {
      await succeed('doctor');
      await succeed('weight', 'green', '100%');
      await succeed('maintain', 'blue', '--run', 'systemctl restart nginx', '--min-healthy', '0s');
      await succeed('failover');
    });
    expect(await count()).toEqual({ web3: 200 });
    await withoutFailure(() => succeed('weight', 'green', '--reset'));
  });

  it('follows the groups of the inventory, and drains a host that leaves', LONG, async () => {
    const lab = recipe.lab();
    const groups =
      'groups:\n  blue: { inventory: blue, rip_from: lan }\n  green: { inventory: green, rip_from: lan }\n';
    await recipe.edit('topology.yaml', (text) =>
      text.replace(/^realservers:\n(?: .*\n)+/m, '').replace(/^groups:\n(?: .*\n)+/m, groups),
    );
    await setGroups({ blue: ['web1', 'web2'], green: ['web3'] });
    await succeed('plan');

    await setGroups({ green: [] });
    expect(await recipe.cli('apply', '--yes')).toMatchObject({
      exitCode: 3,
      all: expect.stringContaining('1 of the 1 realservers of group green'),
    });

    await setGroups({ blue: ['web1'], green: ['web3'] });
    const held = startLongLivedConnections(lab, URL, { connections: 10 });
    const countOpen = async () => Number(await sh(lab, 'web2', `ss -Htn state established src ${VIP} | wc -l`));
    await expect.poll(countOpen, { timeout: 30_000 }).toBeGreaterThan(0);
    await withoutFailure(async () => {
      const applied = succeed('apply', '--yes');
      await recipe.waitFor('web1(,web3)?');
      await expect.poll(() => sh(lab, 'lb1', 'ipvsadm -Ln'), { timeout: 60_000 }).toMatch(/10.77.1.22:80 +Route +0 /);
      expect(await countOpen()).toBeGreaterThan(0);
      expect((await held.stop()).held.filter(({ cut }) => cut !== undefined)).toEqual([]);
      await applied;
    });
    expect(await count()).toEqual({ web1: near(180), web3: near(20) });

    await setGroups({ green: ['web3', 'web2'] });
    await withoutFailure(() => succeed('apply', '--yes'));
    expect(await count()).toEqual({ web1: near(180), web2: near(10), web3: near(10) });
  });
});

describe('https-quic', () => {
  const recipe = setUpRecipe('https-quic', FOUR);
  const ask = (address) =>
    recipe.ask(`curl -kfs -m 2 'https://${address}/'; echo | socat -t 1 - 'UDP:${address}:443' | grep .`);
  const VIP6 = '[fd77:1::100]';

  it('keeps a client on one server for both protocols, in both families', LONG, async () => {
    for (const host of ['web1', 'web2'])
      await startServer(
        recipe.lab(),
        host,
        'quic',
        `sysctl -q net.ipv4.ip_nonlocal_bind=1 net.ipv6.ip_nonlocal_bind=1
socat UDP4-RECVFROM:443,bind=${VIP},fork SYSTEM:'read _; hostname' &
socat 'UDP6-RECVFROM:443,bind=${VIP6},fork' SYSTEM:'read _; hostname'`,
      );
    await recipe.apply();
    const first = await ask(VIP);
    expect([first, await ask(VIP6)]).toEqual(Array(2).fill(expect.stringMatching(/^web[12]$/)));
    const other = first === 'web1' ? 'web2' : 'web1';
    await recipe.fault(first);
    for (const address of [VIP, VIP6]) await recipe.waitFor(other, () => ask(address));
    await recipe.repair(first);
    await recipe.losePower('lb1', first, () => ask(VIP));
    await recipe.waitFor('web[12]', () => ask(VIP6));
  });
});

describe('mail', () => {
  const recipe = setUpRecipe('mail', FOUR);
  const SESSION = `printf '220 %s\\r\\n' "$(hostname)"
while read -r word _; do case $word in QUIT*) printf '221 bye\\r\\n'; exit ;; *) printf '250 ok\\r\\n' ;; esac; done`;
  const ask = () =>
    recipe.ask(
      `for port in 25 465 587 993; do echo QUIT | socat -t 2 - TCP:${VIP}:$port,connect-timeout=2 | grep -o 'web.' || exit; done`,
    );

  it('keeps a client on one server for all ports', LONG, async () => {
    for (const host of ['web1', 'web2']) {
      await installFile(recipe.lab(), host, '/usr/local/bin/session', SESSION);
      await startServer(
        recipe.lab(),
        host,
        'postfix',
        `for port in 25 465 587 993; do socat TCP-LISTEN:$port,reuseaddr,fork 'EXEC:sh /usr/local/bin/session' & done; wait`,
      );
    }
    await recipe.apply();
    await sh(recipe.lab(), 'client', `${recipe.request} -fs -m 5`);
    const first = await ask();
    expect(first).toMatch(/^web[12]$/);
    await recipe.fault(first);
    const second = await recipe.waitFor(first === 'web1' ? 'web2' : 'web1', ask);
    await recipe.repair(first);
    await recipe.losePower('lb1', second, ask);
  });
});

describe('syslog', () => {
  const recipe = setUpRecipe('syslog', FOUR);

  /** Sends ten messages from one port, and names the servers that have got some. */
  async function ask() {
    const lab = recipe.lab();
    for (const host of ['web1', 'web2']) await sh(lab, host, ': >/run/messages');
    await sh(lab, 'client', `seq 10 | ${recipe.request.replace(/ test$/, '')}`);
    const counts = await Promise.all(
      ['web1', 'web2'].map((host) => sh(lab, host, "grep -ao '<13>' /run/messages | wc -l")),
    );
    return counts.map(Number).join();
  }

  it('spreads the messages of one sender, which the default scheduler would not do', LONG, async () => {
    for (const host of ['web1', 'web2'])
      await startServer(
        recipe.lab(),
        host,
        'rsyslog',
        'socat -u UDP-RECV:514 OPEN:/run/messages,creat,append & socat -u TCP-LISTEN:514,reuseaddr,fork /dev/null',
      );
    await recipe.apply();
    await recipe.waitFor('5,5', ask);
    await recipe.fault();
    await recipe.waitFor('0,10', ask);
    await recipe.repair();
    await recipe.losePower('lb1', '5,5', ask);
    await recipe.edit('topology.yaml', (text) => text.replace(/ *scheduler: wrr\n/, ''));
    expect(await recipe.apply()).toContain('scheduler wlc sends all datagrams to one realserver');
    expect(await ask()).toMatch(/^(10,0|0,10)$/);
  });
});

describe('proxy-pair', () => {
  const recipe = setUpRecipe('proxy-pair', { machines: PAIR });

  it('follows the HAProxy that runs', LONG, async () => {
    for (const host of PAIR) {
      const site = `frontend site\n  bind :80\n  http-request return content-type text/plain string "${host} "\n`;
      const config = `defaults\n  mode http\n  timeout client 60s\n${recipe.settings}${site}`;
      await installFile(recipe.lab(), host, '/etc/haproxy/haproxy.cfg', config);
      await sh(recipe.lab(), host, 'systemctl -q mask --now nginx && systemctl -q enable --now haproxy');
    }
    await recipe.apply();
    expect(await recipe.ask()).toBe('lb1');
    await recipe.fault();
    await recipe.waitFor('lb2');
    await recipe.repair();
    await recipe.losePower('lb2', 'lb1');
  });

  describe('with more clients than the proxy accepts', () => {
    /** Holds 24 connections, and opens a new one for each that ends. Prints how many have ended. */
    const CLIENTS = `let ended = 0;
const open = () => {
  const socket = net.connect(80, '10.77.1.100').on('error', () => {}).resume();
  const timer = setInterval(() => socket.write('GET / HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n'), 500);
  socket.on('close', () => { ended++; clearInterval(timer); setTimeout(open, 100); });
};
for (let count = 0; count < 24; count++) open();
setTimeout(() => { console.log(ended); process.exit(); }, Number(process.argv[1]));`;
    const overload = async (forMs) =>
      Number(await run(recipe.lab(), 'client', [process.execPath, '-e', CLIENTS, `${forMs}`]));
    const countMoves = async () =>
      (await recipe.cli('events', '--since', '1h')).all.split('starting an automatic').length;

    async function limitProxies(health) {
      const site = 'frontend site\n  bind :80\n  http-request return content-type text/plain string ok\n';
      const config = `global\n  maxconn 20\ndefaults\n  mode http\n  timeout client 10s\n${health}${site}`;
      for (const host of ['lb2', 'lb1']) {
        await installFile(recipe.lab(), host, '/etc/haproxy/haproxy.cfg', config);
        await sh(recipe.lab(), host, 'systemctl reload haproxy');
      }
    }

    it('moves nothing', LONG, async () => {
      await limitProxies(recipe.settings);
      const before = await countMoves();
      expect([await overload(40_000), await countMoves()]).toEqual([0, before]);
    });

    it('stops the moves with an alarm if the probe needs a free connection', LONG, async () => {
      await limitProxies('frontend health\n  bind 127.0.0.1:8008\n  monitor-uri /health\n');
      const diagnose = () => recipe.cli('doctor');
      // A restart makes the agents forget the failover of the first test.
      for (const host of PAIR) await sh(recipe.lab(), host, 'systemctl restart lvs-agent');
      await eventually(diagnose, ({ exitCode }) => exitCode === 0, 60_000);
      const [before, load] = [await countMoves(), overload(100_000)];
      const { exitCode } = await eventually(diagnose, ({ all }) => /follows\s+the\s+VIPs/.test(all), 90_000);
      // Each move ends all 24 connections.
      expect([exitCode, (await countMoves()) - before, await load]).toEqual([2, 2, 48]);
    });
  });
});

describe('kubernetes-api', () => {
  const recipe = setUpRecipe('kubernetes-api');
  const MANIFESTS = '/etc/kubernetes/manifests';
  const SERVER = `server {
  listen 6443 ssl;
  ssl_certificate /etc/nginx/lab.crt;
  ssl_certificate_key /etc/nginx/lab.key;
  location = /readyz { return 200 "$hostname\\n"; }
}
`;
  /** Like the kubelet, a path unit runs the server only while its manifest exists. */
  async function startApiServer(host) {
    await installFile(recipe.lab(), host, '/root/kube-apiserver.yaml', SERVER);
    const script = `mkdir -p ${MANIFESTS}
echo 'include ${MANIFESTS}/*;' >/etc/nginx/conf.d/api.conf
systemd-run -q --path-property=PathChanged=${MANIFESTS} systemctl restart nginx
mv /root/kube-apiserver.yaml ${MANIFESTS}`;
    await sh(recipe.lab(), host, script);
  }

  it('applies before a server runs, and also serves the control plane nodes', LONG, async () => {
    expect(await recipe.apply()).toMatch(/warning/);
    await startApiServer('web1');
    // `kubeadm init` reaches its own server through the VIP, and `kubeadm join` reaches another one.
    for (const node of ['web1', 'web2']) await recipe.waitFor('web1', () => recipe.ask(undefined, node));
    await Promise.all(['web2', 'web3'].map(startApiServer));
    await recipe.waitFor('web1,web2,web3');
    await recipe.fault();
    await recipe.waitFor('web2,web3');
    await recipe.repair();
    await recipe.losePower('lb1', 'web1,web2,web3');
  });
});

describe('gateway', () => {
  const recipe = setUpRecipe('gateway', FOUR);

  it('routes through the other director', LONG, async () => {
    await sh(recipe.lab(), 'web2', 'ip route add 10.77.1.21 via 10.77.2.1');
    const ask = () => recipe.ask(undefined, 'web2');
    await recipe.apply();
    expect(await ask()).toBe('web1');
    expect(await sh(recipe.lab(), 'lb1', 'conntrack -L -s 10.77.2.22 2>/dev/null')).toContain('dst=10.77.1.100');
    await recipe.fault();
    await recipe.waitFor('web1', ask);
    await recipe.repair();
    await recipe.losePower('lb2', 'web1', ask);
  });
});

describe('postgres', () => {
  // lb3 is outside the cluster. It runs etcd and the client.
  const recipe = setUpRecipe('postgres', { hasDatabases: true, scaleOut: true });
  const hostname = `-c "select pg_read_file('/proc/sys/kernel/hostname')"`;
  const ask = () =>
    recipe.ask(`PGCONNECT_TIMEOUT=5 /usr/lib/postgresql/15/bin/${recipe.request} -At ${hostname}`, 'lb3');

  it('follows the primary that Patroni promotes', LONG, async () => {
    await startPatroni(recipe.lab(), 'lb3');
    await recipe.apply();
    expect(await ask()).toBe('f,web1');
    const psql = `/usr/lib/postgresql/15/bin/psql -h ${VIP} -U postgres`;
    const session = sh(recipe.lab(), 'lb3', `${psql} -Atc "select 'alive', pg_sleep(25)"`);
    // Both directors must remember a quiet session beyond the first keepalive.
    for (const director of PAIR) {
      const readMinutes = async () =>
        Number.parseInt(await sh(recipe.lab(), director, "ipvsadm -Lnc | awk '/ESTABLISHED/ { print $2 }'"), 10);
      await eventually(readMinutes, (minutes) => minutes > 120, 20_000);
    }
    await hidePatroniApi(recipe.lab(), 'web1');
    expect(await session).toContain('alive');
    await recipe.waitFor('f,web1', ask);
    await recipe.fault();
    const promoted = await recipe.waitFor('f,web[23]', ask);
    await recipe.repair();
    await recipe.losePower('lb1', promoted, ask);
  });
});

/** Repeats a command on lb3 until the returned function is called. */
async function repeat(lab, unit, command) {
  await installFile(lab, 'lb3', `/run/${unit}.sh`, `for n in $(seq 100000); do ${command}; sleep 0.05; done`);
  await sh(lab, 'lb3', `systemd-run --unit ${unit} -p RuntimeMaxSec=900 sh /run/${unit}.sh`);
  return () => sh(lab, 'lb3', `systemctl stop ${unit}`);
}

describe('redis', () => {
  const recipe = setUpRecipe('redis', { hasDatabases: true, scaleOut: true });
  const ask = () => recipe.ask(`timeout 2 ${recipe.request}`, 'lb3');

  it('sends no write to a crashed primary that returns', LONG, async () => {
    const lab = recipe.lab();
    const readRole = async (host) => (await sh(lab, host, 'redis-cli role')).split('\n')[0];
    await startSentinel(lab);
    await recipe.apply();
    expect(await ask()).toBe('OK');
    await sh(lab, 'web1', 'sync');
    await powerOff(lab, 'web1');
    await recipe.waitFor('OK', ask);
    const stop = await repeat(
      lab,
      'writes',
      `redis-cli -h ${VIP} sadd all $n | grep -qx 1 && echo $n >>/run/acknowledged`,
    );
    await powerOn(lab, 'web1');
    await sh(lab, 'web1', 'systemctl start redis-server redis-sentinel');
    expect(await readRole('web1')).toBe('master');
    await eventually(
      () => readRole('web1'),
      (role) => role === 'slave',
      90_000,
    );
    await stop();
    const acknowledged = (await sh(lab, 'lb3', 'cat /run/acknowledged')).match(/\d+/g);
    const stored = new Set((await sh(lab, 'lb3', `redis-cli -h ${VIP} smembers all`)).match(/\d+/g));
    console.log(`redis: ${acknowledged.length} writes were acknowledged`);
    expect(acknowledged.filter((number) => !stored.has(number))).toEqual([]);
    expect((await recipe.cli('events', '--since', '5m')).all).toMatch(/lb1 .*has a second writer: .* also on db1/);

    await eventually(
      () => sh(lab, 'web1', 'redis-cli role'),
      (text) => text.includes('connected'),
      60_000,
    );
    const primary = (await readRole('web2')) === 'master' ? 'web2' : 'web3';
    await recipe.fault(primary);
    await recipe.waitFor('OK', ask);
    await recipe.repair(primary);
    await recipe.losePower('lb1', 'OK', ask);
  });
});

describe('galera', () => {
  const recipe = setUpRecipe('galera', { hasDatabases: true, scaleOut: true });
  const ask = () => recipe.ask(`timeout 10 ${recipe.request}`, 'lb3');
  const toInsert = (isLong) =>
    `insert into app.writes (host, at, is_long) values (@@hostname, unix_timestamp(now(3)), ${isLong});`;

  /** The long session mostly waits for an answer, so it hangs unless the director resets it. */
  async function waitForWriter(host) {
    await recipe.waitFor(host, ask);
    const newest = 'select host from app.writes where is_long order by at desc limit 1';
    await eventually(
      () => sh(recipe.lab(), host, `mariadb -Ne "${newest}" || :`),
      (name) => name.trim() === host,
      60_000,
    );
  }

  it('has one writer through its crash and return, a failover and a drain', { timeout: 1_500_000 }, async () => {
    const lab = recipe.lab();
    const table =
      'create database app; create table app.writes (id serial primary key, host text, at double, is_long bool)';
    await startGalera(lab, `${toLabAddresses(recipe.settings)} ${table}; create user app; grant all on app.* to app`);
    await recipe.apply();
    expect(await ask()).toBe('web1');
    // One client connects for each write. The other keeps its session as long as it can.
    const client = `mariadb -h ${VIP} -u app --connect-timeout 2`;
    const stops = [
      await repeat(lab, 'short', `timeout 10 ${client} -e '${toInsert(false)}'; sleep 2`),
      await repeat(lab, 'long', `yes '${toInsert(true)} do sleep(0.2);' | ${client}; sleep 1`),
    ];
    await eventually(
      () => sh(lab, 'web1', `mariadb -Ne "select count(*) from app.writes"`),
      (count) => Number(count) > 20,
      60_000,
    );
    await powerOff(lab, 'web1');
    await waitForWriter('web2');
    await powerOn(lab, 'web1');
    await recipe.repair();
    await recipe.losePower('lb1', 'web2', ask);
    expect(await recipe.cli('failover', '--to', 'lb1')).toMatchObject({ exitCode: 0 });
    expect(await ask()).toBe('web2');
    // The drained writer works, so only the reset keeps its session from writing.
    expect(await recipe.cli('drain', 'db2', '--wait')).toMatchObject({ exitCode: 0 });
    await waitForWriter('web1');
    expect(await recipe.cli('undrain', 'db2')).toMatchObject({ exitCode: 0 });
    await recipe.fault();
    await waitForWriter('web2');
    await recipe.repair();
    for (const stop of stops) await stop();

    const rows = (await sh(lab, 'web3', 'mariadb -Ne "select host, at from app.writes order by at"'))
      .trim()
      .split('\n');
    const writes = rows.map((row) => row.split('\t'));
    const turns = writes.flatMap(([host], index) => (writes[index - 1]?.[0] === host ? [] : host));
    console.log(`galera: ${writes.length} writes`);
    expect(turns).toEqual(['web1', 'web2', 'web1', 'web2']);
  });
});

describe('dns', () => {
  const recipe = setUpRecipe('dns', FOUR);
  const askBy = (protocol) => recipe.ask(`${recipe.request} TXT +short +tries=1 +timeout=1 ${protocol}`);
  const ask = async () => `${await askBy('+notcp')} ${await askBy('+tcp')}`;

  it('answers from Unbound over UDP and TCP', LONG, async () => {
    for (const host of ['web1', 'web2']) {
      const zone = `local-zone: "." static\n  local-data: 'example.com. TXT "${host}"'`;
      const own = toLabAddresses(recipe.settings).replace('.21', `.2${host.at(-1)}`);
      const config = `${own}  access-control: 10.77.0.0/16 allow\n  ${zone}\n`;
      await installFile(recipe.lab(), host, '/etc/unbound/unbound.conf', config);
      // The stub of systemd-resolved has this address.
      await startServer(recipe.lab(), host, 'stub', 'socat -u UDP-RECV:53,bind=127.0.0.53 /dev/null');
      await sh(recipe.lab(), host, 'systemctl start unbound');
    }
    await recipe.apply();
    expect(await ask()).not.toContain('failed');
    // wlc counts a probe of the other director as open until its end is synced.
    await recipe.waitFor('web1,web2 web1,web2', ask);
    await recipe.fault();
    await recipe.waitFor('web2 web2', ask);
    await recipe.repair();
    await recipe.losePower('lb1', 'web1,web2 web1,web2', ask);
  });
});

describe('cloud-address', () => {
  const recipe = setUpRecipe('cloud-address', { machines: PAIR });
  const CALL = `printf 'Authorization: Bearer %s' "$API_TOKEN" | curl -fsS -H @- http://10.77.1.254:8800`;
  const COMMANDS = {
    'attach-address': `${CALL}/$LVS_DIRECTOR -X PUT`,
    'has-address': `owner=$(${CALL}/) || exit 2; [ "$owner" = "$LVS_DIRECTOR" ]`,
  };

  it('moves the address at the provider', LONG, async () => {
    const program = [process.execPath, join(import.meta.dirname, 'applications/provider-program.ts')];
    const [file, ...args] = [...buildClientPrefix(recipe.lab().namespace), ...program, '10.77.9.100', '8800'];
    const provider = execa(file, args, { env: { API_TOKEN }, reject: false, stderr: 'inherit' });
    onTestFinished(() => void provider.kill());
    for (const host of PAIR)
      for (const [name, text] of Object.entries(COMMANDS))
        await installFile(recipe.lab(), host, `/usr/local/bin/${name}`, `#!/bin/sh\n${text}\n`);
    await recipe.apply();
    expect(await recipe.ask()).toBe('lb1');
    await recipe.fault();
    await recipe.waitFor('lb2');
    await recipe.repair();
    await recipe.losePower('lb2', 'lb1');
  });
});

describe('bgp', () => {
  const recipe = setUpRecipe('bgp', { scaleOut: true });

  it('serves without the BIRD of a director, and without a director', LONG, async () => {
    await recipe.apply();
    await waitForNextHops(recipe.lab(), DIRECTORS);
    expect(await recipe.ask()).toMatch(/^web/);
    await recipe.fault();
    await waitForNextHops(recipe.lab(), ['lb2', 'lb3']);
    await recipe.waitFor(HOSTS.join());
    await recipe.repair();
    await waitForNextHops(recipe.lab(), DIRECTORS);
    await recipe.losePower('lb2', HOSTS.join());
  });
});
