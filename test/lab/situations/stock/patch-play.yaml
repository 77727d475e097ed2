- hosts: web1
  gather_facts: false
  vars: { update: 'true', needs_reboot: null, reboot: needed, timeout: 600 }
  tasks:
    - import_tasks: ../../../../playbooks/tasks/patch.yaml
