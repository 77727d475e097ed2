# Updates the packages on the directors, one at a time, without interrupting clients. Each director first hands its MASTER roles
# to another director (make before break). It is then updated and rebooted if needed, and the playbook waits until it is ready to
# serve again. At the end, each role moves back to the director that the topology prefers.
#
#   lvsctl play playbooks/failover-and-patch-directors.yaml -t topology.yaml [-e reboot=always]
#
# update    the update command (default: uses apt-get, dnf, zypper or apk, whichever is installed)
# reboot    when to reboot: needed, always or never (default: needed)
# timeout   seconds to wait until a director is ready again (default: 600)
---
- name: Update directors one at a time
  hosts: directors
  gather_facts: false
  become: true
  serial: 1
  max_fail_percentage: 0
  vars:
    update: >-
      if command -v apt-get; then apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -q -y upgrade;
      elif command -v dnf; then dnf -y upgrade;
      elif command -v zypper; then zypper -n update;
      else apk upgrade; fi
    needs_reboot: "[ -e /run/reboot-required ] || { command -v needs-restarting >/dev/null && ! needs-restarting -r >/dev/null; }"
    reboot: needed
    timeout: 600
  tasks:
    - name: wait until the directors are healthy
      wait_healthy: { timeout: 60 }
    - name: fail over to another director
      failover:
    - name: update packages
      command:
        argv: [sh, -c, "{{ update }}"]
    - name: check whether a reboot is needed
      command:
        argv: [sh, -c, "{{ needs_reboot }}"]
      register: wish
      changed_when: false
      failed_when: false
      check_mode: false
    - name: reboot
      reboot: { reboot_timeout: "{{ timeout }}" }
      when: reboot == 'always' or (reboot == 'needed' and wish.rc == 0)
    - name: wait until the director is healthy again
      wait_healthy: { timeout: "{{ timeout }}" }

- name: Move MASTER roles back to the preferred directors
  hosts: directors
  gather_facts: false
  tasks:
    - name: failover --back
      failover: { back: true }
      run_once: true
