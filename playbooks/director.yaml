# Runs the director phase of an apply: it installs the agent release and its configuration on one director at a time, and verifies
# each one. Prepare the realservers first with realserver.yaml.
#
#   lvsctl play playbooks/director.yaml -t topology.yaml [--check]
#
# allow_removals   how many services may be removed or lose their last realserver, like apply --allow-removals (default: 0)
---
- name: Update directors, BACKUP before MASTER
  hosts: directors
  gather_facts: false
  tasks:
    - name: upload the agent release
      agent:
    - name: apply the configuration
      director: { allow_removals: "{{ allow_removals | default(0) }}" }
