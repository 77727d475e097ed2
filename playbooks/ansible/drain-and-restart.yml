# A play for ansible-playbook that takes one realserver at a time out of service with lvsctl.
# Replace the task "Restart the service" with your own tasks or roles.
# If a task fails, the realserver stays drained and the play stops. Run the play again to continue.
# The play also stops if a finished realserver fails its health checks, but does not drain it again.
#
#   ansible-playbook playbooks/ansible/drain-and-restart.yml -i inventory.yaml -e topology=$PWD/topology.yaml
#
# topology  the absolute path of the topology; its realservers must have the same names as in the inventory
# service   the service to restart (default: nginx)
# port      the port on which the service accepts connections when it is ready (default: 80)
# min_healthy  seconds that the first realserver must serve before the play goes on (default: 30)
# lvsctl    the path of lvsctl (default: found in PATH)
---
- name: Restart a service on the realservers, one at a time
  hosts: realservers
  gather_facts: false
  become: true
  serial: 1
  max_fail_percentage: 0
  vars:
    service: nginx
    port: 80
    min_healthy: 30
    lvsctl: lvsctl
    # lvsctl reaches the directors with the same inventories as Ansible.
    cluster_options: "{{ ['--topology', topology] + ansible_inventory_sources | map('regex_replace', '^', '--inventory=') | list }}"
    finished: "{{ ansible_play_hosts_all[:ansible_play_hosts_all.index(inventory_hostname) + 1] }}"
    checks: "{{ (status.stdout | from_json).directors | map(attribute='state.checks') | flatten }}"
    down: "{{ checks | selectattr('verdict', 'eq', 'down') | map(attribute='realserver') | list }}"
  tasks:
    - name: Drain the realserver and wait for its connections to end
      ansible.builtin.command:
        argv: "{{ [lvsctl, 'drain', inventory_hostname, '--wait', '--reason', 'Ansible'] + cluster_options }}"
      delegate_to: localhost
      become: false

    - name: Restart the service
      ansible.builtin.service:
        name: "{{ service }}"
        state: restarted

    - name: Wait for the service to accept connections
      ansible.builtin.wait_for:
        port: "{{ port }}"
        timeout: 300

    - name: Return the realserver to service
      ansible.builtin.command:
        argv: "{{ [lvsctl, 'undrain', inventory_hostname] + cluster_options }}"
      delegate_to: localhost
      become: false

    - name: Wait until the realserver passes its health checks
      ansible.builtin.command: &read_status
        argv: "{{ [lvsctl, 'status', '--json'] + cluster_options }}"
      register: status
      until: inventory_hostname not in down
      retries: 150
      delay: 2
      failed_when: inventory_hostname in down
      changed_when: false
      delegate_to: localhost
      become: false

    - name: Let the first realserver serve
      ansible.builtin.wait_for:
        timeout: "{{ min_healthy }}"
      delegate_to: localhost
      become: false
      when: inventory_hostname == ansible_play_hosts_all[0] and min_healthy | int > 0

    - name: Stop if a finished realserver fails its health checks
      ansible.builtin.command: *read_status
      register: status
      failed_when: down | intersect(finished) | length > 0
      changed_when: false
      delegate_to: localhost
      become: false
