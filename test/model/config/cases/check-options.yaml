--- # TCP check options that have no effect or are ambiguous
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  a: { listen: 10.0.0.9:81, mode: dr, checks: [{ tcp: true, send: PING }] }
  b: { listen: 10.0.0.9:82, mode: dr, checks: [{ tcp: true, sni: a.de, verify: false }] }
  c: { listen: 10.0.0.9:83, mode: dr, checks: [{ tcp: true, send: "AUTH ${env:A}", expect: OK }] }
  d: { listen: 10.0.0.9:84, mode: dr, checks: [{ tcp: true, send: { hex: "00" }, expect: OK }] }
  e: { listen: 10.0.0.9:85, mode: dr, checks: [{ tcp: true, tls: true, client_certificate: { cert: a.pem } }] }
  f: { listen: 10.0.0.9:86, mode: dr, checks: [{ udp: a, expect: b, require_reply: false }] }
#! 5:67: services.a.checks[0].send: `send` requires `expect`: otherwise the check passes whatever the realserver replies (expected `expect: REPLY`, where REPLY is a part of the expected reply)
#! 6:66: services.b.checks[0].sni: `sni` has no effect in a TCP check without TLS (expected `tls: true` in the check)
#! 6:80: services.b.checks[0].verify: `verify` has no effect in a TCP check without TLS (expected `tls: true` in the check)
#! 7:67: services.c.checks[0].send: the text contains ${, but is not one whole secret reference (env, file or cmd) (expected a list in which the reference is an item of its own: ["AUTH ", "${env:NAME}", "\r\n"])
#! 8:90: services.d.checks[0].expect: 'OK' is not valid here (expected up to 1000 bytes as pairs of hexadecimal digits, or { hex: … }; for example, `expect: "32"`)
#! 9:72: services.e.checks[0].client_certificate.key: required key 'key' is missing (expected an absolute path)
#! 9:100: services.e.checks[0].client_certificate.cert: 'a.pem' is not valid here (expected an absolute path)
#! 10:48: services.f.checks[0]: `require_reply: false` contradicts `expect`, which requires a reply (expected only one of these keys)
--- # checks that no reply can satisfy
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }, vips: [10.0.0.9] } }
realservers: { web1: { rip: 10.0.0.2 } }
services:
  a: { listen: 10.0.0.9:81, mode: dr, checks: [{ http: /, method: HEAD, not_body: x }] }
  b: { listen: 10.0.0.9:82/udp, mode: dr, checks: [{ udp: a, expect: abc, max_reply_length: 2 }] }
  c: { listen: 10.0.0.9:83/udp, mode: dr, checks: [{ udp: a, min_reply_length: 3, max_reply_length: 2 }] }
  valid: { listen: 10.0.0.9:84/udp, mode: dr, checks: [{ udp: a, require_reply: true, via: vip }] }
#! 5:48: services.a.checks[0]: `not_body` cannot be checked, because the response to a HEAD request has no body (expected method: GET)
#! 6:52: services.b.checks[0]: the check can never pass, because `expect` requires a reply of at least 3 bytes (expected a `max_reply_length` of at least 3)
#! 7:52: services.c.checks[0]: the check can never pass, because `min_reply_length` requires a reply of at least 3 bytes (expected a `max_reply_length` of at least 3)
