/** Imports and exports the options of HTTP_GET, SSL_GET and UDP_CHECK. */
import { describe, expect, it } from 'vitest';
import { exportKeepalived } from '../../../../src/controller/convert/keepalived/export/export-keepalived.ts';
import { importKeepalived } from '../../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { compileBodyPattern } from '../../../../src/model/config/checks/http.ts';

const buildConf = (checker: string): string => `
vrrp_instance front {
  interface eth0
  virtual_router_id 51
  unicast_src_ip 192.0.2.11
  virtual_ipaddress {
    192.0.2.100/24
  }
}
virtual_server 192.0.2.100 80 {
  lvs_method DR
  protocol TCP
  real_server 192.0.2.21 80 {
    ${checker}
  }
}
`;

function importText(text: string) {
  const files = [{ director: 'lb1', file: { name: 'keepalived.conf', text } }];
  const { topology, notes } = importKeepalived({
    files,
    include: () => [],
    addresses: [],
    names: new Map(),
    cluster: 'c',
  });
  const lost = notes.filter(({ kind }) => kind === 'lost').map(({ why }) => why);
  return {
    ...topology,
    lost,
    notes: notes.map(({ why }) => why),
    check: topology.config?.services[0].realservers[0].checks[0],
  };
}

/** Returns the imported check, after confirming that nothing is lost and that an export gives the same check. */
function importAndExport(text: string) {
  const { config, check, lost } = importText(text);
  expect(lost).toEqual([]);
  const exported = exportKeepalived(config, 'shown').files[0].text;
  expect(importText(exported.replace('virtual_router_id', 'unicast_src_ip 192.0.2.11\n$&')).check).toEqual(check);
  return check;
}

const withUrl = (lines: string): string => buildConf(`HTTP_GET {\nurl {\npath /\n${lines}\n}\n}`);

describe('a regex', () => {
  it('becomes `not_body` with regex_no_match', () => {
    expect(importAndExport(withUrl('regex FAILED\nregex_no_match'))).toMatchObject({ body: null, notBody: 'FAILED' });
  });

  it.each([
    [String.raw`regex "(?:^|\\r\\n\\r\\n)up"`, 'up', 'not up'],
    ['regex "^OK$"\nregex_options multiline caseless', 'a\nok\nb', 'a ok'],
    ['regex "(?i)ok[$]"', 'OK$', 'OK'],
    ['regex "a.b"\nregex_options dotall', 'a\nb', 'ab'],
    ['regex "^[[:digit:]]+[]]"', '12]', 'd]'],
    [String.raw`regex "\\Aup\\:\\h1"`, 'up: 1', 'Aup:h1'],
  ])('keeps the meaning of %j', (lines, matching, other) => {
    const pattern = compileBodyPattern(importAndExport(withUrl(lines)).body);
    expect([pattern.test(matching), pattern.test(other)]).toEqual([true, false]);
  });

  it('is not exported with an end anchor, because the check would always fail', () => {
    const { files, untold } = exportKeepalived(importText(withUrl('regex "up$"')).config, 'shown');
    expect(files[0].text).not.toContain('regex');
    expect(untold).toContainEqual(expect.objectContaining({ why: expect.stringContaining('body is not exported') }));
  });

  it('gets a note if it also matches the status line', () => {
    expect(importText(withUrl('regex OK')).notes).toContainEqual(expect.stringContaining('in the status line'));
  });

  it.each([
    [String.raw`regex "\\Qa.b\\E"`, '\\Q'],
    ['regex "up$"', 'an anchor never matches at the end'],
    ['regex "a b"\nregex_options extended', 'extended'],
  ])('reports %j as lost', (lines, named) => {
    expect(importText(withUrl(lines)).lost).toEqual([expect.stringContaining(named)]);
  });
});

it.each([
  ['payload 1 02 a0b', { sendHex: '0102a00b', expectHex: null }],
  ['', { sendHex: Buffer.from('keepalived check - keepalived ch').toString('hex') }],
  ['payload 01\nrequire_reply\nmin_reply_length 9', { expectHex: null, requireReply: true }],
  ['payload 01\nrequire_reply XX 8X', { expectHex: 'xx8x', maxReplyLength: 255 }],
  [
    'payload 01\nrequire_reply 02\nmin_reply_length 3\nmax_reply_length 900',
    { minReplyLength: 3, maxReplyLength: 900 },
  ],
])('imports a UDP_CHECK with %j', (lines, expected) => {
  expect(importAndExport(buildConf(`UDP_CHECK {\n${lines}\n}`))).toMatchObject(expected);
});

it.each([
  ['require_reply 02\nmax_reply_length 0', 'at least 1 byte, but the maximum length is 0'],
  ['require_reply 02 03 04\nmax_reply_length 2', 'at least 3 bytes, but the maximum length is 2'],
  ['require_reply 02\nmin_reply_length 9\nmax_reply_length 8', 'at least 9 bytes, but the maximum length is 8'],
  ['require_reply 02\nmin_reply_length 300', 'at least 300 bytes, but the maximum length is 255'],
  ['require_reply 02\nmin_reply_length 65535\nmax_reply_length 65535', 'so the topology has 65527'],
])('imports a UDP_CHECK that no reply can pass as a valid check, and reports the loss: %j', (lines, loss) => {
  const { check, lost } = importText(buildConf(`UDP_CHECK {\n${lines}\n}`));
  expect(check.maxReplyLength).toBeUndefined();
  expect(lost).toEqual([expect.stringContaining(loss)]);
});

it('imports sni_name', () => {
  expect(importText(buildConf('SSL_GET {\nsni_name a.example\nurl {\npath /\n}\n}')).check.sni).toBe('a.example');
});

describe('the SSL block', () => {
  const withSsl = (lines: string): string => `SSL {\n${lines}\n}\n${buildConf('SSL_GET {\nurl {\npath /\n}\n}')}`;

  it('applies to every HTTPS check', () => {
    expect(importAndExport(withSsl('ca /ca.pem\ncertificate /a.pem\nkey /a.key'))).toMatchObject({
      verify: false,
      ca: '/ca.pem',
      clientCertificate: { cert: '/a.pem', key: '/a.key' },
    });
  });

  it('has its password replaced by a reference', () => {
    const { text, check } = importText(withSsl('certificate /a.pem\nkey /a.key\npassword s3cr'));
    expect(text).not.toContain('s3cr');
    expect(check.clientCertificate.password).toEqual({ source: 'env', value: 'CHECK_KEY_PASSWORD' });
  });
});
