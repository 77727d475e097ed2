--- # a file without anything in it
#! 1:1: the file is empty
--- # a comment only
# nothing
#! 1:1: the file is empty
--- # a list instead of a mapping
- cluster
#! 1:1: a list does not fit here (expected a topology: a mapping with `cluster`, `directors`, `realservers`, `vrrp`, `services` …)
--- # a word
cluster
#! 1:1: 'cluster' does not fit here (expected a topology: a mapping with `cluster`, `directors`, `realservers`, `vrrp`, `services` …)
--- # a key twice
cluster: a
cluster: b
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 2:1: cluster: this key stands twice in one mapping
--- # a tab
cluster: a
directors:
	lb1: { dip: { eth1: 10.0.0.1 } }
#! 3:1: a tab is used for indentation: YAML wants spaces
--- # an unclosed bracket
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 }
#! 3:1: YAML: Flow map in block collection must be sufficiently indented and end with a }
--- # a key that is a list
cluster: a
? [x, y]
: 1
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 2:3: a key must be a plain name
--- # a key that is nothing
cluster: a
~: 1
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 2:1: a key must be a plain name
--- # an unknown anchor
cluster: *name
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 1:10: cluster: no anchor &name stands before this alias
--- # an anchor further down
cluster: *name
directors: { lb1: { dip: { &name eth1: 10.0.0.1 } } }
#! 1:10: cluster: no anchor &name stands before this alias
--- # an anchor given twice
cluster: a
directors: { lb1: { dip: { eth1: &a 10.0.0.1 } } }
realservers: { web1: { rip: *a, weight: &a 7 }, web2: { rip: 10.0.0.3, weight: *a } }
--- # an anchor that holds itself
cluster: a
directors: &d { lb1: *d }
#! 2:22: directors.lb1.lb1: the anchor &d holds itself
--- # a tag that nothing takes
cluster: !secret a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 1:10: YAML: Unresolved tag: !secret
--- # binary
cluster: !!binary aGVsbG8=
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
#! 1:19: cluster: a value of a kind that no key takes
--- # anchors and merge keys are fine
cluster: a
directors: { lb1: &lb { dip: { eth1: 10.0.0.1 } } }
realservers:
  web1: &web { rip: 10.0.0.2, weight: 5 }
  web2: { <<: *web, rip: 10.0.0.3 }
--- # an error behind an alias stands where it was written
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
realservers:
  web1: &web { rip: 10.0.0.2, wait: 5 }
  web2: { <<: *web, rip: 10.0.0.3 }
#! 4:31: realservers.web1.wait: unknown key 'wait' (expected one of rip, weight, gateway, ssh, sysctl)
#! 4:31: realservers.web2.wait: unknown key 'wait' (expected one of rip, weight, gateway, ssh, sysctl)
--- # a merge key that is no mapping
cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
realservers:
  web1: { <<: 5, rip: 10.0.0.2 }
#! 4:15: realservers.web1: a merge key takes a mapping or a list of mappings
