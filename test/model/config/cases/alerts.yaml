--- # SMTP credentials are incomplete and secrets are sent in plain text
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts:
  smtp: { server: mail, from: a@b, to: [c@d], password: x, tls: none }
  webhook: { url: "http://hook/", headers: { authorization: x } }
#! 4:57: alerts.smtp.password: `password` is set, but `user` is missing (expected both keys, or neither of them)
#! 4:65: warning: alerts.smtp.tls: the SMTP password is sent in plain text (expected a connection encrypted with TLS)
#! 5:19: warning: alerts.webhook.url: the webhook headers are sent in plain text (expected a connection encrypted with TLS)
--- # SMTP credentials lack the other key
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { smtp: { server: mail, from: a@b, to: [c@d], user: x } }
#! 3:61: alerts.smtp.user: `user` is set, but `password` is missing (expected both keys, or neither of them)
--- # malformed email addresses and URLs
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts:
  smtp: { server: "mail:x", from: nobody, to: [] }
  webhook: { url: "ftp://hook/", headers: { "a b": x } }
#! 4:19: alerts.smtp.server: 'mail:x' is not valid here (expected a host, or host:port)
#! 4:35: alerts.smtp.from: 'nobody' is not valid here (expected an email address)
#! 4:47: alerts.smtp.to: the list is empty (expected a list in which each item is an email address)
#! 5:19: alerts.webhook.url: 'ftp://hook/' is not valid here (expected an http or https URL)
#! 5:45: alerts.webhook.headers.a b: 'a b' is not valid here (expected a header name)
--- # invalid SMTP port
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { smtp: { server: "mail:0", from: a@b, to: [c@d] } }
#! 3:27: alerts.smtp.server: 'mail:0' is not valid here (expected a host, or host:port)
--- # webhook URL that cannot be parsed
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { webhook: { url: "http://[hook/" } }
#! 3:27: alerts.webhook.url: invalid URL (expected a URL such as https://alerts.example.com/hook)
