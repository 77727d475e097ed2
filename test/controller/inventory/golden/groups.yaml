# The expected result comes from Ansible: ansible-inventory -i groups.yaml --list > groups.json
all:
  vars: { a: all, b: all, c: all, d: all, e: all }
  hosts:
    alone:
    web01: { e: host }
  children:
    zeta:
      vars: { b: zeta, c: zeta, d: zeta, e: zeta }
      children:
        inner:
          hosts:
            "web[01:03]":
            "db[a:c].example.com": { port: 5432 }
            "n[0:10:5]":
          vars: { c: inner, d: inner, e: inner }
    alpha:
      vars: { b: alpha, d: alpha }
      hosts: { web02: { d: host }, web03: }
other:
  children: { alpha: }
  vars: { b: other, x: [1, { y: true }] }
