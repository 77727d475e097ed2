# Immediately stops new traffic to one service or to all services, by setting every realserver to weight 0 on every director.
# Existing connections continue, and the playbook does not wait for them. New clients are refused or sent to the sorry server.
# To undo it, run the playbook again with -e stop=false. Realservers that were drained earlier stay drained.
#
#   lvsctl play playbooks/emergency-stop.yaml -t topology.yaml [-e service=shop] [-e stop=false]
#
# service   stop only this service (default: all services)
# stop      set to false to undo the emergency stop (default: true)
---
- name: Emergency stop
  hosts: realservers
  gather_facts: false
  tasks:
    - name: drain on all directors
      drain: { services: "{{ service | default(omit) }}", wait: false, force: true, reason: emergency stop }
      when: stop | default(true) | bool
    - name: undo the emergency stop
      undrain: { services: "{{ service | default(omit) }}", force: true, reason: emergency stop }
      when: not (stop | default(true) | bool)
