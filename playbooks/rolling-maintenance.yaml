# Updates the packages on the realservers without interrupting clients. Each realserver is drained until it has no connections,
# updated, rebooted if a new kernel or library requires it, and undrained once its health checks pass on every director.
# If a realserver fails, it stays drained and the playbook stops.
# A realserver that was already drained for another reason is updated and stays drained.
#
#   lvsctl play playbooks/rolling-maintenance.yaml -t topology.yaml [--limit web1] [-e reboot=always]
#
# batch     how many realservers to update at a time: a number, or a percentage such as 25% (default: 1)
# update    the update command (default: uses apt-get, dnf, zypper or apk, whichever is installed)
# reboot    when to reboot: needed, always or never (default: needed)
# timeout   seconds to wait until a realserver is healthy again (default: 600)
---
- name: Update realservers in batches
  hosts: realservers:!directors
  gather_facts: false
  become: true
  serial: "{{ batch }}"
  max_fail_percentage: 0
  vars:
    batch: 1
    update: >-
      if command -v apt-get; then apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -q -y upgrade;
      elif command -v dnf; then dnf -y upgrade;
      elif command -v zypper; then zypper -n update;
      else apk upgrade; fi
    needs_reboot: >-
      [ -e /run/reboot-required ] || [ -e /var/run/reboot-required ] ||
      { command -v needs-restarting >/dev/null && ! needs-restarting -r >/dev/null; }
    reboot: needed
    timeout: 600
  tasks:
    - name: drain
      drain: { reason: rolling maintenance }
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
    - name: wait until health checks pass on every director
      wait_healthy: { timeout: "{{ timeout }}" }
    - name: undrain
      undrain: { reason: rolling maintenance }
