# Updates the packages of the realservers without a client noticing: drained until empty, updated, rebooted where a new kernel or
# library wants it, back when every director's checks have passed. One that fails stays drained, and nothing further is begun.
# One that somebody has drained before is updated, and stays drained.
#
#   lvsctl play playbooks/rolling-maintenance.yaml -t topology.yaml [--limit web1] [-e reboot=always]
#
# batch     how many at a time: 1, or a share such as 25% (1)
# update    the command that updates (apt-get, dnf, zypper or apk, whichever is there)
# reboot    needed, always, never (needed)
# timeout   seconds until a realserver is well again (600)
---
- name: One after another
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
    - name: is a reboot needed
      command:
        argv: [sh, -c, "{{ needs_reboot }}"]
      register: wish
      changed_when: false
      failed_when: false
      check_mode: false
    - name: reboot
      reboot: { reboot_timeout: "{{ timeout }}" }
      when: reboot == 'always' or (reboot == 'needed' and wish.rc == 0)
    - name: checks at every director
      wait_healthy: { timeout: "{{ timeout }}" }
    - name: undrain
      undrain: { reason: rolling maintenance }
