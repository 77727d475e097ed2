/** A sysctl value stays one value in the files and scripts that lvsctl writes. */
import { expect, it } from 'vitest';
import { renderSysctlFile } from '../../../../src/controller/host/desired/build-managed-files.ts';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { parseSysctlConf } from '../../../../src/model/sysctl-conf.ts';

it('writes a value with line breaks on one line', () => {
  const sysctl = 'sysctl: { net.ipv4.tcp_rmem: "4096\\n87380\\r\\n6291456\\n", kernel.domainname: "a  #$\'b" }';
  const { config } = loadTopology(
    `cluster: a\ndirectors: { lb1: { dip: { eth1: 10.0.0.1 }, ${sysctl} } }\nrealservers: { web1: { rip: 10.0.0.2, ${sysctl} } }`,
    't',
  );
  const hosts = buildDesiredHosts(config);
  expect(hosts).toHaveLength(2);
  for (const { sysctls } of hosts) {
    const file = renderSysctlFile(sysctls, {});
    expect(parseSysctlConf(file).map(({ key }) => key)).toEqual(Object.keys(sysctls));
    expect(file).toContain("-net.ipv4.tcp_rmem = 4096 87380 6291456\n-kernel.domainname = a  #$'b\n");
  }
});
