# Updates the packages on the directors, one at a time, without interrupting clients. Each director first hands its MASTER roles
# to another director (make before break). It is then updated and rebooted if needed, and the playbook waits until it is ready to
# serve again. At the end, each role moves back to the director that the topology prefers. If a finished director fails,
# the playbook stops.
#
#   lvsctl play playbooks/failover-and-patch-directors.yaml -t topology.yaml [-e reboot=always]
#
# update    a command to run instead of the upgrade of all packages
# reboot    when to reboot: needed, always or never (default: needed); no and false also mean never
#           A reboot is needed if a newer kernel is installed than runs, or if the package manager asks for one.
# needs_reboot
#           a command that replaces this test, and exits with 0 if a reboot is needed
#           Without it, the playbook fails if a host does not boot its newest kernel.
# timeout   seconds to wait until a director is ready again (default: 600)
# min_healthy
#           seconds that each director must serve before the playbook goes on (default: 30 for the first, then 0)
---
- name: Update directors one at a time
  hosts: directors
  gather_facts: false
  become: true
  serial: 1
  max_fail_percentage: 0
  vars:
    update: null
    needs_reboot: null
    reboot: needed
    timeout: 600
  tasks:
    - name: check the variables
      assert:
        that: reboot in ['needed', 'always'] or not reboot or reboot | lower in ['never', 'no', 'n', 'false', 'off', 'none', '0']
        fail_msg: reboot must be needed, always or never
        quiet: true
    - name: wait until the directors are healthy
      wait_healthy: { timeout: 60 }
    - name: fail over to another director
      failover:
    - import_tasks: tasks/patch.yaml
    - name: wait until the director is healthy again, and watch it
      wait_healthy: { timeout: "{{ timeout }}", watch: true, min_healthy: "{{ min_healthy | default(omit) }}" }

- name: Move MASTER roles back to the preferred directors
  hosts: directors
  gather_facts: false
  tasks:
    - name: failover --back
      failover: { back: true }
      run_once: true
