// @module-tag alone
import { beforeAll, describe, expect, it } from 'vitest';
import { runInUml } from './uml/boot.ts';

interface Result {
  readonly kinds: { readonly errors: (string | null)[]; readonly ipvsadm: string[]; readonly read: unknown[] };
  readonly changed: { readonly errors: (string | null)[]; readonly ipvsadm: string[] };
  readonly listed: readonly (readonly [string, boolean])[];
  readonly edited: readonly number[];
  readonly settings: Record<string, unknown>;
  readonly flushed: string[];
  readonly fakeErrors: (string | null)[];
  readonly firewall: unknown;
  readonly speed: Record<string, number>;
}

describe('IPVS on a real kernel, verified with ipvsadm', () => {
  let result: Result;
  beforeAll(async () => {
    result = (await runInUml(new URL('uml/ipvs-program.ts', import.meta.url).pathname, 280_000)) as Result;
  }, 300_000);

  it('creates services and destinations of every kind', () => {
    expect(result.kinds.ipvsadm.toSorted()).toEqual(
      [
        '-A -t 10.0.0.1:80 -s wrr',
        '-a -t 10.0.0.1:80 -r 10.0.0.21:80 -g -w 2',
        '-a -t 10.0.0.1:80 -r 10.0.0.22:8080 -m -w 1',
        '-a -t 10.0.0.1:80 -r 10.0.0.23:80 -i -w 1 --tun-type gue --tun-port 6080 --tun-csum',
        '-A -t 10.0.0.3:80 -s mh',
        '-A -u 10.0.0.1:53 -s rr -o',
        '-A -t [2001:db8::1]:443 -s sh -b sh-fallback,sh-port',
        '-a -t [2001:db8::1]:443 -r [2001:db8::21]:443 -g -w 1',
        '-A -f 5 -s wlc -p 300 -M 255.255.255.0',
        '-a -f 5 -r 10.0.0.21:0 -g -w 0',
        '-A -f 6 -6 -s rr -p 60 -M 64',
      ].toSorted(),
    );
  });

  it('continues after a rejected change, and reports the change and the cause', () => {
    const errors = result.kinds.errors.map((error, index) => [index, error]).filter(([, error]) => error !== null);
    expect(errors).toEqual([
      [
        10,
        'cannot add service tcp 10.0.0.2:80: scheduler nonesuch is not available in the kernel; run: modprobe ip_vs_nonesuch (ENOENT)',
      ],
      [11, 'cannot change destination tcp 10.0.0.9:80 → 10.0.0.21:80: the service does not exist (ESRCH)'],
      [13, 'cannot add service tcp 10.0.0.3:80: it already exists (EEXIST)'],
      [14, 'cannot change service tcp 10.0.0.4:80: the service does not exist (ESRCH)'],
      [15, 'cannot delete service tcp 10.0.0.4:80: the service does not exist (ESRCH)'],
      [16, 'cannot add destination tcp 10.0.0.1:80 → 10.0.0.21:80: it already exists (EEXIST)'],
      [17, 'cannot change destination tcp 10.0.0.1:80 → 10.0.0.99:80: the destination does not exist (ENOENT)'],
      [18, 'cannot delete destination tcp 10.0.0.1:80 → 10.0.0.99:80: the destination does not exist (ENOENT)'],
    ]);
  });

  it('rejects the same changes as the fake', () => {
    expect(result.fakeErrors).toEqual(result.kinds.errors);
  });

  it('finds every service in the /proc listing, and reads a change made by another program', () => {
    expect(result.listed).toHaveLength(6);
    expect(result.listed.filter(([, isThere]) => !isThere)).toEqual([]);
    expect(result.edited).toContain(3);
  });

  it('reads back what it wrote', () => {
    expect(result.kinds.read).toContainEqual(
      expect.objectContaining({
        service: {
          id: { kind: 'mark', mark: 6, family: 6 },
          scheduler: 'rr',
          onePacket: false,
          schedulerFallback: false,
          schedulerPort: false,
          persistence: { timeoutMs: 60_000, prefixLength: 64 },
        },
      }),
    );
    const destinations = (result.kinds.read as { destinations: { destination: unknown }[] }[]).flatMap((entry) =>
      entry.destinations.map(({ destination }) => destination),
    );
    expect(destinations).toContainEqual({
      address: '10.0.0.23',
      port: 80,
      forward: 'tun',
      weight: 1,
      upperThreshold: 0,
      lowerThreshold: 0,
      tunnel: { type: 'gue', port: 6080, checksum: 'full' },
    });
    expect(destinations).toContainEqual({
      address: '2001:db8::21',
      port: 443,
      forward: 'dr',
      weight: 1,
      upperThreshold: 100,
      lowerThreshold: 80,
      tunnel: null,
    });
  });

  it('changes and deletes services and destinations', () => {
    expect(result.changed.errors.filter((error) => error !== null)).toEqual([]);
    expect(result.changed.ipvsadm.toSorted()).toEqual([
      '-A -t 10.0.0.1:80 -s rr -p 60',
      '-a -t 10.0.0.1:80 -r 10.0.0.21:80 -g -w 0',
      '-a -t 10.0.0.1:80 -r 10.0.0.23:80 -i -w 1 --tun-type gue --tun-port 6080 --tun-csum',
    ]);
    expect(result.flushed).toEqual(['']);
  });

  it('sets timeouts and runs both sync daemons', () => {
    expect(result.settings).toMatchObject({
      info: { version: '1.2.1' },
      timeouts: { tcpMs: 600_000, tcpFinMs: 120_000, udpMs: 100_000 },
      ipvsadmTimeouts: ['Timeout (tcp tcpfin udp): 600 120 100'],
      daemons: [
        { role: 'master', interface: 'dummy0', id: 7, maxlen: 64, group: '224.0.0.81', port: 8848, ttl: 1 },
        { role: 'backup', interface: 'dummy0', id: 7, group: '224.0.0.81', port: 8848, ttl: 1 },
      ],
      again: expect.stringContaining('cannot start sync daemon master dev dummy0'),
      stops: [null, null, null],
      left: [],
    });
    expect(result.settings['ipvsadmDaemons']).toContainEqual(
      'master sync daemon (mcast=dummy0, syncid=7, maxlen=64, group=224.0.0.81, port=8848, ttl=1)',
    );
  });

  it('marks packets with iptables-legacy if nf_tables cannot, and keeps foreign rules', () => {
    const other = '-A PREROUTING -p tcp -m tcp --dport 25 -j MARK --set-xmark 0x9/0xffffffff';
    const jump = '-A PREROUTING -j LVS-AGENT';
    const udp = '-A LVS-AGENT -d 10.0.0.1/32 -p udp -j MARK --set-xmark 0x4c560001/0xffffffff';
    const midstream =
      '-A LVS-AGENT -d 10.0.0.1/32 -p tcp -m tcp --dport 80 ! --tcp-flags FIN,SYN,RST,ACK SYN -j MARK --set-xmark 0x4c56ffff/0xffffffff';
    const v6 = '-A LVS-AGENT -d 2001:db8::1/128 -p tcp -m tcp --dport 443 -j MARK --set-xmark 0x6/0xffffffff';
    const tcp = '-A LVS-AGENT -d 10.0.0.1/32 -p tcp -m tcp --dport 80 -j MARK --set-xmark 0x5/0xffffffff';
    expect(result.firewall).toEqual({
      before: [],
      applied: [null, null],
      read: [
        { address: '10.0.0.1', protocol: 'tcp', port: 80, mark: 5 },
        { address: '10.0.0.1', protocol: 'udp', port: 0, mark: 0x4c56_0001 },
        { address: '10.0.0.1', protocol: 'tcp', port: 80, mark: 0x4c56_ffff, midstream: true },
        { address: '2001:db8::1', protocol: 'tcp', port: 443, mark: 6 },
      ],
      holds: true,
      saved: [other, jump, tcp, udp, midstream, jump, v6],
      disturbed: false,
      changed: { error: null, holds: true, saved: [other, jump, udp, midstream, jump, v6] },
      removed: { error: null, read: [], saved: [other] },
    });
  });

  it('programs 1,000 services with 10 destinations each at least ten times as fast as ipvsadm -R', () => {
    const { speed } = result;
    console.log(speed);
    expect(speed).toMatchObject({ failed: 0, services: 1000, destinations: 10_000, savedLines: 11_000 });
    expect((speed['addMs'] ?? Number.POSITIVE_INFINITY) * 10).toBeLessThan(speed['restoreMs'] ?? 0);
  });
});

describe('closed connections', () => {
  it('are expired for the given VIPs within a second, and kept for other VIPs', async () => {
    const program = new URL('uml/closed-program.ts', import.meta.url).pathname;
    const others = { '0A090965': 2 };
    expect(await runInUml(program, 280_000)).toEqual({
      before: { '0A090964': 42, ...others, 'fd77:0000:0000:0000:0000:0000:0000:0100': 2 },
      after: others,
    });
  });
});

describe('a UDP flow with a fixed source port', () => {
  it('stays on a realserver with weight 0, and moves when the realserver is deleted', async () => {
    const program = new URL('uml/udp-program.ts', import.meta.url).pathname;
    expect(await runInUml(program, 280_000)).toEqual({ staysAtWeight0: true, leavesWhenDeleted: true });
  });
});
