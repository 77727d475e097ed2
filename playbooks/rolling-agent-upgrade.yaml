# Upgrades every director to the lvs-agent release that comes with this lvsctl, BACKUP before MASTER, and verifies each one.
# No connection is dropped and no failover happens: the new agent takes over the existing VIPs and IPVS table.
#
#   lvsctl play playbooks/rolling-agent-upgrade.yaml -t topology.yaml [--check]
#
# timeout   seconds to wait until all directors are ready again (default: 300)
# min_healthy
#           seconds for which the directors must then stay healthy (default: 30)
---
- name: Update directors, BACKUP before MASTER
  hosts: directors
  gather_facts: false
  tasks:
    - name: upload the agent release
      agent:
    - name: activate the agent release
      director:
    - name: wait until the directors are healthy
      wait_healthy: { timeout: "{{ timeout | default(300) }}", watch: true, min_healthy: "{{ min_healthy | default(omit) }}" }
