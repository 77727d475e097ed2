# What `lvsctl apply` does, in the same order: realservers get ready, directors follow one at a time and are verified, and only
# then do realservers lose what they no longer need. Copy it to put steps of your own in between.
#
#   lvsctl play playbooks/site.yaml -t topology.yaml [--check]
#
# allow_removals   how many services may go or lose their last realserver, as --allow-removals of apply (0)
---
- name: Realservers get ready
  hosts: realservers:!directors
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: sysctls, VIPs and tunnels
      realserver: { phase: prepare }

- name: Directors, BACKUP before MASTER
  hosts: directors
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: release of the agent
      agent:
    - name: configuration
      director: { allow_removals: "{{ allow_removals | default(0) }}" }

- name: Realservers let go
  hosts: realservers:!directors
  gather_facts: false
  tasks:
    - name: return routes, and what is no longer needed
      realserver: { phase: finish }
