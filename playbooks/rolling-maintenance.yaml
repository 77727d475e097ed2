# Updates the packages on the realservers without interrupting clients. Each realserver is drained until it has no connections,
# updated, rebooted if a new kernel or library requires it, and undrained once its health checks pass on every director.
# If a realserver fails, it stays drained and the playbook stops. One that fails after its return is drained again.
# A realserver that was already drained for another reason is updated and stays drained.
#
#   lvsctl play playbooks/rolling-maintenance.yaml -t topology.yaml [--limit web1] [-e reboot=always]
#
# batch     how many realservers to update at a time: a number, or a percentage such as 25% (default: 1)
# update    a command to run instead of the upgrade of all packages
# reboot    when to reboot: needed, always or never (default: needed); no and false also mean never
#           A reboot is needed if a newer kernel is installed than runs, or if the package manager asks for one.
# needs_reboot
#           a command that replaces this test, and exits with 0 if a reboot is needed
#           Without it, the playbook fails if a host does not boot its newest kernel.
# timeout   seconds to wait until a realserver is healthy again (default: 600)
# min_healthy
#           seconds that each batch must serve before the playbook goes on (default: 30 for the first, then 0)
---
- name: Update realservers in batches
  hosts: realservers:!directors
  gather_facts: false
  become: true
  serial: "{{ batch }}"
  max_fail_percentage: 0
  vars:
    batch: 1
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
    - name: drain
      drain: { reason: rolling maintenance }
    - import_tasks: tasks/patch.yaml
    - name: wait until health checks pass on every director
      wait_healthy: { timeout: "{{ timeout }}" }
    - name: undrain
      undrain: { reason: rolling maintenance }
    - name: watch the realserver until the playbook ends
      wait_healthy: { timeout: "{{ timeout }}", watch: true, min_healthy: "{{ min_healthy | default(omit) }}" }
