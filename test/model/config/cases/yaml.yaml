--- # an empty file
#! 1:1: the file is empty
--- # only a comment
# nothing
#! 1:1: the file is empty
--- # a list instead of a mapping
- cluster
#! 1:1: a list is not valid here (expected a topology: a mapping with `cluster`, `directors`, `realservers`, `vrrp`, `services` …)
--- # a scalar instead of a mapping
cluster
#! 1:1: 'cluster' is not valid here (expected a topology: a mapping with `cluster`, `directors`, `realservers`, `vrrp`, `services` …)
--- # duplicate key
cluster: a
cluster: b
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 2:1: cluster: duplicate key in this mapping
--- # tab indentation
cluster: a
directors:
	lb1: { dip: { eth1: 10.0.0.1 } }
#! 3:1: a tab is used for indentation; YAML requires spaces
--- # an unclosed bracket
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }
#! 3:1: YAML: Flow map in block collection must be sufficiently indented and end with a }
--- # a list as a key
cluster: a
? [x, y]
: 1
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 2:3: a key in a mapping must be a plain name, not a list or another mapping
--- # an empty key
cluster: a
~: 1
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 2:1: a key in a mapping must be a plain name, not a list or another mapping
--- # an unknown anchor
cluster: *name
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 1:10: cluster: the anchor of this alias is not defined earlier in this file; if the value starts with *, put it in quotes
--- # an anchor defined after its alias
cluster: *name
directors: { lb1: { dip: { &name eth1: 10.0.0.1 } } }
#! 1:10: cluster: the anchor of this alias is not defined earlier in this file; if the value starts with *, put it in quotes
--- # a redefined anchor
cluster: a
directors: { lb1: { dip: { eth1: &a 10.0.0.1 } } }
realservers: { lb1: { rip: *a, weight: &a 7 }, web2: { rip: 10.0.0.3, weight: *a } }
--- # an anchor that refers to itself
cluster: a
directors: &d { lb1: *d }
#! 2:22: directors.lb1.lb1: the anchor &d refers to itself
--- # an unsupported tag
cluster: !secret a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 1:10: YAML: unsupported tag; if the value starts with !, put it in quotes
--- # a binary value
cluster: !!binary aGVsbG8=
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 1:19: cluster: unsupported value type; use a string, number or boolean
--- # anchors and merge keys are valid
cluster: a
directors: { lb1: &lb { dip: { eth1: 10.0.0.1 } } }
realservers:
  web1: &web { rip: 10.0.0.2, weight: 5 }
  web2: { <<: *web, rip: 10.0.0.3 }
--- # an error in an aliased value is reported at the anchor
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
realservers:
  web1: &web { rip: 10.0.0.2, wait: 5 }
  web2: { <<: *web, rip: 10.0.0.3 }
#! 4:31: realservers.web1.wait: unknown key 'wait' (expected one of rip, weight, gateway, masquerade, managed, retry_refused, self_drain, ssh, sysctl)
#! 4:31: realservers.web2.wait: unknown key 'wait' (expected one of rip, weight, gateway, masquerade, managed, retry_refused, self_drain, ssh, sysctl)
--- # a merge key whose value is not a mapping
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
realservers:
  web1: { <<: 5, rip: 10.0.0.2 }
#! 4:15: realservers.web1: the value of a merge key (<<) must be a mapping or a list of mappings
