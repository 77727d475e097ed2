# Takes one service, or all, off the air at once: every realserver gets weight 0 at every director. What is connected stays
# connected; new clients are refused, or get the sorry server. Nothing is waited for. Back: -e stop=false; who was drained
# before stays so.
#
#   lvsctl play playbooks/emergency-stop.yaml -t topology.yaml [-e service=shop] [-e stop=false]
#
# service   only this one (all)
# stop      false takes it back (true)
---
- name: Nothing new is let in
  hosts: realservers
  gather_facts: false
  tasks:
    - name: drain everywhere
      drain: { services: "{{ service | default(omit) }}", wait: false, force: true, reason: emergency stop }
      when: stop | default(true) | bool
    - name: take it back
      undrain: { services: "{{ service | default(omit) }}", reason: emergency stop }
      when: not (stop | default(true) | bool)
