# Does the same as `lvsctl apply`, in the same order: it prepares the realservers, configures and verifies the directors one at a
# time, and then removes obsolete configuration from the realservers. Copy this file to add your own steps between the phases.
#
#   lvsctl play playbooks/site.yaml -t topology.yaml [--check]
#
# allow_removals   how many services may be removed or lose their last realserver, like apply --allow-removals (default: 0)
---
- name: Prepare realservers
  hosts: realservers:!directors
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: configure sysctls, VIPs and tunnels
      realserver: { phase: prepare }

- name: Update directors, BACKUP before MASTER
  hosts: directors
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: upload the agent release
      agent:
    - name: apply the configuration
      director: { allow_removals: "{{ allow_removals | default(0) }}" }

- name: Finish realservers
  hosts: realservers:!directors
  gather_facts: false
  tasks:
    - name: set return routes and remove obsolete configuration
      realserver: { phase: finish }
