# Removes realservers permanently without dropping connections. It drains them, waits until their connections have ended, and
# undoes everything that lvsctl configured on them. Afterwards, remove them from the topology and run `lvsctl apply` (or
# site.yaml) to update the directors.
#
#   lvsctl play playbooks/remove-realserver.yaml -t topology.yaml -e realservers=web3
#
# realservers   the realservers, as host names, groups or patterns (required)
# timeout       seconds to wait for connections to end (default: drain.timeout of their services)
# gone          set to true if the machines no longer exist, to skip the cleanup on them (default: false)
---
- name: Remove realservers
  hosts: "{{ realservers }}"
  gather_facts: false
  tasks:
    - name: drain
      drain: { reason: removed, timeout: "{{ timeout | default(omit) }}" }
    - name: remove the VIPs, sysctls, tunnels and routes of lvsctl
      realserver: { phase: remove }
      when: not (gone | default(false) | bool)
    - name: show the next step
      debug:
        msg: "{{ inventory_hostname }} is still drained. Remove it from the topology, then run: lvsctl apply"
