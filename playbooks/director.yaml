# The directors' part of an apply: release and configuration of the agent, one director at a time, each verified. Realservers are
# to be ready for it (realserver.yaml).
#
#   lvsctl play playbooks/director.yaml -t topology.yaml [--check]
#
# allow_removals   how many services may go or lose their last realserver, as --allow-removals of apply (0)
---
- name: Directors, BACKUP before MASTER
  hosts: directors
  gather_facts: false
  tasks:
    - name: release of the agent
      agent:
    - name: configuration
      director: { allow_removals: "{{ allow_removals | default(0) }}" }
