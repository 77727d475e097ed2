# Puts new realservers into service. Add them to the topology first. No other host is changed until they are prepared.
#
#   lvsctl play playbooks/add-realserver.yaml -t topology.yaml -e realservers=web3[,web4]
#
# realservers   the realservers, as host names, groups or patterns (required)
# timeout       seconds to wait until their health checks pass on every director (default: 300)
---
- name: Prepare the new realservers
  hosts: "{{ realservers }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: configure sysctls, VIPs and tunnels
      realserver: { phase: prepare }

- name: Add the realservers to the directors
  hosts: directors
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: upload the agent release
      agent:
    - name: apply the configuration
      director:

- name: Finish and verify the new realservers
  hosts: "{{ realservers }}"
  gather_facts: false
  tasks:
    - name: set return routes
      realserver: { phase: finish }
    - name: wait until health checks pass on every director
      wait_healthy: { timeout: "{{ timeout | default(300) }}" }
