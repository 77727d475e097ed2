--- # half a login, and secrets in clear
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts:
  smtp: { server: mail, from: a@b, to: [c@d], password: x, tls: none }
  webhook: { url: "http://hook/", headers: { authorization: x } }
#! 4:57: alerts.smtp.password: `password` without `user` is no login (expected both, or neither)
#! 4:65: warning: alerts.smtp.tls: the password goes over the network in clear (expected what is encrypted on its way)
#! 5:19: warning: alerts.webhook.url: the headers go over the network in clear (expected what is encrypted on its way)
--- # the other half
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { smtp: { server: mail, from: a@b, to: [c@d], user: x } }
#! 3:61: alerts.smtp.user: `user` without `password` is no login (expected both, or neither)
--- # addresses and URLs of the wrong form
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts:
  smtp: { server: "mail:x", from: nobody, to: [] }
  webhook: { url: "ftp://hook/", headers: { "a b": x } }
#! 4:19: alerts.smtp.server: 'mail:x' does not fit here (expected a host, or host:port)
#! 4:35: alerts.smtp.from: 'nobody' does not fit here (expected a mail address)
#! 4:47: alerts.smtp.to: the list is empty (expected a list of a mail address)
#! 5:19: alerts.webhook.url: 'ftp://hook/' does not fit here (expected an http or https URL)
#! 5:45: alerts.webhook.headers.a b: 'a b' does not fit here (expected a header name)
--- # a port that is none
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { smtp: { server: "mail:0", from: a@b, to: [c@d] } }
#! 3:27: alerts.smtp.server: 'mail:0' does not fit here (expected a host, or host:port)
--- # a URL that leads nowhere
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { webhook: { url: "http://[hook/" } }
#! 3:27: alerts.webhook.url: this is no URL (expected such as https://alerts.example.com/hook)
