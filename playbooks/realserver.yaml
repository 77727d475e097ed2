# Runs the realserver phase of an apply: it configures sysctls, VIPs on lo and tunnels. It removes nothing. site.yaml removes
# obsolete configuration later, when no director sends traffic to it any more.
#
#   lvsctl play playbooks/realserver.yaml -t topology.yaml [--limit web3] [--check]
---
- name: Prepare realservers
  hosts: realservers:!directors
  gather_facts: false
  tasks:
    - name: configure sysctls, VIPs and tunnels
      realserver: { phase: prepare }
