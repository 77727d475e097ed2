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
#! 5:19: alerts.webhook.url: invalid URL (expected a URL such as https://alerts.example.com/hook)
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
--- # a URL in place of the webhook settings is not quoted
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { webhook: "https://hook/t0ken" }
#! 3:20: alerts.webhook: the value is not valid here (expected { url, format, headers, proxy }; for example, `webhook: { url: "https://alerts.example.com/hook" }`)
--- # keys of another format
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts:
  webhook:
    url: "${env:HOOK}"
    format: pagerduty
    signing_secret: s3cret
    keyword: LVS
#! 6:13: alerts.webhook.format: `format: pagerduty` needs `routing_key` (expected the integration key of the PagerDuty service in `routing_key`)
#! 7:21: alerts.webhook.signing_secret: `signing_secret` has no effect with `format: pagerduty` (expected `format: dingtalk`, or no `signing_secret`)
#! 8:14: alerts.webhook.keyword: `keyword` has no effect with `format: pagerduty` (expected `format: dingtalk`, or no `keyword`)
--- # a proxy with a slash in its password
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { webhook: { url: "https://hook/", proxy: "http://ann:12/34@proxy:3128" } }
#! 3:51: alerts.webhook.proxy: invalid proxy URL (expected a URL without a path, such as http://user:password@proxy.example.com:3128, with special characters in the password percent-encoded)
--- # a misspelt format
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { webhook: { url: "https://hook/", format: pagerdutty, routing_key: x } }
#! 3:52: alerts.webhook.format: 'pagerdutty' is not valid here (expected one of json, slack, mattermost, teams, dingtalk, pagerduty; did you mean 'pagerduty'?)
--- # a chat service without a format
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
alerts: { webhook: { url: "https://hooks.slack.com/services/t0ken" } }
#! 3:27: warning: alerts.webhook.url: hooks.slack.com usually rejects the default request body (expected `format: slack`)
